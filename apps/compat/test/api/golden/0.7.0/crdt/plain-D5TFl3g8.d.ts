interface EventId {
    readonly replica: number;
    readonly sequence: number;
}
interface CharacterRun extends EventId {
    readonly count: number;
}
type VersionVector = ReadonlyMap<number, number>;
type Reports = ReadonlyMap<number | string, VersionVector>;
type Version = readonly number[];
interface EventRange {
    readonly start: number;
    readonly end: number;
}
interface Run extends EventRange {
    readonly replica: number;
    readonly sequence: number;
    readonly parents: Version;
}
declare class EventGraph {
    #private;
    constructor(before?: Iterable<readonly [
        replica: number,
        count: number
    ]>);
    get length(): number;
    get heads(): Version;
    get runs(): number;
    count(replica: number): number;
    lastOf(replica: number): number;
    counts(after?: number): VersionVector;
    runAfter(after: number): number;
    append(replica: number, count: number, parents: Version): number;
    runOf(event: number): number;
    run(index: number): Run;
    parents(event: number): Version;
    replicaOf(event: number): number;
    sequenceOf(event: number): number;
    eventOf(replica: number, sequence: number): number;
    holds(version: Version, event: number): boolean;
    rangesOf(replica: number, sequence: number, count: number): EventRange[];
    contiguous(event: number): number;
    compareIds(left: number, right: number): number;
    difference(left: Version, right: Version): {
        left: EventRange[];
        right: EventRange[];
    };
    startOf(run: number): number;
}
type Key = string | number | boolean | null;
type Plain = Key | Uint8Array | readonly Plain[] | {
    readonly [key: string]: Plain;
};
export { Version as a, Reports as c, EventRange as i, VersionVector as l, Key as n, CharacterRun as o, EventGraph as r, EventId as s, Plain as t };
