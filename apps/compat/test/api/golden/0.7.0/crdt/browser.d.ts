import { a as DocumentSchema, f as Pruning, t as Document } from "./document-DEdyfUKL.js";
import { t as VersionVector } from "./version-vector-DymrCPnd.js";
import { n as CrdtErrorCode, t as CrdtError } from "./errors-Bx1spAI9.js";
import { Clock } from "@ds/clock";
interface TabStorage {
    exchange(after: number, take: (updates: readonly Uint8Array[]) => Addition): Promise<number>;
    tellOthers(): void;
    onTold(listener: () => void): void;
    onLeaving(listener: () => void): void;
    leave(name: string, update: Uint8Array): boolean;
    left(): ReadonlyMap<string, Uint8Array>;
    delete(): Promise<void>;
    close(): void;
}
interface Addition {
    readonly update: Uint8Array;
    readonly isWhole: boolean;
}
interface PersistenceStatus {
    readonly isPersisted: boolean;
    readonly isKept: boolean;
    readonly problem: PersistenceProblem | undefined;
}
interface PersistenceProblem {
    readonly reason: "full" | "unavailable";
    readonly message: string;
}
interface LoadedState {
    readonly storage: TabStorage | undefined;
    readonly last: number;
    readonly stored: VersionVector;
    readonly left: readonly string[];
    readonly needsCompaction: boolean;
}
declare class PersistedDocument<S extends DocumentSchema> {
    #private;
    readonly document: Document<S>;
    constructor(document: Document<S>, { storage, last, stored, left, needsCompaction }: LoadedState, clock: Pick<Clock, "setTimer">, problem: PersistenceProblem | undefined);
    get status(): PersistenceStatus;
    get onStatus(): (listener: () => void) => () => void;
    settled(): Promise<void>;
    close(): Promise<void>;
    delete(): Promise<void>;
}
type KeptDocument<S extends DocumentSchema> = PersistedDocument<S>;
type KeptStatus = PersistenceStatus;
type KeptProblem = PersistenceProblem;
interface OpenDocumentOptions<S extends DocumentSchema> {
    readonly name: string;
    readonly schema: S;
    readonly pruning?: Pruning;
    readonly forgetting?: Pruning;
    readonly storage?: (name: string) => Promise<TabStorage>;
    readonly clock?: Pick<Clock, "setTimer">;
    readonly random?: () => number;
}
declare function openDocument<S extends DocumentSchema>(options: OpenDocumentOptions<S>): Promise<PersistedDocument<S>>;
export { type Addition, CrdtError, type CrdtErrorCode, KeptDocument, KeptProblem, KeptStatus, type OpenDocumentOptions, type PersistedDocument, type PersistenceProblem, type PersistenceStatus, type TabStorage, openDocument };
