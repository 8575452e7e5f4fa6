/**
 * Makes counts follow their keys. A key's *successor* is the node that would own it if its owner left.
 *
 * - An owner *pushes* the changed counts of long periods to their successors, every second and when it
 *   closes. So a crash forgets at most a second's calls.
 * - A node *pulls* the counts that it should have from the other nodes; see takeover.ts.
 *
 * This file sends the pushes, and answers the pulls. A node of the previous view answers in these steps:
 *
 * 1. It waits until it has seen the new view, after which it grants nothing for the keys that it has lost.
 * 2. It *recalls* its leases, so that unspent tokens and refunds are in the counts that it hands over. A
 *    holder that does not respond keeps its tokens, which count as spent.
 * 3. It sends the counts in pages.
 * 4. With the last page it *releases* the previous view, if its own wait under that view is over.
 *    Otherwise an owner of a still earlier view may be granting.
 *
 * Cost: two messages per second for each pair of an owner and a successor whose counts have changed. A
 * pull reads all slots of the responder, a page at a time.
 */
import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';
import { auxiliary } from '@ds/transport/internal';
import type { CountTable } from './count-table.ts';
import {
  bytesOf,
  type CountCopy,
  type Cursor,
  decodeHandoverRequest,
  decodeHandoverResponse,
  type HandoverRequest,
  type HandoverResponse,
  type Pull,
} from './handover-messages.ts';
import { successorOf } from './owners.ts';
import type { Ownership } from './ownership.ts';

export type Exchange = Requests<HandoverRequest, HandoverResponse>;

/** What a handover needs of the limiters on its transport. */
export interface LocalLimiters {
  /** Those that answer for `name`, or for any name. */
  ownershipsOf(name: string | undefined): Ownership[];
  merge(copies: readonly CountCopy[]): void;
  returnLeasesTo(owner: string): void;
  /** Sends the lease messages that wait for the end of the tick. */
  flush(): void;
}

interface Shared {
  readonly table: CountTable;
  readonly ownership: Ownership;
}

const PUSH_MS = 1_000;
/** A longer wait for the holders of leases would delay the new owner's first decisions. */
const RECALL_MS = 250;
/** These bound the time for which one page blocks the event loop. */
const PAGE_SLOTS = 4_096;
const PAGE_BYTES = 2 ** 18;

const DONE: HandoverResponse = { type: 'done' };

export class Handover {
  readonly exchange: Exchange;
  readonly #self: string;
  readonly #clock: Clock;
  readonly #limiters: LocalLimiters;
  readonly #maxBytes: number;
  /** By a number that rises, so that a cursor stays valid while tables come and go. */
  readonly #tables = new Map<number, Shared>();
  #lastTable = 0;
  /** The latest change of each key, by the node that should have it. */
  readonly #unsent = new Map<string, Map<string, CountCopy>>();
  readonly #recalls = new WeakMap<Ownership, { epoch: number; ended: Promise<unknown> }>();
  #timer: SharedTimer | undefined;

  /** @param first supplies the clock and the randomness */
  constructor(transport: Transport, first: Ownership, limiters: LocalLimiters) {
    this.#self = transport.self;
    this.#clock = first.clock;
    this.#limiters = limiters;
    this.#maxBytes = Math.min(PAGE_BYTES, transport.maxMessageBytes / 2);
    this.exchange = new Requests({
      transport,
      clock: first.clock,
      name: 'ratelimit:counts',
      random: () => first.session / 2 ** 52,
      decodeRequest: auxiliary(decodeHandoverRequest),
      decodeResponse: decodeHandoverResponse,
    });
    this.exchange.serve((from, request) => this.answer(from, request));
  }

  /** Offers a table to pulls, until the returned function is called. */
  share(table: CountTable, ownership: Ownership): () => void {
    this.#lastTable += 1;
    const id = this.#lastTable;
    this.#tables.set(id, { table, ownership });
    return () => void this.#tables.delete(id);
  }

  /** Includes a changed count in the next push. After a move, its new owner gets it too. */
  changed(copy: CountCopy | undefined, { owners }: Ownership): void {
    const view = owners.latestView();
    if (copy === undefined || view === undefined) return;
    const [name, windowMs, key] = copy;
    for (const node of [view.ownerOf(key).node, successorOf(view, key)]) {
      if (node === undefined || node === this.#self) continue;
      const unsent = this.#unsent.getOrInsertComputed(node, () => new Map());
      unsent.set(`${windowMs} ${name.length} ${name}${key}`, copy);
      this.#timer =
        this.#timer?.check() ?? new SharedTimer(this.#clock, PUSH_MS, () => this.push());
    }
  }

  push(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const [node, unsent] of this.#unsent) {
      let [copies, bytes] = [[] as CountCopy[], 0];
      for (const copy of unsent.values()) {
        if (copies.length > 0 && bytes + bytesOf(copy) > this.#maxBytes) {
          this.#send(node, copies);
          [copies, bytes] = [[], 0];
        }
        copies.push(copy);
        bytes += bytesOf(copy);
      }
      this.#send(node, copies);
    }
    this.#unsent.clear();
  }

  /** A node that has missed a push was down or disconnected, and pulls when it is back. */
  #send(node: string, copies: readonly CountCopy[]): void {
    const options = { timeoutMs: PUSH_MS, wait: true };
    void Promise.allSettled([this.exchange.request(node, { type: 'push', copies }, options)]);
  }

  close(): void {
    this.push();
    this.exchange.close();
  }

  async answer(from: string, request: HandoverRequest): Promise<HandoverResponse> {
    if (request.type === 'pull') return this.#answerPull(from, request);
    if (request.type === 'push') {
      this.#limiters.merge(request.copies);
    } else {
      this.#limiters.returnLeasesTo(from);
      // The returns must arrive before the response that says that they were sent.
      this.#limiters.flush();
    }
    return DONE;
  }

  async #answerPull(to: string, pull: Pull): Promise<HandoverResponse> {
    const { name, epoch, previous } = pull;
    const all = this.#limiters.ownershipsOf(name);
    const ownerships = all.filter(({ owners }) => owners.hasView);
    if (!ownerships.every((ownership) => ownership.hasSeen(epoch))) return { type: 'behind' };

    if (previous !== undefined) {
      await Promise.all(ownerships.map((ownership) => this.#recallOnce(ownership, epoch)));
    }

    const { copies, next } = this.#page(to, pull);
    if (next !== undefined) return { type: 'page', copies, next };

    // Nothing is known of the epochs of `ownerOf`, or of the earlier owners of a name that is not served.
    const isReleased =
      previous !== undefined &&
      all.length > 0 &&
      all.every(({ owners, server, clock }) => {
        return owners.hasView && server.isOpen(previous, clock.monotonic());
      });
    return { type: 'last', copies, isReleased };
  }

  #recallOnce(ownership: Ownership, epoch: number): Promise<unknown> {
    const known = this.#recalls.get(ownership);
    if (known !== undefined && known.epoch >= epoch) return known.ended;

    // A recall must not overtake the last grants.
    this.#limiters.flush();
    const options = { timeoutMs: Math.min(RECALL_MS, ownership.leaseMs / 4) };
    const ended = Promise.allSettled(
      ownership
        .leaseHolders()
        .map((node) => this.exchange.request(node, { type: 'recall' }, options)),
    );
    this.#recalls.set(ownership, { epoch, ended });
    return ended;
  }

  /** Without `next`, it is the last page. */
  #page(to: string, { name, from }: Pull): { copies: CountCopy[]; next?: Cursor } {
    const copies: CountCopy[] = [];
    if (to === this.#self) return { copies };
    let [slots, bytes] = [0, 0];

    for (const [id, { table, ownership }] of this.#tables) {
      const view = ownership.owners.latestView();
      if (view === undefined || id < from[0] || (name ?? table.name) !== table.name) continue;

      for (let slot = id === from[0] ? from[1] : 0; slot <= table.counts.slots.last; slot += 1) {
        if (slots === PAGE_SLOTS) return { copies, next: [id, slot] };
        slots += 1;

        const copy = table.copyAt(slot);
        if (copy === undefined) continue;
        const [, , key, , , , , keepMs] = copy;
        const isWanted =
          view.ownerOf(key).node === to || (table.isCopied && successorOf(view, key) === to);
        if (keepMs === 0 || !isWanted) continue;

        bytes += bytesOf(copy);
        if (copies.length > 0 && bytes > this.#maxBytes) return { copies, next: [id, slot] };
        copies.push(copy);
      }
    }
    return { copies };
  }
}
