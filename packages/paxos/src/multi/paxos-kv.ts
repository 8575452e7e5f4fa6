/**
 * A `Kv` on any member of a Multi-Paxos group. Writes go through the leader. Reads are local:
 * linearizable ones first catch up with the leader, and session reads do so only if this member is
 * behind their bookmark, which holds the installation id and a slot.
 */

import { checkOptions, type Fields, integer, withByteStore } from '@ds/internal';
import {
  type Bookmark,
  type Change,
  type CheckedWrite,
  createKv,
  type Entry,
  type Guarantees,
  type Kv,
  type KvBackend,
  KvError,
  type KvHealth,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import { conflict, fenced } from '@ds/kv/internal';
import type { WithTypedView } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { PaxosError } from '../errors.ts';
import { type Deadline, MAX_KEY_BYTES, Member, type PaxosStatus } from '../member/member.ts';
import {
  ELECTION_FIELDS,
  type ElectionOptions,
  PAXOS_FIELDS,
  type PaxosOptions,
  timingOf,
} from '../options.ts';
import { BATCH_HEADER_BYTES, type Command, encodeCommand } from './commands.ts';
import { type Message, PROTOCOL, type WriteResult } from './messages.ts';
import { Replica } from './replica.ts';

/** The options of {@link openPaxosKv}. */
export interface PaxosKvOptions extends PaxosOptions, ElectionOptions {
  /**
   * How much of the applied log to keep on disk. A member that lags further behind receives a
   * snapshot of all entries.
   * @default 16 MiB
   */
  readonly retainedLogBytes?: number | undefined;
}

/** The state of one member of a Multi-Paxos group. */
export interface PaxosKvStatus extends PaxosStatus {
  /** A `'candidate'` has won the election, but not yet the promises of a majority. */
  readonly role: 'leader' | 'candidate' | 'follower';
  /** The winner of the election, as far as this member knows. */
  readonly leader: NodeId | undefined;
  /** The highest ballot that this member has promised. */
  readonly ballot: number;
  /** The number of batches that this member has applied. */
  readonly appliedSlot: number;
}

/** A member of a Multi-Paxos group. `close` leaves its transport and its engine open. */
export interface PaxosKv extends Kv {
  /** This member's state, role and problems. */
  status(): PaxosKvStatus;
}

const FIELDS: Fields<PaxosKvOptions> = {
  ...PAXOS_FIELDS,
  ...ELECTION_FIELDS,
  retainedLogBytes: integer(0),
};

const SOURCE = 'log';
/** The tags, lengths and version of one write in a command. */
const WRITE_BYTES = 48;

/**
 * Starts one member of a linearizable store. It does not wait for the others, but its calls do: a
 * new installation needs all members once, and from then on a majority.
 *
 * @throws {PaxosError} `PAXOS_WRONG_STORE` if the engine holds other data
 * @example
 * const bootstrap = process.argv.includes('--init'); // only at the group's first start
 * const kv = await openPaxosKv({ transport, store, members: ['a', 'b', 'c'], bootstrap });
 * await kv.put('owner', 'a', { if: 'absent' });
 */
export async function openPaxosKv(options: WithTypedView<PaxosKvOptions>): Promise<PaxosKv> {
  const checked = withByteStore(checkOptions('openPaxosKv', options, FIELDS));
  const { retainedLogBytes = 16 * 2 ** 20 } = checked;
  const timing = timingOf('openPaxosKv', checked);
  const member = new Member<Message>(PROTOCOL, checked);
  const replica = await member.start(() => new Replica(member, timing, retainedLogBytes));
  replica.start();
  function status(): PaxosKvStatus {
    const { log, election } = replica;
    const nominee = replica.leader ? 'leader' : 'candidate';
    return {
      ...member.status(),
      role: election.leader === member.self ? nominee : 'follower',
      leader: election.leader,
      ballot: log.acceptor.promised,
      appliedSlot: log.appliedSlot,
    };
  }
  return Object.assign(createKv(new Backend(member, replica)), { status });
}

class Backend implements KvBackend {
  readonly guarantees: Guarantees;
  readonly #member: Member<Message>;
  readonly #replica: Replica;
  readonly #maxCommandBytes: number;
  /** Ends the watches when the member stops without a call of `close`. */
  readonly #watches = new Set<AbortController>();

  constructor(member: Member<Message>, replica: Replica) {
    this.#member = member;
    this.#replica = replica;
    this.#maxCommandBytes = member.maxValueBytes - BATCH_HEADER_BYTES;
    const maxBatchWrites = Math.min(1000, Math.floor(this.#maxCommandBytes / 4 / WRITE_BYTES));
    this.guarantees = {
      reads: ['linearizable', 'session', 'stale'],
      causalReads: true,
      consistentPrefix: true,
      acks: ['quorum'],
      atomic: 'store',
      conflicts: 'none',
      conditions: true,
      watch: true,
      maxKeyBytes: MAX_KEY_BYTES,
      maxBatchBytes: this.#maxCommandBytes - maxBatchWrites * WRITE_BYTES,
      maxBatchWrites,
    };
    member.onStop(() => {
      for (const watch of this.#watches) watch.abort();
    });
  }

  get(key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
    return this.#read(call, () => this.#replica.log.machine.get(key));
  }

  range(page: PageRequest, call: ReadCall): Promise<Page> {
    return this.#read(call, () => this.#replica.log.machine.range(page));
  }

  async write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const member = this.#member;
    const { fence, bookmark, signal } = call;
    const command = encodeCommand({ fence, writes });
    if (command.length > this.#maxCommandBytes) {
      const message = `the writes, conditions and fences have ${command.length} bytes, but the limit is ${this.#maxCommandBytes}; split the batch`;
      throw new KvError('KV_TOO_LARGE', message);
    }
    const limit = member.within(member.timeoutMs, { signal });
    const needsSpace = !call.useReserve && writes.some(({ type }) => type === 'put');
    let result: WriteResult;
    try {
      if (bookmark) await this.#reach(bookmark, limit, true);
      // Binds the bookmark to this store now, so that advancing it cannot fail after the write.
      this.#advance(bookmark, 0);
      result = await this.#replica.write(command, needsSpace, limit);
    } catch (error) {
      throw noEffect(error, signal);
    }
    if (result[0] !== 'applied') throw this.#errorOf(result, { fence, writes });
    this.#advance(bookmark, result[1]);
    return result[2];
  }

  async *watch(prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    // The listing includes every write that was acknowledged before the watch began.
    const call = { consistency: 'linearizable', fence: [], bookmark: undefined, signal } as const;
    await this.#read(call, () => {});
    const stop = new AbortController();
    if (signal.aborted || this.#member.stopped) stop.abort();
    signal.addEventListener('abort', () => stop.abort());
    this.#watches.add(stop);
    try {
      yield* this.#replica.log.machine.watches.watch(prefix, stop.signal);
    } finally {
      this.#watches.delete(stop);
    }
    if (this.#member.stopped) throw noEffect(this.#member.stopped, signal);
  }

  async health(): Promise<KvHealth> {
    const { store, space } = this.#member.disk;
    const { bytes, freeBytes } = store.status();
    return { usedBytes: bytes, freeBytes: space.isFull ? 0 : freeBytes };
  }

  close(): Promise<void> {
    return this.#member.close();
  }

  async #read<T>({ consistency, fence, bookmark, signal }: ReadCall, read: () => T): Promise<T> {
    const [member, { log }] = [this.#member, this.#replica];
    const limit = member.within(member.timeoutMs, { signal });
    try {
      await this.#expect(
        consistency === 'linearizable'
          ? this.#replica.catchUpWithLeader(limit)
          : member.until(() => member.identity.isVoter(), limit),
      );
      if (bookmark) await this.#reach(bookmark, limit, consistency !== 'stale');
      const broken = log.machine.brokenFence(fence);
      if (broken) throw this.#errorOf(broken, { fence, writes: [] });
      this.#advance(bookmark, log.appliedSlot);
      return read();
    } catch (error) {
      throw noEffect(error, signal);
    }
  }

  /** Checks that `bookmark` is of this store, and waits until this member has reached it. */
  async #reach(bookmark: Bookmark, limit: Deadline, waits: boolean): Promise<void> {
    const [member, { log }] = [this.#member, this.#replica];
    await this.#expect(member.until(() => member.identity.isVoter(), limit));
    const slot = bookmark.positions(this.#storeId()).get(SOURCE)?.position ?? 0;
    if (!waits || slot <= log.appliedSlot) return;
    await this.#expect(this.#replica.catchUpWithLeader(limit));
    if (slot <= log.appliedSlot) return;
    const message = `the bookmark has seen slot ${slot}, which this group has not chosen; discard it`;
    throw new KvError('KV_INVALID_BOOKMARK', message);
  }

  #advance(bookmark: Bookmark | undefined, slot: number): void {
    bookmark?.advance(this.#storeId(), SOURCE, { epoch: 0, position: slot });
  }

  #storeId(): string {
    return `paxos-${this.#member.identity.installation}`;
  }

  async #expect(isInTime: Promise<boolean>): Promise<void> {
    if (!(await isInTime)) throw this.#unavailable();
  }

  #unavailable(): KvError {
    const member = this.#member;
    const message = `the call had no effect within ${member.timeoutMs} ms: ${member.obstacle()}`;
    return new KvError('KV_UNAVAILABLE', message, { leaderHint: this.#replica.election.leader });
  }

  #errorOf(result: WriteResult, { fence, writes }: Command): KvError {
    if (result[0] === 'retry') return this.#unavailable();
    if (result[0] === 'full') {
      const message =
        'the write had no effect, because the disks of too many members are full; ' +
        'delete keys or free disk space';
      return new KvError('KV_UNAVAILABLE', message);
    }
    if (result[0] === 'conflict' || result[0] === 'fenced') {
      const [kind, index, current] = result;
      const { key } = (kind === 'conflict' ? writes : fence)[index] ?? { key: new Uint8Array(0) };
      const version = current ?? undefined;
      return kind === 'conflict' ? conflict(key, version, index) : fenced(key, version);
    }
    const message =
      'the write may have been applied, because the call ended before its slot was decided; ' +
      'read before retrying';
    return new KvError('KV_UNCERTAIN', message, { leaderHint: this.#replica.election.leader });
  }
}

/** The error of a call that has changed nothing. */
function noEffect(cause: unknown, signal: AbortSignal | undefined): unknown {
  if (cause instanceof KvError || (signal?.aborted && cause === signal.reason)) return cause;
  const message = `${cause instanceof Error ? cause.message : cause}; the call had no effect`;
  const isClosed = cause instanceof PaxosError && cause.code === 'PAXOS_CLOSED';
  const isCorrupt = String(Object(cause).code).endsWith('_CORRUPT');
  const code = isClosed ? 'KV_CLOSED' : isCorrupt ? 'KV_CORRUPT' : 'KV_FAILED';
  return new KvError(code, message, { cause });
}
