import { a as Journal } from "./journal-SfAujiTU.js";
import { Coverage, Coverage as Coverage$1 } from "@ds/internal";
import { TestRunner } from "@ds/clock/conformance";
interface JournalUnderTest<Tx> {
    readonly journal: Journal<Tx>;
    close(): void | Promise<void>;
}
interface OwnNumbers<Subject, Tx> {
    add(tx: Tx, name: string, amount: number): void | Promise<void>;
    read(subject: Subject, name: string): number | Promise<number>;
}
interface JournalAbilities<Subject, Tx> {
    reopen?(subject: Subject): Promise<Journal<Tx>>;
    crash?(subject: Subject): Promise<Journal<Tx>>;
    readonly ownNumbers?: OwnNumbers<Subject, Tx>;
    readonly awaitsWith?: boolean;
}
interface JournalConformance<Subject extends JournalUnderTest<Tx>, Tx> extends TestRunner, JournalAbilities<Subject, Tx> {
    create(): Subject | Promise<Subject>;
    readonly seed?: number;
    readonly steps?: number;
    readonly timeoutMs?: number;
    readonly patienceMs?: number;
}
declare function journalConformance<Subject extends JournalUnderTest<Tx>, Tx>(options: JournalConformance<Subject, Tx>): Coverage$1;
export { type Coverage, type JournalAbilities, type JournalConformance, type JournalUnderTest, type OwnNumbers, journalConformance };
