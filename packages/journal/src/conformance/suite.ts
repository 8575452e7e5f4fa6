/** Runs the rules of the port on a journal. */

import { type Clock, systemClock } from '@ds/clock';
import type { TestRunner } from '@ds/clock/conformance';
import { type Coverage, checkFunctions, registerRules } from '@ds/internal';
import type { Journal } from '../journal.ts';
import { appendingRules } from './appending-rules.ts';
import { consumerRules } from './consumer-rules.ts';
import { modelRules } from './model-rules.ts';
import { readingRules } from './reading-rules.ts';
import type { Context } from './rule-test.ts';
import { validationRules } from './validation-rules.ts';

export interface JournalUnderTest<Tx> {
  /** Open and empty. */
  readonly journal: Journal<Tx>;
  /** Ends the test; also the journals that the abilities gave end here. */
  close(): void | Promise<void>;
}

/** Numbers in the caller's own data, 0 before they are changed. */
export interface OwnNumbers<Subject, Tx> {
  /** Reads a number and writes it, more by `amount`: by what `with` gets. */
  add(tx: Tx, name: string, amount: number): void | Promise<void>;
  read(subject: Subject, name: string): number | Promise<number>;
}

/** What a journal can be put through; each ability is declared by handing it in. */
export interface JournalAbilities<Subject, Tx> {
  /** Closes the journal and opens it again. */
  reopen?(subject: Subject): Promise<Journal<Tx>>;
  /** Cuts the power: what is not synced may be gone. Gives the journal opened on what survived. */
  crash?(subject: Subject): Promise<Journal<Tx>>;
  readonly ownNumbers?: OwnNumbers<Subject, Tx>;
  /** `with` may return a promise, and the commit waits for it. */
  readonly awaitsWith?: boolean;
}

export interface JournalConformance<Subject extends JournalUnderTest<Tx>, Tx>
  extends TestRunner,
    JournalAbilities<Subject, Tx> {
  create(): Subject | Promise<Subject>;
  /** Of the random tests; another one makes another run. @default 1 */
  readonly seed?: number;
  /** Steps of each random test. @default 500 */
  readonly steps?: number;
  /** How long a reader that has to be woken may take. @default 10000 */
  readonly timeoutMs?: number;
  /** @deprecated Use `timeoutMs`. */
  readonly patienceMs?: number;
}

export function journalConformance<Subject extends JournalUnderTest<Tx>, Tx>(
  options: JournalConformance<Subject, Tx>,
): Coverage {
  checkFunctions('journalConformance', options, 'describe it expect create');
  const { create, reopen, crash, ownNumbers, awaitsWith, seed = 1, steps = 500 } = options;
  const rules = [
    ...appendingRules,
    ...readingRules,
    ...consumerRules,
    ...validationRules,
    ...modelRules(seed, steps),
  ];
  const capabilities = { reopen, crash, add: ownNumbers, wait: awaitsWith === true || undefined };
  return registerRules(options, 'a journal', rules, capabilities, async () => {
    const subject = await create();
    return { context: contextOf(subject, options), close: () => subject.close() };
  });
}

function contextOf<Subject extends JournalUnderTest<Tx>, Tx>(
  subject: Subject,
  options: JournalConformance<Subject, Tx>,
): Context {
  const { expect, reopen, crash, ownNumbers } = options;
  const timeoutMs = options.timeoutMs ?? options.patienceMs ?? 10_000;
  return {
    expect,
    journal: subject.journal as Journal<unknown>,
    reopen: () => reopen!(subject) as Promise<Journal<unknown>>,
    crash: () => crash!(subject) as Promise<Journal<unknown>>,
    add: (tx, name, amount) => ownNumbers!.add(tx as Tx, name, amount),
    number: async (name) => ownNumbers!.read(subject, name),
    wait: (until) => until as unknown as void,
    soon: (promise) => soon(promise, timeoutMs, systemClock),
  };
}

function soon<T>(promise: Promise<T>, timeoutMs: number, clock: Clock): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = clock.setTimer(timeoutMs, () => {
      reject(new Error(`nothing came within ${timeoutMs} ms`));
    });
    promise.then(resolve, reject).finally(() => timer.cancel());
  });
}
