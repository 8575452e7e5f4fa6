/**
 * Answers the clients that read through this member, from its machine.
 *
 * A client that watches asks for one page after the other; a page that has nothing to tell waits a
 * moment for a change. A page stays until the next one is asked for, since its answer may be lost.
 * So a client may go to another member at any time: that one does not know the reading, and the
 * client begins anew and leaves out what it knows.
 *
 * Cost: the names of the keys for each client that watches; it is forgotten `IDLE_MS` after its
 * last question.
 */
import { type Clock, deadline, type Timer } from '@ds/clock';
import { type ServedReads as JournalReads, serveReplicatedJournal } from '@ds/journal/machine';
import type { CoordinationMachine } from '@ds/raft/coordination';
import {
  decodeQuestion,
  encodeChange,
  encodeEntry,
  encodePage,
  type Question,
} from './read-messages.ts';
import { encodeValue, keyOf } from './values.ts';
import { Watching } from './watcher.ts';

export interface ServedReadsOptions {
  /** The name of this member. */
  readonly self: string;
  readonly machine: CoordinationMachine;
  readonly clock: Clock;
  /** About how large an answer gets; a single value may be larger. */
  readonly maxBytes: number;
}

interface Reading {
  readonly watching: Watching;
  /** The page that was asked for last. */
  number: number;
  page: Promise<Uint8Array>;
  /** A change that had no room in it. */
  left: Uint8Array | undefined;
  idle: Timer | undefined;
}

/** Well below the time for which a client waits for an answer. */
const WAIT_MS = 1_000;
const IDLE_MS = 10_000;
const MAX_READINGS = 10_000;
const NOTHING = new Uint8Array(0);

export class ServedReads {
  readonly #options: ServedReadsOptions;
  readonly #journal: JournalReads;
  readonly #readings = new Map<string, Reading>();
  readonly #closing = new AbortController();

  constructor(options: ServedReadsOptions) {
    this.#options = options;
    const { machine, clock, maxBytes } = options;
    this.#journal = serveReplicatedJournal({ machine, clock, maxBytes });
  }

  answer(query: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const question = decodeQuestion(query);
    if (question.kind === 'page') return this.#page(question);
    if (question.kind === 'journal') return this.#journal.answer(question.question);
    const record = this.#options.machine.lookup(keyOf(question.key));
    return record ? encodeEntry(record.version, record.value) : NOTHING;
  }

  close(): void {
    this.#closing.abort();
    this.#journal.close();
    for (const id of this.#readings.keys()) this.#end(id);
  }

  #page({ id, member, page, goesOn, prefix }: Question & { kind: 'page' }): Promise<Uint8Array> {
    const { self } = this.#options;
    const reading = this.#readings.get(id) ?? (page === 0 ? this.#begin(id, prefix) : undefined);
    const isAsked = reading?.number === page || reading?.number === page - 1;
    const isOwn = page === 0 || member === self;
    if (!reading || !isAsked || !isOwn) return Promise.resolve(encodePage(self, 'lost', 0, []));
    reading.idle?.cancel();
    reading.idle = this.#options.clock.setTimer(IDLE_MS, () => this.#end(id));
    if (reading.number !== page) {
      reading.number = page;
      reading.page = this.#next(id, reading, goesOn);
    }
    return reading.page;
  }

  #begin(id: string, prefix: string): Reading {
    if (this.#readings.size >= MAX_READINGS) {
      throw new RangeError(`clients watch ${MAX_READINGS} times at once here; end some`);
    }
    const watching = new Watching(this.#options.machine, prefix, copied);
    const page = Promise.resolve(NOTHING);
    const reading: Reading = { watching, number: -1, page, left: undefined, idle: undefined };
    this.#readings.set(id, reading);
    return reading;
  }

  async #next(id: string, reading: Reading, goesOn: boolean): Promise<Uint8Array> {
    const { self, machine, clock, maxBytes } = this.#options;
    if (reading.number > 0 && reading.left === undefined) {
      const patience = deadline(clock, WAIT_MS, this.#closing.signal);
      await reading.watching.changed(patience.signal);
      patience[Symbol.dispose]();
    }
    const changes: Uint8Array[] = [];
    for (let room = maxBytes; ; ) {
      const change = reading.left ?? encoded(reading.watching.next());
      reading.left = undefined;
      if (change === undefined) break;
      room -= change.length;
      if (room < 0 && changes.length > 0) {
        reading.left = change;
        return encodePage(self, 'partial', machine.appliedIndex, changes);
      }
      changes.push(change);
    }
    if (!goesOn) this.#end(id);
    return encodePage(self, 'complete', machine.appliedIndex, changes);
  }

  #end(id: string): void {
    const reading = this.#readings.get(id);
    reading?.idle?.cancel();
    reading?.watching.close();
    this.#readings.delete(id);
  }
}

/** As it is kept: what a stranger has written may be nothing that could be encoded again. */
function copied(value: Uint8Array): Uint8Array {
  return value.length === 0 ? encodeValue(value) : value.slice();
}

function encoded(change: ReturnType<Watching['next']>): Uint8Array | undefined {
  return change && encodeChange({ ...change, value: change.value as Uint8Array | undefined });
}
