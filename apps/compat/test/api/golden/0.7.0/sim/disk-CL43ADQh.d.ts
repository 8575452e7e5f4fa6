import { File, FileSystem, Lock, OpenOptions } from "@ds/storage";
type Random = () => number;
declare function seededRandom(seed: number, name?: string): Random;
declare function drawInteger(random: Random, low: number, high: number): number;
declare function drawOne<T>(random: Random, choices: readonly T[]): T;
interface DelayRange {
    readonly kind?: "exponential";
    readonly minMs: number;
    readonly meanMs: number;
    readonly maxMs: number;
}
type Latency = DelayRange | {
    readonly kind: "constant";
    readonly ms: number;
} | {
    readonly kind: "uniform";
    readonly minMs: number;
    readonly maxMs: number;
} | {
    readonly kind: "log-normal";
    readonly medianMs: number;
    readonly sigma: number;
    readonly maxMs: number;
} | {
    readonly kind: "pareto";
    readonly minMs: number;
    readonly shape: number;
    readonly maxMs: number;
};
declare const DISK_OPERATIONS: readonly [
    "open",
    "read",
    "write",
    "truncate",
    "preallocate",
    "size",
    "datasync",
    "rename",
    "link",
    "remove",
    "list",
    "mkdir",
    "lock",
    "syncDirectory"
];
type DiskOperation = (typeof DISK_OPERATIONS)[number];
interface DiskCall {
    readonly index: number;
    readonly operation: DiskOperation;
    readonly path: string;
}
type DiskFault = "fail" | "full" | "short" | "rot" | "misdirect" | "crash";
interface DiskOptions {
    readonly sync: Latency;
    readonly bytesPerMs: number;
    readonly slowdown: number;
    readonly failSync: number;
    readonly failCall: number;
    readonly staleTail: number;
    readonly capacityBytes: number;
}
type Survival = "random" | "none";
type Loss = Survival | "process" | "lost";
declare class FreedSpace {
    #private;
    constructor(random: Random, probability: () => number);
    get matters(): boolean;
    add(freed: Uint8Array): void;
    draw(length: number): Uint8Array;
}
declare class FileImage {
    #private;
    get size(): number;
    get unsyncedChanges(): number;
    get unsyncedBytes(): number;
    get changes(): number;
    read(position: number, target: Uint8Array): number;
    write(position: number, data: Uint8Array): void;
    misdirect(position: number, data: Uint8Array, random: Random): void;
    resize(size: number): void;
    tail(position: number, maxBytes: number): Uint8Array;
    sync(end: number): void;
    failSync(end: number, random: Random): void;
    crash(survival: Survival, random: Random, freed: FreedSpace): void;
    copy(): FileImage;
    isSynced(position: number): boolean;
    flipBit(position: number, bit: number): void;
}
interface PowerCut {
    readonly survival: Survival;
    readonly random: Random;
    readonly freed: FreedSpace;
}
declare class DirectoryImage {
    #private;
    readonly parent: DirectoryImage | undefined;
    readonly entries: Map<string, FileImage | DirectoryImage>;
    constructor(parent?: DirectoryImage);
    get unsyncedChanges(): number;
    get changes(): number;
    set(name: string, target: FileImage | DirectoryImage): void;
    delete(name: string): void;
    move(from: string, to: string, target: FileImage): void;
    sync(end: number): void;
    keep(child: DirectoryImage): void;
    crash(cut: PowerCut, crashed?: Set<FileImage>): void;
    copy(parent?: DirectoryImage, copied?: Map<FileImage, FileImage>): DirectoryImage;
    files(): Iterable<FileImage>;
    directories(): Iterable<DirectoryImage>;
}
interface Device {
    admit(operation: DiskOperation, path: string): DiskFault | "ok";
    isCurrent(view: SimFileSystem): boolean;
    newId(): number;
    crash(): void;
    reserve(bytes: number): number;
    freeBytes?(): number;
    partOf(length: number, fault: DiskFault): number;
    unlinked(file: FileImage): void;
    cut(file: FileImage, position: number): void;
    rot(file: FileImage, position: number, length: number): void;
    misdirect(file: FileImage, position: number, data: Uint8Array): void;
    afterSync(bytes: number, fire: () => void): void;
    failSync(file: FileImage, end: number): void;
}
declare class SimFileSystem implements FileSystem {
    #private;
    readonly openFiles: Map<File, FileImage>;
    constructor(device: Device, root: DirectoryImage);
    freeBytes(): number | undefined;
    resolve(path: string): string;
    open(path: string, options: OpenOptions): File;
    rename(from: string, to: string): void;
    link(existing: string, added: string): void;
    remove(path: string): void;
    list(directory: string): string[];
    mkdir(directory: string): void;
    lock(path: string): Lock;
    syncDirectory(directory: string): Promise<void>;
    find(path: string): FileImage | undefined;
    call<T>(operation: DiskOperation, path: string, effect: (fault: DiskFault | "ok") => T, partly?: (fault: DiskFault) => void): T;
    sync(operation: "datasync" | "syncDirectory", path: string, start: () => {
        readonly bytes: number;
        succeed(): void;
        fail(): void;
    }): Promise<void>;
    checkAlive(path: string): void;
}
interface SimDiskOptions extends Partial<DiskOptions> {
    readonly random: Random;
    readonly defer?: (delayMs: number, fire: () => void) => void;
    readonly allow?: () => boolean;
    readonly onCrash?: (loss: Loss) => void;
}
interface DiskStatus {
    readonly calls: number;
    readonly crashes: number;
    readonly files: number;
    readonly bytes: number;
    readonly capacityBytes: number;
    readonly unsyncedChanges: number;
    readonly failures: number;
    readonly reached: Readonly<Record<string, number>>;
}
interface DiskCopy {
    readonly bytes: number;
}
declare class SimDisk implements Device {
    #private;
    constructor(given: SimDiskOptions);
    get calls(): number;
    fileSystem(): FileSystem;
    failAt(callIndex: number, fault: DiskFault): void;
    failNext(operation: DiskOperation, fault: DiskFault): void;
    clearFaults(): void;
    onCall(decide: ((call: DiskCall) => DiskFault | "ok") | undefined): void;
    configure(options: Partial<DiskOptions>): void;
    crash(loss?: Loss): void;
    copy(): DiskCopy;
    mount(copy: DiskCopy): void;
    flipBit(target?: {
        path?: string;
        position?: number;
        bit?: number;
    }): void;
    status(): DiskStatus;
    newId(): number;
    isCurrent(view: SimFileSystem): boolean;
    admit(operation: DiskOperation, path: string): DiskFault | "ok";
    freeBytes(): number;
    reserve(bytes: number): number;
    partOf(length: number, fault: DiskFault): number;
    unlinked(file: FileImage): void;
    cut(file: FileImage, position: number): void;
    rot(file: FileImage, position: number, length: number): void;
    misdirect(file: FileImage, position: number, data: Uint8Array): void;
    afterSync(bytes: number, fire: () => void): void;
    failSync(file: FileImage, end: number): void;
}
export { Loss as a, DiskFault as c, DelayRange as d, Latency as f, seededRandom as g, drawOne as h, SimDiskOptions as i, DiskOperation as l, drawInteger as m, DiskStatus as n, Survival as o, Random as p, SimDisk as r, DiskCall as s, DiskCopy as t, DiskOptions as u };
