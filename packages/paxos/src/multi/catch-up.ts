/**
 * Brings a lagging member up to date ("Paxos Made Live", section 5.5). It fetches the chosen values
 * that it lacks from a peer, or a snapshot of the state machine if the peer has dropped them.
 *
 * Invariant: a snapshot is received beside the current state, and replaces it in one write. Until
 * then, and after a crash, the member has its old state.
 */
import type { Timer } from '@ds/clock';
import type { Snapshot } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import type { Member } from '../member/member.ts';
import { type Calls, RETRY } from './calls.ts';
import { describeState, type Log } from './log.ts';
import type { Message, Request, Response, SnapshotPage } from './messages.ts';
import { decodeEntry, slotOfEntry, storedKey } from './state-machine.ts';

/** The lengths and tags of one entry in a page. */
const ENTRY_BYTES = 16;
/** A request is given this many election timeouts, doubled after each failure up to the maximum. */
const TIMEOUT_FACTOR = { first: 1, max: 32 };
/** How long a source keeps its snapshot and its log for a peer that has stopped asking. */
const LEASE_MS = 30_000;

/** The lagging member's side. */
export class CatchUp {
  isRunning = false;
  isReceivingSnapshot = false;
  /** Whether what this member lacks does not fit on its full disk, not even in the reserve. */
  lacksSpace = false;
  /** Called whenever the log has advanced. */
  onProgress: () => void = () => {};
  readonly #member: Member<Message>;
  readonly #log: Log;
  readonly #calls: Calls;
  readonly #timeoutMs: number;
  #target = { source: '', slot: 0 };
  #timeoutFactor = TIMEOUT_FACTOR.first;

  constructor(member: Member<Message>, log: Log, calls: Calls, electionTimeoutMs: number) {
    this.#member = member;
    this.#log = log;
    this.#calls = calls;
    this.#timeoutMs = electionTimeoutMs;
  }

  /** Learns the slots up to `slot`. It gives up on a failure, and the next commit restarts it. */
  start(source: NodeId, slot: number): void {
    this.#target = { source, slot };
    if (this.isRunning) return;
    this.isRunning = true;
    this.#member.spawn(this.#run());
  }

  /** Frees the space that a crash during a snapshot has left in use. */
  discardUnfinishedSnapshot(): void {
    const { disk } = this.#member;
    const { spare } = this.#log;
    if (this.isRunning || [...disk.range({ ...spare, limit: 1 })].length === 0) return;
    void disk.writeThrough([{ type: 'deleteRange', ...spare }], true);
  }

  /** Deletes the state that a snapshot has replaced, or a part of a snapshot. */
  async #clearSpare(): Promise<boolean> {
    const { disk } = this.#member;
    return (
      (await disk.sync(true)) &&
      disk.writeThrough([{ type: 'deleteRange', ...this.#log.spare }], true)
    );
  }

  async #run(): Promise<void> {
    const [member, log] = [this.#member, this.#log];
    // On a full disk, catch up only if no majority has space either. Otherwise the others keep
    // accepting puts, and storing those would use up the reserve that deletes need.
    const hasRoom = (): boolean => !member.disk.space.isFull || member.isOutOfSpace();
    while (log.appliedSlot < this.#target.slot && hasRoom() && (await this.#fetch())) {
      member.guard(this.onProgress);
      const useReserve = member.isOutOfSpace();
      const isStored = await member.disk.sync(useReserve);
      this.lacksSpace = useReserve && !isStored;
      if (!isStored) break;
    }
    this.isRunning = false;
    member.wake();
  }

  async #fetch(): Promise<boolean> {
    const [log, { source }] = [this.#log, this.#target];
    const first = log.appliedSlot + 1;
    const response = await this.#call(source, ['fetch', first]);
    if (response[0] === 'page') return this.#receiveSnapshot(source, response);
    if (response[0] !== 'chosen') return false;
    // Commits may have advanced the log in the meantime.
    const values = response[1].slice(log.appliedSlot + 1 - first);
    // `guard` stops the member synchronously if applying a batch throws. An error that only
    // rejected this task would be noticed too late to keep half of the batch off the disk.
    for (const value of values) this.#member.guard(() => log.append(value));
    return response[1].length > 0;
  }

  async #receiveSnapshot(source: NodeId, first: SnapshotPage): Promise<boolean> {
    const [log, { disk }] = [this.#log, this.#member];
    const [, slot, digest] = first;
    this.lacksSpace = disk.space.isFull;
    if (this.lacksSpace || !(await this.#clearSpare())) return false;
    this.isReceivingSnapshot = true;
    const isComplete = await this.#storePages(source, first);
    this.isReceivingSnapshot = false;
    if (isComplete && slot > log.appliedSlot) log.install({ slot, digest });
    return (await this.#clearSpare()) && isComplete;
  }

  async #storePages(source: NodeId, first: SnapshotPage): Promise<boolean> {
    const [, slot] = first;
    const prefix = this.#log.sparePrefix;
    for (let entries = first[3]; entries.length > 0;) {
      // Commits may have advanced the log past the snapshot, which then proves nothing.
      if (slot >= this.#log.appliedSlot && entries.some((entry) => this.#contradicts(entry))) {
        this.#member.identity.setStanding('diverged');
        return false;
      }
      const puts = entries.map(
        ([key, value]) => ({ type: 'put', key: storedKey(prefix, key), value }) as const,
      );
      if (!(await this.#member.disk.writeThrough(puts))) return false;
      const request = ['next-page', slot, entries.at(-1)![0]] as const;
      let page = await this.#call(source, request);
      // One lost message should not discard a large transfer.
      if (page[0] === 'uncertain') page = await this.#call(source, request);
      if (page[0] !== 'page' || page[1] !== slot) return false;
      entries = page[3];
    }
    return true;
  }

  /**
   * Whether an entry of a snapshot proves that this member has applied another history. An entry
   * that was last written in a slot which this member has applied must be the one that it holds.
   */
  #contradicts([key, record]: SnapshotPage[3][number]): boolean {
    const log = this.#log;
    if (slotOfEntry(record) > log.appliedSlot) return false;
    return log.machine.get(key)?.version !== decodeEntry(key, record).version;
  }

  async #call(source: NodeId, request: Request): Promise<Response> {
    const member = this.#member;
    const limit = member.within(this.#timeoutFactor * this.#timeoutMs);
    const response = await this.#calls.call(source, request, limit);
    if (member.stopped) throw member.stopped;
    // Adapt the timeout: double it after it has expired, because a slow link needs longer for a
    // full page, and halve it again after a timely response with chosen values.
    if (member.isOver(limit))
      this.#timeoutFactor = Math.min(2 * this.#timeoutFactor, TIMEOUT_FACTOR.max);
    else if (response[0] === 'chosen')
      this.#timeoutFactor = Math.max(TIMEOUT_FACTOR.first, this.#timeoutFactor / 2);
    return member.identity.standing === 'diverged' ? RETRY : response;
  }
}

interface Lease {
  /** The first slot that the peer will ask for. */
  readonly slot: number;
  readonly snapshot: Snapshot | undefined;
  readonly timer: Timer;
}

/** The side of the member that is asked. */
export class CatchUpSource {
  readonly #member: Member<Message>;
  readonly #log: Log;
  readonly #leases = new Map<NodeId, Lease>();

  constructor(member: Member<Message>, log: Log) {
    this.#member = member;
    this.#log = log;
    // Otherwise a peer could need the next snapshot by the time it has received one.
    log.neededSlot = () => Math.min(...[...this.#leases.values()].map(({ slot }) => slot));
    member.onStop(() => {
      for (const peer of this.#leases.keys()) this.#release(peer);
    });
  }

  async fetch(peer: NodeId, slot: number): Promise<Response> {
    const { disk, maxValueBytes } = this.#member;
    const values = this.#log.chosenFrom(slot, maxValueBytes);
    if (values !== undefined) {
      if (slot + values.length > this.#log.appliedSlot) this.#release(peer);
      else this.#renew(peer, slot, undefined);
      return ['chosen', values];
    }
    await disk.sync();
    if (this.#member.stopped) return RETRY;
    const snapshot = disk.store.snapshot();
    this.#renew(peer, describeState(snapshot).slot + 1, snapshot);
    return this.#page(snapshot, new Uint8Array(0));
  }

  nextPage(peer: NodeId, slot: number, after: Uint8Array): Response {
    const lease = this.#leases.get(peer);
    if (lease?.snapshot === undefined || lease.slot !== slot + 1) return RETRY;
    const page = this.#page(lease.snapshot, after);
    this.#renew(peer, lease.slot, page[3].length > 0 ? lease.snapshot : undefined);
    return page;
  }

  #page(snapshot: Snapshot, after: Uint8Array): SnapshotPage {
    const { slot, digest, prefix } = describeState(snapshot);
    const bounds = { gt: storedKey(prefix, after), lt: Uint8Array.of(prefix + 1) };
    const entries: SnapshotPage[3] = [];
    let bytes = 0;
    for (const { key, value } of snapshot.range(bounds)) {
      bytes += key.length + value.length + ENTRY_BYTES;
      if (bytes > this.#member.maxValueBytes && entries.length > 0) break;
      entries.push([key.subarray(1), value]);
    }
    return ['page', slot, digest, entries];
  }

  #renew(peer: NodeId, slot: number, snapshot: Snapshot | undefined): void {
    this.#release(peer, snapshot);
    const timer = this.#member.clock.setTimer(LEASE_MS, () => this.#release(peer));
    this.#leases.set(peer, { slot, snapshot, timer });
  }

  #release(peer: NodeId, kept?: Snapshot): void {
    const lease = this.#leases.get(peer);
    this.#leases.delete(peer);
    lease?.timer.cancel();
    if (lease?.snapshot !== kept) lease?.snapshot?.release();
  }
}
