/**
 * Serves client reads from this member's state machine.
 *
 * Scans and watches use paged cursors. An empty page long-polls briefly for a change. Each page is
 * retained until the next is requested, because its response may be lost. A client can fail over at
 * any time: the new member does not have the cursor, so the client restarts it and skips changes
 * that it has already seen.
 *
 * Cost: the key names for each open cursor. A cursor expires `IDLE_MS` after its last query.
 */
import { type Clock, deadline, type Timer } from '@ds/clock';
import { offAbort, onAbort } from '@ds/internal';
import { type ServedReads as JournalReads, serveReplicatedJournal } from '@ds/journal/internal';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { keyLeaseIn } from '../keys/expiring-keys.ts';
import { encodeValue, keyOf, lockOf, ownerOf } from '../keys/value-format.ts';
import { Watcher } from '../keys/watcher.ts';
import { LockQueues, type Turn } from '../locks/lock-queues.ts';
import {
  decodeQuery,
  encodeChange,
  encodeDue,
  encodeEntry,
  encodeKeyLease,
  encodePage,
  type Query,
} from './read-messages.ts';

export interface ReadServerOptions {
  /** This member's name. */
  readonly self: string;
  readonly machine: CoordinationMachine;
  /** @default a new view of `machine` */
  readonly queues?: LockQueues | undefined;
  readonly clock: Clock;
  /** Approximate maximum size of a response; a single value may exceed it. */
  readonly maxBytes: number;
}

interface Cursor {
  readonly watcher: Watcher;
  /** The number of the last page requested. */
  number: number;
  page: Promise<Uint8Array>;
  /** A change that did not fit into that page. */
  overflow: Uint8Array | undefined;
  idle: Timer | undefined;
}

/** Long-poll duration, well below the client's request timeout. */
const WAIT_MS = 1_000;
const IDLE_MS = 10_000;
const MAX_CURSORS = 10_000;
const NOTHING = new Uint8Array(0);

export class ReadServer {
  readonly #options: ReadServerOptions;
  readonly #journal: JournalReads;
  readonly #queues: LockQueues;
  readonly #cursors = new Map<string, Cursor>();
  readonly #closing = new AbortController();

  constructor(options: ReadServerOptions) {
    this.#options = options;
    const { machine, clock, maxBytes } = options;
    this.#queues = options.queues ?? new LockQueues(machine);
    this.#journal = serveReplicatedJournal({ machine, clock, maxBytes });
  }

  answer(query: Uint8Array): Uint8Array | Promise<Uint8Array> {
    const question = decodeQuery(query);
    if (question.kind === 'page') return this.#page(question);
    if (question.kind === 'journal') return this.#journal.answer(question.question);
    if (question.kind === 'turn') return this.#turn(question);
    if (question.kind === 'lease') {
      return encodeKeyLease(keyLeaseIn(this.#options.machine, question.key));
    }
    if (question.kind === 'holder') {
      const lock = this.#options.machine.lookup(lockOf(question.key));
      return lock ? encodeEntry(lock.version, encodeValue(ownerOf(lock.value))) : NOTHING;
    }
    const record = this.#options.machine.lookup(keyOf(question.key));
    return record ? encodeEntry(record.version, record.value) : NOTHING;
  }

  close(): void {
    this.#closing.abort();
    this.#journal.close();
    for (const id of this.#cursors.keys()) this.#end(id);
  }

  /** One promise, so that the next holder is answered before the proposers of the same commit. */
  #turn(turn: Turn): Uint8Array | Promise<Uint8Array> {
    const { signal } = this.#closing;
    const due = this.#queues.due(turn);
    if (due || turn.ticket === 0 || signal.aborted) return encodeDue(due);
    return new Promise((resolve) => {
      const end = this.#queues.onDue(turn, (due) => {
        timer.cancel();
        offAbort(signal, end);
        resolve(encodeDue(due));
      });
      const timer = this.#options.clock.setTimer(WAIT_MS, end);
      onAbort(signal, end);
    });
  }

  #page({ id, member, page, isWatch, prefix }: Query & { kind: 'page' }): Promise<Uint8Array> {
    const { self } = this.#options;
    const cursor = this.#cursors.get(id) ?? (page === 0 ? this.#begin(id, prefix) : undefined);
    const isAsked = cursor?.number === page || cursor?.number === page - 1;
    const isOwn = page === 0 || member === self;
    if (!cursor || !isAsked || !isOwn) return Promise.resolve(encodePage(self, 'lost', 0, []));
    cursor.idle?.cancel();
    cursor.idle = this.#options.clock.setTimer(IDLE_MS, () => this.#end(id));
    if (cursor.number !== page) {
      cursor.number = page;
      cursor.page = this.#next(id, cursor, isWatch);
    }
    return cursor.page;
  }

  #begin(id: string, prefix: string): Cursor {
    if (this.#cursors.size >= MAX_CURSORS) {
      throw new RangeError(`this member already has ${MAX_CURSORS} open watches; close some`);
    }
    const watcher = new Watcher(this.#options.machine, prefix, copied);
    const page = Promise.resolve(NOTHING);
    const cursor: Cursor = { watcher, number: -1, page, overflow: undefined, idle: undefined };
    this.#cursors.set(id, cursor);
    return cursor;
  }

  async #next(id: string, cursor: Cursor, isWatch: boolean): Promise<Uint8Array> {
    const { self, machine, clock, maxBytes } = this.#options;
    if (cursor.number > 0 && cursor.overflow === undefined) {
      const timeout = deadline(clock, WAIT_MS, this.#closing.signal);
      await cursor.watcher.changed(timeout.signal);
      timeout[Symbol.dispose]();
    }
    const changes: Uint8Array[] = [];
    for (let room = maxBytes; ;) {
      const change = cursor.overflow ?? encoded(cursor.watcher.next());
      cursor.overflow = undefined;
      if (change === undefined) break;
      room -= change.length;
      if (room < 0 && changes.length > 0) {
        cursor.overflow = change;
        return encodePage(self, 'partial', machine.appliedIndex, changes);
      }
      changes.push(change);
    }
    if (!isWatch) this.#end(id);
    return encodePage(self, 'complete', machine.appliedIndex, changes);
  }

  #end(id: string): void {
    const cursor = this.#cursors.get(id);
    cursor?.idle?.cancel();
    cursor?.watcher.close();
    this.#cursors.delete(id);
  }
}

/** Forwards the stored bytes: a value written by a foreign client may not survive re-encoding. */
function copied(value: Uint8Array): Uint8Array {
  return value.length === 0 ? encodeValue(value) : value.slice();
}

function encoded(change: ReturnType<Watcher['next']>): Uint8Array | undefined {
  return change && encodeChange({ ...change, value: change.value as Uint8Array | undefined });
}
