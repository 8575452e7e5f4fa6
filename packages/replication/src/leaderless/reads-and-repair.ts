/**
 * Coordinates `get` and `range`: joins the states of enough replicas, and repairs stale ones.
 *
 * Invariant: a replica that is known to be empty, outdated or foreign answers no read at any level,
 * so "absent" always comes from replicas that hold the key's partition completely.
 */
import { byteString, successor } from '@ds/internal';
import type { Entry, PageRequest } from '@ds/kv';
import { compareBytes } from '@ds/storage/internal';
import {
  decodeState,
  EMPTY,
  encodeState,
  type KeyState,
  latestStamp,
} from '../conflicts/key-state.ts';
import { publish } from '../diagnostics.ts';
import type { Call } from './call.ts';
import { type Homes, partitionOf } from './membership.ts';
import type { Page } from './messages.ts';
import type { LocalNode } from './node.ts';
import type { OnReply, Peers, Reply } from './peers.ts';
import { DATA, SCAN_ENTRIES } from './replica.ts';

const MAX_PAGE_BYTES = 2 ** 20;

/** `'least'` is a quorum read that asks further replicas only if one fails or is slow. */
type Level = 'stale' | 'quorum' | 'least';

/** What a read asks, and of whom. */
interface Query<T> {
  partitions(): readonly Homes[];
  targets(): readonly string[];
  ask(id: string, onReply: OnReply<T>): void;
  local(): T;
  /** Also gets the replies that were not needed. */
  after?: ((replies: Map<string, T>) => Promise<unknown> | undefined) | undefined;
}

export class Reads {
  repairs = 0;
  readonly #node: LocalNode;
  readonly #peers: Peers;

  constructor(node: LocalNode, peers: Peers) {
    this.#node = node;
    this.#peers = peers;
  }

  get(key: Uint8Array, stale: boolean, call: Call): Promise<KeyState> {
    return this.#get(key, stale ? 'stale' : 'quorum', call);
  }

  /**
   * Reads a key from a quorum, for a write that this node is about to coordinate. The result omits
   * the local state, which the write merges in anyway. There is no read repair, because the write
   * will send the merged state to all replicas.
   */
  getBeforeWrite(key: Uint8Array, call: Call): Promise<KeyState> {
    return this.#get(key, 'least', call);
  }

  async #get(key: Uint8Array, level: Level, call: Call): Promise<KeyState> {
    const node = this.#node;
    const peers = this.#peers;
    const partition = partitionOf(key);
    const homes = (): Homes => node.placement.homes(partition);
    const local = (): Uint8Array | null => node.replica.get(DATA, key) ?? null;
    if (
      level === 'stale' &&
      this.#servesStale() &&
      homes().lists[0]!.includes(node.settings.self)
    ) {
      return this.#join([local()]);
    }
    const replies = await this.#gather(call, level, {
      partitions: () => [homes()],
      targets: () => (level === 'least' ? peers.byPromptness(homes().all) : homes().all),
      ask: (id, onReply) => peers.queueRead(id, key, onReply),
      local: level === 'least' ? () => null : local,
      after: level === 'least' ? undefined : (all) => this.#repair(key, all),
    });
    return this.#join(replies.values());
  }

  /**
   * The join of the states on all other home replicas, whether or not they are ready. Undefined if
   * one of them does not answer within a heartbeat interval.
   */
  async getFromAll(key: Uint8Array, call: Call): Promise<KeyState | undefined> {
    const node = this.#node;
    const peers = this.#peers;
    const { self, clock, tickMs } = node.settings;
    const others = node.homesOf(key).all.filter((id) => id !== self);
    // A peer without a recorded failure may be in its first handshake.
    if (others.some((id) => !peers.isReachable(id) && peers.problem(id))) return undefined;
    const { incarnation, placement } = node;
    const giveUpAt = clock.monotonic() + Math.min(tickMs, call.remainingMs / 2);
    let replies: Reply<Uint8Array | null>[] | 'failed' | undefined;
    const leave = node.enter();
    try {
      void Promise.all(others.map((id) => peers.read(id, key)))
        .catch(() => 'failed' as const)
        .then((outcome) => {
          replies = outcome;
          call.wake();
        });
      await call.until(() => replies !== undefined || clock.monotonic() >= giveUpAt);
    } finally {
      leave();
    }
    if (incarnation !== node.incarnation || placement !== node.placement) return undefined;
    return Array.isArray(replies) ? this.#join(replies.map(({ result }) => result)) : undefined;
  }

  async range(
    page: PageRequest,
    stale: boolean,
    call: Call,
  ): Promise<{ entries: Entry[]; more: boolean }> {
    const node = this.#node;
    const { reverse } = page;
    const order = (a: Uint8Array, b: Uint8Array): number => compareBytes(a, b) * (reverse ? -1 : 1);
    const entries: Entry[] = [];
    let { gte, lt } = page;
    let bytes = 0;
    for (let least = 1; ; least = Math.min(least * 8, SCAN_ENTRIES)) {
      // One extra entry decides `more`. Requests grow while tombstones fill them.
      const limit = Math.min(Math.max(page.limit - entries.length + 1, least), SCAN_ENTRIES);
      const request = { gte, lt, limit, reverse };
      const pages = await this.#gather<Page>(call, stale ? 'stale' : 'quorum', {
        partitions: () => node.placement.partitions(),
        targets: () => node.placement.nodes,
        ask: (id, onReply) =>
          void this.#peers
            .call(id, 'range', [request.gte, request.lt ?? null, limit, reverse])
            .then(onReply, () => onReply(undefined)),
        local: () => node.replica.scan(DATA, request),
      });
      // Beyond the end of the shortest incomplete page, a replica has not reported yet.
      const ends = [...pages.values()].flatMap(([pairs, more]) => (more ? pairs.slice(-1) : []));
      const end = ends.map(([key]) => key).sort(order)[0];
      const found = new Map<string, { key: Uint8Array; states: Uint8Array[] }>();
      for (const [id, [pairs]] of pages) {
        for (const [key, state] of pairs) {
          if (end !== undefined && order(key, end) > 0) break;
          if (!node.homesOf(key).all.includes(id)) continue;
          const text = byteString(key);
          if (!found.has(text)) found.set(text, { key, states: [] });
          found.get(text)!.states.push(state);
        }
      }
      for (const { key, states } of [...found.values()].sort((a, b) => order(a.key, b.key))) {
        const entry = node.resolution.entry(new Uint8Array(key), this.#join(states));
        if (entry === undefined) continue;
        bytes += key.length + (entry.siblings ?? []).reduce((sum, v) => sum + v.length, 0);
        bytes += entry.value.length;
        const full = entries.length === page.limit || bytes > MAX_PAGE_BYTES;
        if (full && entries.length > 0) return { entries, more: true };
        entries.push(entry);
      }
      if (end === undefined) return { entries, more: false };
      if (reverse) lt = end;
      else gte = successor(end);
    }
  }

  /** A restarted replica serves stale reads before its peers have vouched for its disk. */
  #servesStale(): boolean {
    return this.#node.usable && !this.#node.replica.metadata.rebuilding;
  }

  #join(states: Iterable<Uint8Array | null>): KeyState {
    let joined = EMPTY;
    let previous: Uint8Array | undefined;
    for (const bytes of states) {
      if (bytes === null || (previous && compareBytes(previous, bytes) === 0)) continue;
      joined = this.#node.resolution.join(joined, decodeState(bytes));
      previous = bytes;
    }
    // Advance the clock, so that this node's next write gets a later timestamp than the value just
    // read, even if that value is not on a quorum yet.
    this.#node.time.observe(latestStamp(joined));
    return joined;
  }

  /** Asks the targets until all partitions have enough replies. */
  async #gather<T>(call: Call, level: Level, query: Query<T>): Promise<Map<string, T>> {
    const node = this.#node;
    const { self } = node.settings;
    const replies = new Map<string, T>();
    const asked = new Map<string, 'pending' | 'failed'>();
    const has = (id: string): boolean => replies.has(id);
    const isExpected = (id: string): boolean => has(id) || asked.get(id) === 'pending';
    const suffice = (counts: typeof has): boolean =>
      query
        .partitions()
        .every((homes) =>
          level === 'stale'
            ? homes.lists[0]!.some(counts)
            : node.safety.hasQuorum(homes, 'readQuorum', counts),
        );
    const leave = node.enter();
    let { incarnation, placement } = node;
    let asksAll = level !== 'least';
    /** The requests in flight, and the wait itself. */
    let outstanding = 1;
    const release = (): void => {
      if (--outstanding > 0) return;
      if (query.after && incarnation === node.incarnation && node.ready) {
        const repaired = Promise.resolve(replies).then(query.after);
        void repaired.catch((error) => node.report(error)).then(leave);
      } else leave();
    };
    const ask = (id: string): void => {
      const askedIn = placement;
      asked.set(id, 'pending');
      outstanding += 1;
      query.ask(id, (reply) => {
        if (askedIn === node.placement) {
          if (reply?.ready) replies.set(id, reply.result);
          else asked.set(id, 'failed');
        }
        call.wake();
        release();
      });
    };
    try {
      await call.until((retry) => {
        // If the view has changed or the local replica was found outdated, start over. A replica of
        // the new view may have sent its reply before it received the key's data.
        if (incarnation !== node.incarnation || placement !== node.placement) {
          ({ incarnation, placement } = node);
          replies.clear();
          asked.clear();
        }
        if (!node.usable) return false;
        if (replies.size > 0 && suffice(has)) return true;
        asksAll ||= retry;
        for (const id of query.targets()) {
          if (has(id) || (asked.has(id) && !(retry && asked.get(id) === 'failed'))) continue;
          if (id === self) {
            if (level === 'stale' ? this.#servesStale() : node.ready)
              replies.set(id, query.local());
          } else if (!asksAll && suffice(isExpected)) break;
          else if (this.#peers.isReady(id)) ask(id);
        }
        return suffice(has);
      });
      return query.after || outstanding > 1 ? new Map(replies) : replies;
    } finally {
      release();
    }
  }

  #repair(key: Uint8Array, replies: Map<string, Uint8Array | null>): Promise<unknown> | undefined {
    const same = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
      a === null || b === null ? a === b : compareBytes(a, b) === 0;
    const states = [...replies.values()];
    if (states.every((state) => same(state, states[0]!))) return undefined;
    if (this.#node.replica.isSaturated) return undefined;
    const { self } = this.#node.settings;
    const joined = encodeState(this.#join(states));
    const stale = [...replies.keys()].filter((id) => !same(replies.get(id)!, joined));
    this.repairs += stale.length;
    publish('read-repair', { node: self, key, replicas: stale });
    // Anti-entropy makes up for a repair that fails.
    return Promise.allSettled(
      stale.map((id) =>
        id === self ? this.#node.apply(key, joined) : this.#peers.apply(id, [key, joined]),
      ),
    );
  }
}
