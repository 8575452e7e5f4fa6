/**
 * Decides which counts (throttle-count.ts) a worker has in memory. With a key for each user, many thousands
 * can have waiting sagas.
 *
 *     open      in memory, with the fronts of its lines. It is *busy* until it is quiet for the first time.
 *     resting   it has no room for a while. Its sagas are in the index, and only its name and a time are here.
 *     due       its rest is over, but `MAX_BUSY` others are busy. Those then make way after one grant.
 *
 * The due counts take turns by throttle and tenant, so the keys of one tenant's flood hold up no other's.
 * Among a tenant's keys, the one with the lowest rank goes first, as its saga would at a slot.
 *
 * A count stays busy while its saga waits for a slot, which may take as long as a tenant's whole backlog. So
 * when `MAX_BUSY` are busy, each queue may still have one *extra* count open.
 */
import type { Timer } from '@ds/clock';
import { MinHeap } from '@ds/internal';
import { ANNOUNCED_MS } from '../../core/permits.ts';
import { NO_TENANT, type Rank, tenantLine } from '../../core/rank.ts';
import { MAX_TIMER_MS } from '../../store/constants.ts';
import {
  type LastGrant,
  ThrottleCount,
  type ThrottleCountOptions,
  type Throttled,
} from './throttle-count.ts';

export type OpenCountsOptions<Tx> = Omit<ThrottleCountOptions<Tx>, 'isCrowded' | 'onQuiet'>;

/** A count that is resting or due. */
interface Rest extends LastGrant {
  readonly name: string;
  readonly untilMs: number;
  /** The rank of its first saga. */
  readonly rankMs: number;
}

const MAX_BUSY = 256;
const MAX_EXTRAS = 128;
/** Further tenants share one queue, because a queue takes more memory than a rest. */
const MAX_QUEUES = 1_024;
/** With an embedded store, opening one count after another would never let a timer or a socket run. */
const SLICE_MS = 10;

function newRest(name: string, tenant: string, rankMs: number): Rest {
  return { name, tenant, rankMs, untilMs: 0, served: 0 };
}

export class OpenCounts<Tx> {
  readonly #options: ThrottleCountOptions<Tx>;
  readonly #open = new Map<string, ThrottleCount<Tx>>();
  readonly #busy = new Set<ThrottleCount<Tx>>();
  /** By the key of their queue. They are not in `#busy`. */
  readonly #extras = new Map<string, ThrottleCount<Tx>>();
  /** By name. The heap and the queues may also have rests that have left this map, which do not count. */
  readonly #rests = new Map<string, Rest>();
  readonly #resting = new MinHeap<Rest>((a, b) => a.untilMs - b.untilMs);
  /** A queue for each throttle and tenant, in the order of their turns. */
  readonly #due = new Map<string, MinHeap<Rest>>();
  #restTimer: Timer | undefined;
  #sliceTimer: Timer | undefined;
  #sliceEndMs = 0;
  #isClosed = false;

  constructor(options: OpenCountsOptions<Tx>) {
    this.#options = {
      ...options,
      isCrowded: () => this.#due.size > 0,
      onQuiet: (count, untilMs) => this.#onQuiet(count, untilMs),
    };
  }

  get(name: string): ThrottleCount<Tx> | undefined {
    return this.#open.get(name);
  }

  /** The count at which a saga is to ask. Undefined if the saga will be read from the index in its turn. */
  forSaga(
    name: string,
    { isStored, rankMs, tenant = NO_TENANT }: Throttled,
  ): ThrottleCount<Tx> | undefined {
    const [open, rest] = [this.#open.get(name), this.#rests.get(name)];
    if (open) return open;
    const hasRoom = this.#busy.size < MAX_BUSY && this.#due.size === 0;
    if (!isStored || (hasRoom && !rest)) return this.#openCount(name, rest);
    if (!rest) this.#makeDue(newRest(name, tenant, rankMs));
    else if (rankMs < rest.rankMs) this.#rest({ ...rest, rankMs });
    return undefined;
  }

  /**
   * The index has a line of the count with this name, whose first saga has this rank.
   * @param hasNewSagas see `Line.reread`. A saga joins an open count by itself.
   */
  onFound({ name, tenant, rankMs }: Rank, hasNewSagas: boolean): void {
    const open = this.#open.get(name);
    if (open === undefined) {
      // After a restart, each count must load a saga before it can rest. New sagas must not queue behind that.
      if (!this.#rests.has(name))
        this.#makeDue(newRest(name, tenant ?? NO_TENANT, rankMs), 'found');
    } else if (!hasNewSagas) open.advanceSoon();
    else void (tenant === undefined ? open.waiting.reread(true) : open.waiting.findTenants());
  }

  /** Resolves when the unused permits have been given back. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#restTimer?.cancel();
    this.#sliceTimer?.cancel();
    await Promise.all(this.#open.values().map((count) => count.close()));
  }

  #openCount(name: string, rest: Rest | undefined, extraOf?: string): ThrottleCount<Tx> {
    const count = new ThrottleCount(name, this.#options, rest);
    this.#rests.delete(name);
    this.#open.set(name, count);
    if (extraOf === undefined) this.#busy.add(count);
    else this.#extras.set(extraOf, count);
    return count;
  }

  #onQuiet(count: ThrottleCount<Tx>, untilMs: number): void {
    const { name, waiting, lastGrant } = count;
    const isFar = untilMs > this.#options.clock.now() + ANNOUNCED_MS;
    const isCrowded = this.#due.size > 0 || this.#open.size > MAX_BUSY;
    this.#busy.delete(count);
    for (const [key, extra] of this.#extras) if (extra === count) this.#extras.delete(key);

    if ((isFar || isCrowded) && waiting.isStored) {
      const { first } = waiting;
      count.discard();
      this.#open.delete(name);
      // It returns early enough to tell the other workers that it waits.
      const returnMs = isFar ? untilMs - ANNOUNCED_MS / 2 : untilMs;
      const { served } = lastGrant;
      // The tenant chooses its queue, so a count that has had no grant needs one too.
      const tenant = served > 0 ? lastGrant.tenant : (first?.tenant ?? NO_TENANT);
      if (first) this.#rest({ name, tenant, rankMs: first.rankMs, untilMs: returnMs, served });
    }
    this.#openDue();
  }

  #rest(rest: Rest): void {
    this.#rests.set(rest.name, rest);
    this.#resting.push(rest);
    if (this.#resting.peek() === rest) this.#endRests();
  }

  /** Makes the counts due whose rests are over, and sets the timer for the next one. */
  #endRests(): void {
    const { clock } = this.#options;
    this.#restTimer?.cancel();
    for (let rest = this.#resting.peek(); rest && !this.#isClosed; rest = this.#resting.peek()) {
      const delayMs = Math.min(MAX_TIMER_MS, Math.ceil(rest.untilMs - clock.now()));
      if (delayMs > 0) {
        this.#restTimer = clock.setTimer(delayMs, () => this.#endRests());
        return;
      }
      this.#resting.pop();
      if (this.#rests.get(rest.name) === rest) this.#makeDue(rest);
    }
  }

  #makeDue(rest: Rest, kind: 'found' | '' = ''): void {
    const [throttle] = rest.name.split('/', 1);
    const own = `${kind} ${tenantLine(throttle!, rest.tenant)}`;
    const key = this.#due.has(own) || this.#due.size < MAX_QUEUES ? own : kind;
    const queue = this.#due.get(key) ?? new MinHeap<Rest>((a, b) => a.rankMs - b.rankMs);
    if (this.#due.size === 0) this.#beginSlice();
    queue.push(rest);
    this.#due.set(key, queue);
    this.#rests.set(rest.name, rest);
    this.#openDue();
  }

  #beginSlice(): void {
    this.#sliceEndMs = this.#options.clock.monotonic() + SLICE_MS;
  }

  #openDue(): void {
    const { clock } = this.#options;
    for (const [key, queue] of this.#due) {
      const isExtra = this.#busy.size >= MAX_BUSY;
      if (this.#isClosed || (isExtra && this.#extras.size >= MAX_EXTRAS)) return;
      if (isExtra && this.#extras.has(key)) continue;
      if (clock.monotonic() > this.#sliceEndMs) {
        this.#sliceTimer ??= clock.setTimer(0, () => {
          this.#sliceTimer = undefined;
          this.#beginSlice();
          this.#openDue();
        });
        return;
      }

      // The loop meets this queue again, after all others.
      const rest = queue.pop()!;
      this.#due.delete(key);
      if (queue.size > 0) this.#due.set(key, queue);
      if (this.#rests.get(rest.name) === rest)
        this.#openCount(rest.name, rest, isExtra ? key : undefined);
    }
  }
}
