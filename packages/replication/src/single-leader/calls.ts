/**
 * Reads and writes: served locally where their level allows, otherwise forwarded to the leader.
 *
 * Invariant: every result comes from committed state. A linearizable read, and the rejection of a
 * condition or fence, also waits for a quorum to confirm the epoch.
 */
import { eitherSignal } from '@ds/internal';
import {
  type BackendSnapshot,
  type Bookmark,
  type CheckedWrite,
  type KvBackend,
  KvError,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import { hasCode } from '@ds/kv/internal';
import type { NodeId } from '@ds/transport';
import { awaitBacklog, isBacklogged } from '../log/backpressure.ts';
import { covers } from '../log/epochs.ts';
import { Forwarding } from '../log/forwarding.ts';
import { diskFull } from '../log/problems.ts';
import { FIRST_START } from '../recovery/founding.ts';
import type { Leadership } from './leadership.ts';
import type { Limit, LocalNode } from './node.ts';

type Backend = Pick<KvBackend, 'get' | 'range' | 'write'>;

export class Calls {
  readonly forwarding: Forwarding;
  readonly #node: LocalNode;

  constructor(node: LocalNode) {
    this.#node = node;
    this.forwarding = new Forwarding({
      ...node.settings,
      serve: this.backend(false),
      // The client may read its write on the forwarding node next, so send that node the new commit
      // position immediately.
      onWritten: (from) => node.leadership?.feeds.get(from)?.wake(),
    });
  }

  /** A call that another node has forwarded is not forwarded again. */
  backend(forwards: boolean): Backend {
    const node = this.#node;
    const { log } = node;
    const read = <T>(
      call: ReadCall,
      local: () => T,
      remote: (to: NodeId, call: ReadCall) => Promise<T>,
    ) => {
      const forward = (to: NodeId) =>
        remote(to, { ...call, signal: eitherSignal(call.signal, node.leaderChange.signal) });
      const isLocal = () =>
        call.consistency === 'linearizable' ? node.leadership !== undefined : node.servesLocalReads;
      return this.#route(
        call,
        isLocal,
        (limit) => this.read(call, local, limit),
        forwards ? forward : undefined,
      );
    };
    const isLeader = () => node.leadership !== undefined;
    return {
      get: (key, call) =>
        read(
          call,
          () => log.get(key, call.fence),
          (to, each) => this.forwarding.get(to, key, each),
        ),
      range: (page, call) =>
        read(
          call,
          () => log.range(page, call.fence),
          (to, each) => this.forwarding.range(to, page, each),
        ),
      write: (writes, call) =>
        this.#route(
          call,
          isLeader,
          (limit) => this.write(writes, call, limit),
          forwards ? (to) => this.forwarding.write(to, writes, call) : undefined,
        ),
    };
  }

  /** Only the leader is known to hold every acknowledged write. */
  snapshot(call: ReadCall): Promise<BackendSnapshot> {
    const node = this.#node;
    const local = (limit: Limit) => this.read(call, () => node.log.snapshot(), limit);
    return this.#route(call, () => node.leadership?.isServing === true, local, undefined);
  }

  async read<T>(call: ReadCall, local: () => T, limit: Limit): Promise<T> {
    const { log, leadership } = this.#node;
    const { bookmark, consistency } = call;
    if (consistency === 'linearizable') await this.confirm(leadership!, leadership!.start, limit);
    if (bookmark && consistency !== 'stale') await this.awaitBookmark(bookmark, limit);
    // Throws for a lost write, which advancing the bookmark past the failover would conceal.
    else if (bookmark) covers(log.summary(), bookmark);
    const result = local();
    if (bookmark) log.advanceBookmark(bookmark);
    return result;
  }

  async write(writes: readonly CheckedWrite[], call: WriteCall, limit: Limit): Promise<Version> {
    const node = this.#node;
    const { log, waiters } = node;
    const leadership = node.leadership!;
    if (call.bookmark) await this.awaitBookmark(call.bookmark, limit);
    for (;;) {
      while (leadership.isOver || !leadership.isServing || leadership.isDraining) {
        const isOpen = () => leadership.isOver || (leadership.isServing && !leadership.isDraining);
        if (leadership.isOver || !(await waiters.until(isOpen, limit))) {
          throw node.unavailable(
            `${node.settings.self} is not accepting writes in epoch ${leadership.epoch}`,
          );
        }
      }
      const [full] = leadership.votersBlocking(call.ack);
      if (full !== undefined && writes.some(({ type }) => type === 'put')) {
        const { message, remedy } = diskFull(full);
        throw node.unavailable(`${message} (${remedy})`);
      }
      if (!isBacklogged(log)) break;
      await awaitBacklog(node, limit, () => leadership.isOver);
    }
    let appended: ReturnType<typeof log.append>;
    try {
      appended = log.append(writes, call.fence);
    } catch (error) {
      if (hasCode(error, 'KV_CONFLICT', 'KV_FENCED')) {
        await this.confirm(leadership, log.last.position, limit);
      }
      throw error;
    }
    const { id, version } = appended;
    if (call.ack === 'all') leadership.urgentThrough = id.position;
    const isAcknowledged = () =>
      leadership.committed >= id.position &&
      (call.ack !== 'all' || leadership.everywhere >= id.position);
    let cause: unknown;
    leadership.pendingWrites += 1;
    try {
      await waiters.until(() => isAcknowledged() || leadership.isOver, limit);
    } catch (error) {
      cause = error;
    }
    leadership.pendingWrites -= 1;
    if (leadership.isDraining) waiters.wake();
    if (!isAcknowledged()) {
      const why =
        cause !== undefined
          ? `the write was interrupted (${cause})`
          : leadership.isOver
            ? 'the leader was deposed'
            : `too few replicas synced the write within ${node.settings.timeoutMs} ms`;
      throw this.#uncertain(why, cause);
    }
    if (call.bookmark) log.advanceBookmark(call.bookmark, id);
    return version;
  }

  /** Waits until `position` is committed, and a quorum has accepted the epoch since the call. */
  async confirm(leadership: Leadership, position: number, limit: Limit): Promise<void> {
    const node = this.#node;
    const isAccepted = leadership.confirm();
    const isConfirmed = () => leadership.committed >= position && isAccepted();
    await node.waiters.until(() => isConfirmed() || leadership.isOver, limit);
    if (isConfirmed() && !leadership.isOver) return;
    throw node.unavailable(`too few voters confirmed ${node.settings.self} as the leader`);
  }

  async awaitBookmark(bookmark: Bookmark, limit: Limit): Promise<void> {
    const node = this.#node;
    const timeout = new AbortController();
    let isSettled = false;
    const settle = (): void => {
      isSettled = true;
      node.waiters.wake();
    };
    const reached = node.log.awaitBookmark(bookmark, timeout.signal);
    reached.then(settle, settle);
    try {
      if (await node.waiters.until(() => isSettled, limit)) return await reached;
    } finally {
      if (!isSettled) timeout.abort();
    }
    throw node.unavailable(`${node.settings.self} has not caught up with the bookmark`);
  }

  /** Repeats attempts that had no effect until the deadline, following changes of the leader. */
  async #route<T>(
    call: ReadCall | WriteCall,
    isLocal: () => boolean,
    local: (limit: Limit) => Promise<T>,
    forward: ((to: NodeId) => Promise<T>) | undefined,
  ): Promise<T> {
    const node = this.#node;
    const { self, tickMs } = node.settings;
    const limit = node.limit(call.signal);
    for (;;) {
      const { leader } = node;
      let failure: unknown;
      try {
        node.check();
        node.installation.check();
        if (isLocal()) return await local(limit);
        if (forward && leader !== undefined) return await forward(leader);
      } catch (error) {
        // KV_CLOSED and KV_FAILED from the leader concern that node, not this one.
        const isRemote = leader !== self && !node.closing.signal.aborted && !node.log.failure;
        if (isRemote && hasCode(error, 'KV_CLOSED', 'KV_FAILED')) {
          failure = node.unavailable(`the leader ${leader} has stopped`);
        } else if (hasCode(error, 'KV_UNAVAILABLE')) failure = error;
        else throw error;
      }
      if (failure === undefined && hasCode(node.error, 'KV_REJECTED') && node.isPast(limit))
        throw node.error;
      if (!forward || node.isPast(limit)) throw failure ?? this.#notLeader(leader);
      await node.pause(tickMs / 2, limit, () => node.leader !== leader);
      if (failure !== undefined && node.isPast(limit)) throw failure;
    }
  }

  #notLeader(leader: NodeId | undefined): KvError {
    const node = this.#node;
    const cause = `${node.settings.self} is not the leader`;
    if (leader !== undefined) return node.unavailable(cause);
    const stale = node.installation.staleData();
    if (stale) return node.unavailable(`${stale.message} (${stale.remedy})`);
    const { voters, resumes } = node.configuration;
    let remedy = `call promote() or lead(lock) on one of [${voters}]`;
    if (node.log.last.position > 0) remedy = `check the connections, or ${remedy}`;
    else if (!node.settings.bootstrap) remedy = `start a voter that has the data; ${FIRST_START}`;
    else {
      const start = `a new cluster needs all of [${voters}] running and reachable`;
      remedy =
        resumes === null ? `${start}, and the leader option, promote() or lead(lock)` : start;
    }
    return node.unavailable(`${cause} and knows of none (${remedy})`);
  }

  #uncertain(why: string, cause: unknown): KvError {
    const message = `${why}; it may still take effect, so read before retrying`;
    return new KvError('KV_UNCERTAIN', message, { cause, leaderHint: this.#node.leader });
  }
}
