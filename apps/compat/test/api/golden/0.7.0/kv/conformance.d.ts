import { d as Input, f as Kv, l as Guarantees } from "./kv-D0PXcHBO.js";
interface KvSubject {
    readonly kv: Kv;
    readonly others?: readonly Kv[] | undefined;
    settle?(): Promise<void>;
    partition?(): Promise<() => Promise<void>>;
    reopen?(): Promise<Kv>;
    close(): Promise<void>;
}
interface KvConformance {
    readonly guarantees: Guarantees;
    open(): Promise<KvSubject>;
    readonly merge?: {
        readonly a: Input;
        readonly b: Input;
        readonly merged: Input;
    } | undefined;
    readonly shards?: readonly [
        string,
        string
    ] | undefined;
}
interface Runner {
    describe(name: string, define: () => void): void;
    it(name: string, test: () => Promise<void>): void;
}
declare function kvConformance(runner: Runner, name: string, options: KvConformance): void;
export { type KvConformance, type KvSubject, kvConformance };
