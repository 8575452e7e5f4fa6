/**
 * A model of a replicated store under any guarantees. All writes go to one log, and each of two
 * nodes applies an entry as late as the guarantees allow, so a test that assumes too much fails.
 */
import {
  type Bookmark,
  type Change,
  type CheckedWrite,
  createKv,
  type Entry,
  type Guarantees,
  type Kv,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import type { KvConformance, KvSubject } from '@ds/kv/conformance';

export interface LogEntry {
  /** Shared by the writes of a batch. */
  readonly position: number;
  readonly key: string;
  readonly value: Uint8Array | undefined;
  /** The positions that this write supersedes, under 'siblings' and 'merge'. */
  readonly replaces: readonly number[];
  readonly isQuorum: boolean;
}

const STORE = 'model';
const toHex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const fromHex = (text: string): Uint8Array => Uint8Array.from(Buffer.from(text, 'hex'));
/** Keys that begin with '2' form the second shard. */
const shardOf = (key: Uint8Array): boolean => key[0] === 0x32;

export class ModelStore {
  readonly guarantees: Guarantees;
  log: LogEntry[] = [];
  position = 0;
  /** The entries that each node has applied. */
  readonly applied: readonly Set<LogEntry>[] = [new Set(), new Set()];
  /** Whether node 0 is cut off from the majority. */
  isPartitioned = false;
  #waiting: (() => void)[] = [];

  constructor(guarantees: Guarantees) {
    this.guarantees = guarantees;
  }

  subject(): KvSubject {
    return {
      kv: this.connect(0),
      others: [this.connect(1)],
      settle: async () => this.settle(),
      partition: async () => {
        this.isPartitioned = true;
        return async () => void (this.isPartitioned = false);
      },
      reopen: async () => {
        this.restart();
        return this.connect(0);
      },
      close: async () => {},
    };
  }

  connect(node: number): Kv {
    return createKv({
      guarantees: this.guarantees,
      get: async (key, call) => this.get(node, key, call),
      range: async (page, call) => this.range(node, page, call),
      write: async (writes, call) => this.write(node, writes, call),
      watch: (prefix, signal) => this.watch(node, prefix, signal),
      close: async () => {},
    });
  }

  /** Every acknowledged write is durable, so a restart changes nothing. */
  restart(): void {}

  settle(): void {
    for (const node of [0, 1]) this.catchUp(node, () => true);
  }

  catchUp(node: number, isDue: (entry: LogEntry) => boolean): void {
    const missing = this.log.filter((entry) => isDue(entry) && !this.applied[node]!.has(entry));
    if (missing.length > 0) this.requireMajority(node);
    for (const entry of missing) this.applied[node]!.add(entry);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  requireMajority(node: number): void {
    if (node === 0 && this.isPartitioned) throw new KvError('KV_UNAVAILABLE', 'no majority');
  }

  positionOf(bookmark: Bookmark | undefined): number {
    return bookmark?.positions(STORE).get('log')?.position ?? 0;
  }

  prepareRead(node: number, { consistency, bookmark, fence }: ReadCall): void {
    const seen = this.positionOf(bookmark);
    if (consistency === 'linearizable' || fence.length > 0) this.catchUp(node, () => true);
    if (consistency === 'quorum') this.catchUp(node, ({ isQuorum }) => isQuorum);
    if (consistency === 'session') this.catchUp(node, ({ position }) => position <= seen);
    this.checkFence(node, fence);
    const position = Math.max(0, ...[...this.applied[node]!].map((entry) => entry.position));
    bookmark?.advance(STORE, 'log', { epoch: 1, position });
  }

  checkFence(node: number, fence: ReadCall['fence']): void {
    if (fence.some(({ key, version }) => this.entry(node, toHex(key))?.version !== version))
      throw new KvError('KV_FENCED', 'the fence has another version');
  }

  checkScope(keys: readonly { key: Uint8Array }[]): void {
    if (this.guarantees.atomic === 'shard' && new Set(keys.map(({ key }) => shardOf(key))).size > 1)
      throw new KvError('KV_UNSUPPORTED', 'the keys span shards');
  }

  /** The writes of `key` that a node has applied, oldest first. */
  writesOf(node: number, key: string): LogEntry[] {
    return this.log.filter((entry) => entry.key === key && this.applied[node]!.has(entry));
  }

  entry(node: number, key: string): Entry | undefined {
    const { conflicts } = this.guarantees;
    const all = this.writesOf(node, key);
    const writes = conflicts === 'none' || conflicts === 'last-wins' ? all.slice(-1) : all;
    const replaced = new Set(writes.flatMap(({ replaces }) => replaces));
    const values = writes.flatMap(({ position, value }) =>
      value === undefined || replaced.has(position) ? [] : [value.slice()],
    );
    if (values.length === 0) return undefined;
    const version = `v${writes.map(({ position }) => position).join('.')}`;
    const entry = { key: fromHex(key), value: values.at(-1)!, version };
    if (conflicts === 'merge') return { ...entry, value: this.merge(values) };
    return values.length > 1 ? { ...entry, siblings: values } : entry;
  }

  /** The union of sets of bytes. */
  merge(values: readonly Uint8Array[]): Uint8Array {
    return Uint8Array.from(new Set(values.flatMap((value) => [...value]))).sort();
  }

  /** All entries of a node, in byte order. */
  entries(node: number): Entry[] {
    const keys = [...new Set(this.log.map(({ key }) => key))].sort();
    return keys.flatMap((key) => this.entry(node, key) ?? []);
  }

  get(node: number, key: Uint8Array, call: ReadCall): Entry | undefined {
    this.checkScope([{ key }, ...call.fence]);
    this.prepareRead(node, call);
    return this.entry(node, toHex(key));
  }

  range(node: number, { gte, lt, limit, reverse }: PageRequest, call: ReadCall): Page {
    this.prepareRead(node, call);
    const entries = this.entries(node).filter(
      ({ key }) => toHex(key) >= toHex(gte) && (lt === undefined || toHex(key) < toHex(lt)),
    );
    if (reverse) entries.reverse();
    return { entries: entries.slice(0, limit), more: entries.length > limit };
  }

  checkConditions(node: number, writes: readonly CheckedWrite[]): void {
    for (const [index, { key, if: condition }] of writes.entries()) {
      const version = this.entry(node, toHex(key))?.version;
      const holds =
        typeof condition === 'object'
          ? condition.version === version
          : condition !== (version === undefined ? 'exists' : 'absent');
      if (!holds) throw new KvError('KV_CONFLICT', 'a condition failed', { key, version, index });
    }
  }

  replacedBy(node: number, write: CheckedWrite): number[] {
    const version = write.type === 'check' ? undefined : write.replaces;
    if (version === undefined) {
      const seen = write.type === 'delete' ? this.writesOf(node, toHex(write.key)) : [];
      return seen.map(({ position }) => position);
    }
    if (!/^v[\d.]+$/.test(version)) throw new RangeError(`malformed version ${version}`);
    return version.slice(1).split('.').map(Number);
  }

  async write(node: number, writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    this.checkScope([...writes, ...call.fence]);
    this.positionOf(call.bookmark);
    const isQuorum = call.ack !== 'one';
    const isOrdered = this.guarantees.conflicts === 'none';
    if (isOrdered || isQuorum) {
      this.requireMajority(node);
      this.catchUp(node, (entry) => isOrdered || entry.isQuorum);
    }
    this.checkFence(node, call.fence);
    this.checkConditions(node, writes);
    const position = ++this.position;
    for (const write of writes.filter(({ type }) => type !== 'check')) {
      const value = write.type === 'put' ? write.value : undefined;
      const replaces = this.replacedBy(node, write);
      this.log.push({ position, key: toHex(write.key), value, replaces, isQuorum });
    }
    // Ordered writes go to the leader, node 1. Node 0 has not applied even its own.
    const target = isOrdered ? 1 : node;
    for (const entry of this.log) if (entry.position === position) this.applied[target]!.add(entry);
    for (const wake of this.#waiting.splice(0)) wake();
    call.bookmark?.advance(STORE, 'log', { epoch: 1, position });
    await undefined;
    if (call.signal?.aborted) throw this.abortError(call.signal.reason);
    return `v${position}`;
  }

  abortError(cause: unknown): unknown {
    return new KvError('KV_UNCERTAIN', 'aborted after the write was sent', { cause });
  }

  /** Lists again after every change, which is the least that rule 12 allows. */
  async *watch(node: number, prefix: Uint8Array, signal: AbortSignal): AsyncGenerator<Change> {
    while (!signal.aborted) {
      const changed = new Promise<void>((resolve) => {
        this.#waiting.push(resolve);
        signal.addEventListener('abort', () => resolve(), { once: true });
      });
      for (const entry of this.entries(node))
        if (toHex(entry.key).startsWith(toHex(prefix))) yield { type: 'put', ...entry };
      yield { type: 'current' };
      await changed;
      yield { type: 'reset' };
    }
  }
}

const RAFT: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 256,
  maxBatchBytes: 4096,
  maxBatchWrites: 16,
};
const MULTI_LEADER = {
  ...RAFT,
  reads: ['session', 'stale'],
  acks: ['one'],
  atomic: 'key',
  conditions: false,
} as const;
const LEADERLESS = {
  ...MULTI_LEADER,
  reads: ['quorum', 'stale'],
  acks: ['quorum', 'all', 'one'],
  watch: false,
} as const;

export const TOPOLOGIES: Readonly<Record<string, Guarantees>> = {
  raft: RAFT,
  'single node': { ...RAFT, acks: ['all', 'quorum', 'one'] },
  'synchronous single leader': { ...RAFT, acks: ['quorum', 'all'] },
  'asynchronous single leader': { ...RAFT, reads: ['session', 'stale'], acks: ['one'] },
  chain: { ...RAFT, acks: ['all'] },
  etcd: { ...RAFT, reads: ['linearizable'] },
  postgres: { ...RAFT, reads: ['linearizable'], acks: ['one'] },
  'sharded by range': { ...RAFT, atomic: 'shard' },
  'sharded by key': { ...RAFT, atomic: 'key' },
  'stale reads only': { ...RAFT, reads: ['stale'], watch: false },
  'multi-leader, last-wins': { ...MULTI_LEADER, conflicts: 'last-wins' },
  'multi-leader, merge': { ...MULTI_LEADER, conflicts: 'merge' },
  'multi-leader, siblings': { ...MULTI_LEADER, conflicts: 'siblings' },
  'leaderless, last-wins': { ...LEADERLESS, conflicts: 'last-wins' },
  'leaderless, merge': { ...LEADERLESS, conflicts: 'merge' },
  'leaderless, siblings': { ...LEADERLESS, conflicts: 'siblings', maxBatchWrites: 1 },
};

export function modelConformance(
  guarantees: Guarantees,
  Store: typeof ModelStore = ModelStore,
): KvConformance {
  return {
    guarantees,
    open: async () => new Store(guarantees).subject(),
    merge: { a: 'a', b: 'b', merged: 'ab' },
    shards: ['1/', '2/'],
  };
}
