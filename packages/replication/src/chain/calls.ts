/**
 * Reads and writes on a chain node.
 *
 * A write is appended at the head, and resolves when news of its commit has travelled back from the
 * tail. A member with a valid lease has every committed entry. It reads a key locally if the key is
 * "clean", which means that no uncommitted entry changes it. For a "dirty" key it first asks the
 * tail how far the log is committed, and then reads locally too.
 *
 * Invariant: every result, including the rejection of a condition, comes from committed state.
 *
 * Source: J. Terrace and M. Freedman, "Object Storage on CRAQ", USENIX ATC 2009.
 */

import { deadline } from '@ds/clock';
import {
  type BackendSnapshot,
  type Bookmark,
  type CheckedWrite,
  type Entry,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import type { NodeId, Requests } from '@ds/transport';
import { publish } from '../diagnostics.ts';
import { awaitBacklog, isBacklogged } from '../log/backpressure.ts';
import { Forwarding } from '../log/forwarding.ts';
import { openRequests } from '../peer-requests.ts';
import { decodeCount } from './heartbeats.ts';
import type { ChainNode } from './node.ts';
import { problemsOf } from './problems.ts';

/** One call's time limit, and whether it may be forwarded. */
interface Limits {
  readonly endsAt: number;
  readonly signal: AbortSignal | undefined;
  readonly mayForward: boolean;
}

export class Calls {
  cleanReads = 0;
  dirtyReads = 0;
  readonly #node: ChainNode;
  readonly #forwarding: Forwarding;
  /** From an epoch to the commit position of its tail. */
  readonly #queries: Requests<number, number>;
  /** The query that has not been sent yet. Its answer arrives in `position`. */
  #nextQuery: { position: number } | undefined;

  constructor(node: ChainNode) {
    const { settings } = node;
    this.#node = node;
    this.#forwarding = new Forwarding({
      ...settings,
      serve: {
        get: (key, call) => this.get(key, call, false),
        range: (page, call) => this.range(page, call, false),
        write: (writes, call) => this.write(writes, call, false),
      },
    });
    this.#queries = openRequests(settings, `${settings.name}/tail`, decodeCount, decodeCount);
    this.#queries.serve((_, epoch) => {
      if (epoch === node.view?.epoch && node.isLeased && node.isCommitting()) {
        return node.log.committed;
      }
      throw new KvError('KV_UNAVAILABLE', `not the committing tail of epoch ${epoch}`);
    });
  }

  get(key: Uint8Array, call: ReadCall, mayForward = true): Promise<Entry | undefined> {
    const local = () => this.#node.log.get(key, call.fence);
    return this.#read(key, call, mayForward, local, (to) => this.#forwarding.get(to, key, call));
  }

  range(page: PageRequest, call: ReadCall, mayForward = true): Promise<Page> {
    const local = () => this.#node.log.range(page, call.fence);
    return this.#read(page, call, mayForward, local, (to) =>
      this.#forwarding.range(to, page, call),
    );
  }

  /** A snapshot is local, so a node without a lease rejects the call instead of forwarding it. */
  snapshot(call: ReadCall): Promise<BackendSnapshot> {
    const allKeys = { gte: new Uint8Array(0), lt: undefined, limit: 1, reverse: false };
    const local = () => this.#node.log.snapshot();
    const never = () => Promise.reject(this.#timedOut());
    return this.#read(allKeys, call, false, local, never);
  }

  async write(
    writes: readonly CheckedWrite[],
    call: WriteCall,
    mayForward = true,
  ): Promise<Version> {
    const node = this.#node;
    const { log } = node;
    const limits = this.#limits(call, mayForward);
    for (;;) {
      if (call.bookmark && node.index === 0) await this.#awaitBookmark(call.bookmark, limits);
      node.checkUsable();
      if (node.index !== 0 || !node.isWritable) {
        const head = node.view?.members[0]?.id;
        const to = head === node.settings.self ? undefined : head;
        const sent = await this.#route(to, limits, (to) =>
          this.#forwarding.write(to, writes, call),
        );
        if (sent) return sent.result;
        continue;
      }
      // The chain removes a full member if it can. Otherwise only deletes get past it.
      const isFull = node.view!.members.some(({ id }) => node.isFull(id));
      const isBlocked = log.isStalled || (isFull && writes.some(({ type }) => type === 'put'));
      // Fail a forwarded write immediately, so that the forwarding node knows that it had no effect
      // and retries. If it waited here, that node could time out and report it as uncertain.
      if (isBlocked && !mayForward)
        throw new KvError('KV_UNAVAILABLE', 'a disk of the chain is full');
      if (isBlocked || !node.holdsData()) {
        await this.#pause(limits);
        continue;
      }
      const { generation, isLeased } = node;
      if (isBacklogged(log)) {
        const isDeposed = () => node.generation !== generation || node.closing.signal.aborted;
        await awaitBacklog(node, { deadline: limits.endsAt, signal: call.signal }, isDeposed);
        continue;
      }
      let appended: ReturnType<typeof log.append>;
      try {
        appended = log.append(writes, call.fence);
      } catch (error) {
        const { code } = error as KvError;
        if (code !== 'KV_CONFLICT' && code !== 'KV_FENCED') throw error;
        // The condition was evaluated against entries that may not be committed. Report its failure
        // only once they are, and only under a lease, as for a linearizable read.
        if (!isLeased) await this.#pause(limits);
        else if (await this.#committed(log.last.position, generation, limits)) throw error;
        continue;
      }
      try {
        if (!(await this.#committed(appended.id.position, generation, limits))) {
          throw new Error('the head was removed from the chain');
        }
      } catch (cause) {
        const message = `the write may have been applied (${(cause as Error)?.message}); read it back before retrying`;
        throw new KvError('KV_UNCERTAIN', message, { cause });
      }
      if (call.bookmark) log.advanceBookmark(call.bookmark, appended.id);
      return appended.version;
    }
  }

  /** Whether the committed state may lack an entry for `target` that the tail has committed. */
  isDirty(target: Uint8Array | PageRequest, call: ReadCall): boolean {
    return !this.#node.isCommitting() && this.#node.log.isDirty(target, call.fence);
  }

  close(): void {
    this.#forwarding.close();
    this.#queries.close();
  }

  async #read<T>(
    target: Uint8Array | PageRequest,
    call: ReadCall,
    mayForward: boolean,
    local: () => T,
    remote: (to: NodeId) => Promise<T>,
  ): Promise<T> {
    const node = this.#node;
    const { log } = node;
    const limits = this.#limits(call, mayForward);
    const isStrict = call.consistency === 'linearizable';
    const isLocal = (): boolean =>
      isStrict ? node.isLeased : node.holdsData() || this.#isLastResort();
    for (;;) {
      if (call.bookmark && isLocal()) await this.#awaitBookmark(call.bookmark, limits);
      node.checkUsable();
      if (!isLocal()) {
        const sent = await this.#route(this.#leasedPeer(), limits, remote);
        if (sent) return sent.result;
        continue;
      }
      if (isStrict && this.isDirty(target, call)) {
        this.dirtyReads += 1;
        if (!(await this.#catchUp(limits))) continue;
      } else if (isStrict) this.cleanReads += 1;
      const result = local();
      if (call.bookmark) log.advanceBookmark(call.bookmark);
      return result;
    }
  }

  /** Commits whatever the tail had committed at the call. Resolves with false after a removal. */
  async #catchUp(limits: Limits): Promise<boolean> {
    const node = this.#node;
    const { log, generation } = node;
    // Without an answer, the read waits until everything now in the log has committed.
    const last = log.last.position;
    if (this.#nextQuery === undefined) {
      this.#nextQuery = { position: Number.POSITIVE_INFINITY };
      void this.#askTail(this.#nextQuery);
    }
    const query = this.#nextQuery;
    const isCurrent = (): boolean => log.committed >= Math.min(last, query.position);
    await this.#until(() => node.generation !== generation || isCurrent(), limits);
    return node.generation === generation;
  }

  /** The reads of one tick share a query, which is sent after all of them began. */
  async #askTail(query: { position: number }): Promise<void> {
    const node = this.#node;
    const { generation, waiters, settings } = node;
    await undefined;
    this.#nextQuery = undefined;
    if (node.isTail) return;
    try {
      const { members, epoch } = node.view!;
      const options = { timeoutMs: settings.leaseMs };
      const position = await this.#queries.request(members.at(-1)!.id, epoch, options);
      if (node.generation !== generation || node.log.failure) return;
      node.log.commit(position);
      query.position = position;
      waiters.check();
    } catch (error) {
      publish('error', { node: settings.self, error });
    }
  }

  /** Resolves with false if this node left the chain before `position` committed. */
  async #committed(position: number, generation: number, limits: Limits): Promise<boolean> {
    const node = this.#node;
    let isCommitted = false;
    await this.#until(() => {
      isCommitted = node.generation === generation && node.log.committed >= position;
      return isCommitted || node.generation !== generation;
    }, limits);
    return isCommitted;
  }

  /** Forwards a call, or pauses. Resolves with undefined if the call had no effect. */
  async #route<T>(
    to: NodeId | undefined,
    limits: Limits,
    send: (to: NodeId) => Promise<T>,
  ): Promise<{ result: T } | undefined> {
    if (to !== undefined) {
      if (!limits.mayForward) throw new KvError('KV_UNAVAILABLE', `try ${to}`, { leaderHint: to });
      try {
        return { result: await send(to) };
      } catch (error) {
        if ((error as KvError)?.code !== 'KV_UNAVAILABLE') throw error;
      }
    }
    await this.#pause(limits);
    return undefined;
  }

  /** Waits for the next tick, view, lease or commit. */
  async #pause(limits: Limits): Promise<void> {
    if (this.#node.settings.clock.monotonic() >= limits.endsAt) throw this.#timedOut();
    let checks = 0;
    await this.#until(() => checks++ > 0, limits);
  }

  async #until(holds: () => boolean, { endsAt, signal }: Limits): Promise<void> {
    const node = this.#node;
    const isMet = (): boolean => {
      if (holds()) return true;
      node.checkUsable();
      return false;
    };
    if (!(await node.waiters.until(isMet, { deadline: endsAt, signal }))) throw this.#timedOut();
  }

  async #awaitBookmark(bookmark: Bookmark, { endsAt, signal }: Limits): Promise<void> {
    const { log, settings } = this.#node;
    const { clock } = settings;
    const limit = deadline(clock, Math.max(0, endsAt - clock.monotonic()), signal);
    try {
      await log.awaitBookmark(bookmark, limit.signal);
    } catch (error) {
      throw error === limit.signal.reason && !signal?.aborted ? this.#timedOut() : error;
    } finally {
      limit[Symbol.dispose]();
    }
  }

  /**
   * Whether this node should answer session and stale reads from its own, possibly outdated data
   * although it is not an up-to-date member. It does so only if no leased member is reachable.
   */
  #isLastResort(): boolean {
    const node = this.#node;
    const { log, view } = node;
    if (!log.ready || log.committed === 0 || (view && node.hasLostData(view))) return false;
    return this.#leasedPeer() === undefined;
  }

  /** The responsive member nearest to the tail that last reported a lease. */
  #leasedPeer(): NodeId | undefined {
    const { view, heartbeats, settings } = this.#node;
    return view?.members.findLast(
      ({ id }) => heartbeats.latest(id)?.leased && heartbeats.silenceMs(id) <= 2 * settings.tickMs,
    )?.id;
  }

  #limits({ signal }: ReadCall | WriteCall, mayForward: boolean): Limits {
    const { clock, timeoutMs } = this.#node.settings;
    return { endsAt: clock.monotonic() + timeoutMs, signal, mayForward };
  }

  #timedOut(): KvError {
    const { settings, view, role, error: cause } = this.#node;
    const problem = problemsOf(this.#node).find(({ kind }) => kind !== 'lost-writes');
    const remedy = problem
      ? `${problem.message}; ${problem.remedy}`
      : `check that the authority and ${settings.minNodes} of its nodes are reachable`;
    const message =
      `the chain [${view?.members.map(({ id }) => id) ?? ''}] did not answer ${settings.self} (${role}) within ` +
      `${settings.timeoutMs} ms; ${remedy}`;
    return new KvError('KV_UNAVAILABLE', message, { cause });
  }
}
