import { n as Lattice, r as ReplicaId } from "./crdt-BQ45dXkG.js";
interface LawRunner {
    describe(title: string, body: () => void): void;
    it(title: string, body: () => void): void;
    expect(actual: unknown): {
        toEqual(expected: unknown): void;
    };
}
interface LawSubject<State> {
    readonly name: string;
    readonly type: Lattice<State>;
    change(state: State, replica: ReplicaId, random: () => number): State;
    readonly runs?: number;
    readonly seed?: number;
}
declare function crdtLaws<State>(runner: LawRunner, subject: LawSubject<State>): void;
export { LawRunner, LawSubject, crdtLaws };
