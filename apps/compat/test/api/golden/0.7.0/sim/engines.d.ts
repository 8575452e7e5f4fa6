import { p as Random, s as DiskCall } from "./disk-CL43ADQh.js";
import { n as CaughtBug } from "./mutation-test-BRu2--XM.js";
import { t as SoakOptions } from "./soak-Bs7V_h83.js";
import { BasicFileSystem, Batch, Entry, File, FileSystem, KeyValueStore, Reader } from "@ds/storage";
type FaultName = "power cut" | "power cut, all unsynced lost" | "power cut, stale tails" | "kill" | "I/O error" | "I/O error, then power cut" | "disk full" | "disk full, then power cut" | "disk stays full" | "short write" | "short write, then power cut" | "bit rot" | "write that lands elsewhere";
declare const FAULT_NAMES: readonly FaultName[];
interface OpenContext {
    readonly fileSystem: FileSystem;
    readonly directory: string;
    readonly seed: number;
}
interface Engine<Store extends KeyValueStore = KeyValueStore> {
    open(context: OpenContext): Promise<Store>;
    fileKind?(name: string): string | undefined;
    valueBytes?(random: Random): number;
    verify?(store: Store): unknown;
    check?(reader: Reader, entries: readonly Entry[]): string | undefined;
    readonly writers?: Readonly<Record<string, BatchWriter<Store>>>;
    readonly actions?: Readonly<Record<string, Action<Store>>>;
    readonly copy?: CopyAbility<Store>;
    readonly faults?: readonly FaultName[];
}
interface BatchWriter<Store extends KeyValueStore = KeyValueStore> {
    readonly ascendingPuts?: boolean;
    readonly isDurable?: boolean;
    write(store: Store, batch: Batch, options: BatchWriterOptions): Promise<unknown>;
}
interface BatchWriterOptions {
    readonly durable: boolean;
    readonly random: Random;
}
interface Action<Store extends KeyValueStore = KeyValueStore> {
    readonly afterSnapshot?: boolean;
    run(store: Store, random: Random): unknown;
}
interface CopyAbility<Store extends KeyValueStore = KeyValueStore> {
    make(store: Store, directory: string): Promise<unknown>;
    open(context: OpenContext): Promise<StoreCopy>;
    verify?(copy: StoreCopy): unknown;
}
interface StoreCopy extends Reader {
    close(): Promise<void>;
}
type Leaving = "closed" | "killed";
type Corruption = "flipped bit" | "cut short" | "missing";
interface CorruptionOptions {
    readonly seed?: number;
    readonly steps?: number;
    readonly leaving?: Leaving;
    takes?(kind: string, position: number): boolean;
    readonly signal?: AbortSignal;
}
declare function corruptEveryByte(engine: Engine, damage: Corruption, options?: CorruptionOptions): Promise<Record<string, number>>;
type Coverage = Record<string, number>;
declare function callKind(engine: Engine, { operation, path }: Pick<DiskCall, "operation" | "path">): string;
declare function coverageTable(coverage: Coverage): string;
interface EnduranceOptions {
    readonly seed: number;
    readonly fileSystem: FileSystem;
    readonly directory: string;
    open(fileSystem: FileSystem, life: number): Promise<KeyValueStore>;
    readonly lives?: number;
    readonly keys?: number;
    readonly operations?: number;
    readonly watched?: Readonly<Record<string, () => number>>;
    readonly signal?: AbortSignal;
}
type EnduranceFigures = Readonly<Record<string, readonly number[]>>;
declare function runEndurance(options: EnduranceOptions): Promise<EnduranceFigures>;
interface PlantedEngine {
    readonly planted: Engine;
    readonly sound: Engine;
}
declare function findEngineBugs(bugs: Readonly<Record<string, PlantedEngine>>, options: SoakOptions): Promise<{
    bugs: CaughtBug[];
}>;
declare function findEngineBug(name: string, bug: PlantedEngine, options: SoakOptions): Promise<CaughtBug>;
declare function alteredFileSystem(basic: BasicFileSystem, replaced: Partial<FileSystem>): FileSystem;
declare function alteredFiles(inner: BasicFileSystem, replaced: (file: File) => Partial<File>): FileSystem;
interface FaultAt {
    readonly callIndex: number;
    readonly fault: FaultName;
}
interface FaultPoint extends FaultAt {
    readonly seed: number;
    readonly again?: FaultAt;
}
declare const SEEDS_PER_WORKLOAD = 50;
interface SweepOptions {
    readonly coverage?: Coverage;
    readonly signal?: AbortSignal;
}
declare function sweep(engine: Engine, seed: number, options?: SweepOptions): Promise<Coverage>;
declare function callsOf(engine: Engine, seed: number): Promise<readonly DiskCall[]>;
declare function injectFault(engine: Engine, point: FaultPoint): Promise<void>;
interface EverywhereOptions {
    readonly seed: number;
    readonly fault: FaultName;
    takes?(call: DiskCall): boolean;
    readonly signal?: AbortSignal;
}
declare function injectFaultEverywhere(engine: Engine, options: EverywhereOptions): Promise<number>;
declare const damageEverywhere: typeof corruptEveryByte;
declare const liveLong: typeof runEndurance;
declare const huntEngineBug: typeof findEngineBug;
declare const huntEngineBugs: typeof findEngineBugs;
declare const meetFault: typeof injectFault;
declare const meetFaultEverywhere: typeof injectFaultEverywhere;
type Damage = Corruption;
type DamageOptions = CorruptionOptions;
type LongLifeOptions = EnduranceOptions;
type LifeFigures = EnduranceFigures;
type Place = OpenContext;
export { type Action, type BatchWriter, type BatchWriterOptions, type CopyAbility, type Corruption, type CorruptionOptions, type Coverage, type Damage, type DamageOptions, type EnduranceFigures, type EnduranceOptions, type Engine, FAULT_NAMES, type FaultAt, type FaultName, type FaultPoint, type Leaving, type LifeFigures, type LongLifeOptions, type OpenContext, type Place, type PlantedEngine, SEEDS_PER_WORKLOAD, type StoreCopy, alteredFileSystem, alteredFiles, callKind, callsOf, corruptEveryByte, coverageTable, damageEverywhere, findEngineBug, findEngineBugs, huntEngineBug, huntEngineBugs, injectFault, injectFaultEverywhere, liveLong, meetFault, meetFaultEverywhere, runEndurance, sweep };
