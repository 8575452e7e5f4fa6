/**
 * Generates well-formed commits that no honest replica would create: they reference characters as
 * items, move map entries, put items into themselves and revert arbitrary events.
 */

import { Transaction } from '../../src/document/changes/transaction.ts';
import { Inbox, updateOf } from '../../src/document/changes/update.ts';
import { Commits } from '../../src/document/history/commits.ts';
import {
  ADD,
  ENTER,
  ERASE,
  INSERT,
  LEAVE,
  MARK,
  NONE,
  type Operation,
  OperationWriter,
  REVERT,
  TYPE,
} from '../../src/document/history/operation.ts';
import { State } from '../../src/document/state/state.ts';

const FIELDS = ['rtitle', 'rcount', 'sset', 'mmap', 'litems', 'tnote', 'r', 'lunheard'];
const LETTERS = ['r', 'r', 'r', 'ms', 'ms', 'l', 'l', 't', '', '', '', 't'];

export class Stranger {
  readonly #commits: Commits = new Commits();
  readonly #state: State = new State(this.#commits);
  readonly #inbox: Inbox;
  readonly #writer: OperationWriter;
  readonly #replica: number;
  readonly #random: () => number;

  constructor(replica: number, random: () => number) {
    this.#replica = replica;
    this.#random = random;
    this.#inbox = new Inbox(this.#commits, this.#state, replica, 2 ** 20);
    this.#writer = new OperationWriter(this.#commits.graph, this.#commits.fieldsOf(replica));
  }

  apply(update: Uint8Array): void {
    this.#inbox.receive(update);
  }

  commit(): Uint8Array {
    const commits = this.#commits;
    const own = commits.graph.count(this.#replica);
    const transaction = new Transaction(this.#state, commits, this.#replica, this.#writer);
    for (let left = 1 + this.#below(4); left > 0; left -= 1) {
      transaction.replay(this.#operation(own), (event) => event);
    }
    transaction.finish();
    return updateOf(commits.bytesOf(commits.length - 1));
  }

  #below(count: number): number {
    return Math.floor(this.#random() * count);
  }

  /** Returns a random event, or sometimes none. */
  #event(): number {
    return this.#below(this.#commits.graph.length + 1) - 1;
  }

  /** @param own the number of events that this author created before the commit */
  #operation(own: number): Operation {
    const { graph } = this.#commits;
    let kind = this.#below(MARK + 1);
    if (kind === REVERT && own === 0) kind = INSERT;
    const isPlaced = kind >= INSERT && kind <= TYPE;
    const fitting = FIELDS.filter((field) => LETTERS[kind]?.includes(field[0] as string));
    const key = fitting[this.#below(fitting.length)] ?? '';
    const parent = isPlaced || kind === MARK ? this.#event() : NONE;
    const isAddressed = kind < INSERT || kind === MARK || (isPlaced && parent === NONE);
    const from = this.#event();
    let ranges = from < 0 ? [] : [{ start: from, end: from + 1 + this.#below(3) }];
    ranges = ranges.filter(({ end }) => end <= graph.length);
    if (kind === REVERT) {
      const first = this.#below(own);
      ranges = [...graph.rangesOf(this.#replica, first, 1 + this.#below(own - first))];
    }
    const hasRanges = kind === 2 || kind === ERASE || kind === REVERT;
    return {
      kind,
      event: 0,
      key,
      parent,
      ranges: hasRanges ? ranges : [],
      item: isAddressed ? this.#event() : NONE,
      isBefore: parent !== NONE && this.#random() < 0.5,
      target: [ENTER, 6, 8, MARK].includes(kind) ? this.#event() : NONE,
      value: this.#value(kind),
    };
  }

  #value(kind: number): Operation['value'] {
    const number = this.#below(5) - 2;
    if (kind === ADD) return number;
    if (kind === MARK) return ['bold', number, this.#random() < 0.5];
    if (kind === TYPE) return 'ab'.repeat(1 + this.#below(2));
    if (kind < ENTER) return [number, 'text', null, { a: [number] }][this.#below(4)] ?? null;
    return kind <= LEAVE ? (['a', 'b', number, null][this.#below(4)] ?? null) : null;
  }
}
