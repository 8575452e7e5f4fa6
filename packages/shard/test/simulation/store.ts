/**
 * The server side of a shard or of the map: a linearizable store that applies calls synchronously.
 * It keeps its history, and serves `'session'` and `'stale'` reads as a lagging replica would.
 */
import {
  type CheckedWrite,
  type Entry,
  type Fence,
  type Guarantees,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  WatchHub,
} from '@ds/kv';

export const GUARANTEES: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 1024,
  maxBatchBytes: 2 ** 20,
  maxBatchWrites: 1000,
};
const MAX_LAG_WRITES = 12;

/** One character per byte, so that string order is byte order. */
export const text = (bytes: Uint8Array): string => String.fromCharCode(...bytes);
const copy = ({ key, value, version }: Entry): Entry => ({
  key: key.slice(),
  value: value.slice(),
  version,
});

export class Store {
  readonly id: string;
  readonly hub: WatchHub = new WatchHub({ list: (page) => this.range(page, this.position) });
  /** The number of writes applied. Every store counts from 0, so their versions collide. */
  position = 0;
  /** Called after each write. */
  onWrite: (writes: readonly CheckedWrite[]) => void = () => {};
  readonly #random: () => number;
  readonly #history = new Map<string, { position: number; entry: Entry | undefined }[]>();
  readonly #keys: string[] = [];

  constructor(id: string, random: () => number) {
    this.id = id;
    this.#random = random;
  }

  /** Chooses the position that a read sees, at least `seen` for a session, and checks its fence. */
  beginRead({ consistency, fence }: ReadCall, seen: number): number {
    const isCurrent = consistency === 'linearizable' || this.#random() < 0.3;
    const lag = isCurrent ? 0 : Math.floor(this.#random() * MAX_LAG_WRITES);
    const position = Math.max(this.position - lag, consistency === 'session' ? seen : 0);
    this.#checkFence(fence, position);
    return position;
  }

  get(key: Uint8Array, position: number = this.position): Entry | undefined {
    const entry = this.#find(text(key), position);
    return entry && copy(entry);
  }

  range({ gte, lt, limit, reverse }: PageRequest, position: number): Page {
    const [from, to] = [text(gte), lt && text(lt)];
    const all = this.#keys
      .filter((key) => key >= from && (to === undefined || key < to))
      .flatMap((key) => this.#find(key, position) ?? []);
    if (reverse) all.reverse();
    // A page may end early, as it does when its values are large.
    const length = this.#random() < 0.1 ? Math.min(limit, Math.ceil(all.length / 2)) : limit;
    return { entries: all.slice(0, length).map(copy), more: all.length > length };
  }

  /** The current entries, which the caller must not modify. */
  entries(): Entry[] {
    return this.#keys.flatMap((key) => this.#find(key, this.position) ?? []);
  }

  write(writes: readonly CheckedWrite[], fence: readonly Fence[]): Version {
    this.#checkFence(fence, this.position);
    for (const [index, { key, if: condition }] of writes.entries()) {
      if (condition === undefined) continue;
      const version = this.#find(text(key), this.position)?.version;
      const holds =
        typeof condition === 'object'
          ? version === condition.version
          : (version === undefined) === (condition === 'absent');
      if (!holds) throw new KvError('KV_CONFLICT', 'condition failed', { key, version, index });
    }
    const position = ++this.position;
    const version = `${position}`;
    for (const write of writes) {
      if (write.type === 'check') continue;
      const { key } = write;
      const entry = write.type === 'put' ? { key, value: write.value, version } : undefined;
      const id = text(key);
      if (!this.#history.has(id)) {
        this.#history.set(id, []);
        const next = this.#keys.findIndex((other) => other > id);
        this.#keys.splice(next < 0 ? this.#keys.length : next, 0, id);
      }
      this.#history.get(id)!.push({ position, entry });
      this.hub.publish(entry ? { type: 'put', ...entry } : { type: 'delete', key });
    }
    this.onWrite(writes);
    return version;
  }

  #checkFence(fence: readonly Fence[], position: number): void {
    for (const { key, version: expected } of fence) {
      const version = this.#find(text(key), position)?.version;
      if (version !== expected) throw new KvError('KV_FENCED', 'fence failed', { key, version });
    }
  }

  #find(key: string, position: number): Entry | undefined {
    const versions = this.#history.get(key) ?? [];
    let at = versions.length - 1;
    while (at >= 0 && versions[at]!.position > position) at -= 1;
    return versions[at]?.entry;
  }
}
