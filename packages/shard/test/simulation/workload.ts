/** Clients that read, write and watch through the routers, and record what they see. */
import { Bookmark, type Entry, type Kv, KvError, type Version, type Write } from '@ds/kv';
import { checkKv, drawOne, History, type KvInput, type KvOutput, recordKv } from '@ds/sim';
import type { Cluster } from './cluster.ts';
import { text } from './store.ts';

/** The first byte of a key is its partition key. A key that starts with 0 is stored escaped. */
export const PARTITIONS: readonly string[] = [...'\0bdfhjln'];
export const KEYS: readonly string[] = PARTITIONS.flatMap((first) => [`${first}0`, `${first}1`]);
export const COLORS: readonly string[] = [...'rgby'];
const EXPECTED = ['KV_CONFLICT', 'KV_FENCED', 'KV_UNCERTAIN', 'KV_UNAVAILABLE'];

const show = ({ key, value, version }: Entry): string => `${text(key)}=${text(value)}@${version}`;

export class Clients {
  readonly counts = { reads: 0, ranges: 0, writes: 0, conflicts: 0, uncertain: 0, unavailable: 0 };
  readonly #cluster: Cluster;
  readonly #random: () => number;
  readonly #history = new History<KvInput, KvOutput>();
  readonly #versions = new Map<string, Version>();
  readonly #watched = new Map<Kv, { prefix: string; seen: Map<string, string> }>();
  readonly #bookmark = new Bookmark();
  #values = 0;

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
    this.#random = cluster.world.fork('clients');
  }

  /** Writes most of the keys, so that the first move has data to copy. */
  async load(id: string): Promise<void> {
    const kv = this.#client(id);
    const keys = KEYS.filter(() => this.#random() < 0.8);
    await this.#cluster.run(
      Promise.all(
        keys.map(async (key) => this.#versions.set(key, await kv.put(key, this.#value()))),
      ),
    );
  }

  /** Starts one call. */
  step(id: string): void {
    const { counts } = this;
    const cluster = this.#cluster;
    const random = this.#random;
    const kv = this.#client(id);
    const key = drawOne(random, KEYS);
    const sibling = `${key[0]}${key[1] === '0' ? 1 : 0}`;
    const value = this.#value();
    const version = this.#versions.get(key);
    const condition = version ? { version } : ('absent' as const);
    const fence = version ? [{ key, version }] : [];
    const bookmark = random() < 0.5 ? this.#bookmark : undefined;
    const session = { consistency: 'session', bookmark: this.#bookmark } as const;
    const bounds = {
      ...(random() < 0.7 && { gte: key }),
      ...(random() < 0.3 && { lte: drawOne(random, KEYS) }),
      limit: drawOne(random, [2, 5, 100]),
      reverse: random() < 0.3,
    };
    const wrote = (written: string) => (next: Version) => {
      counts.writes += 1;
      this.#versions.set(written, next);
      // A read on another router right after the acknowledgement is the likeliest to be stale.
      const other = drawOne(random, cluster.routers);
      cluster.world.after(0, () => {
        if (random() < 0.5 && cluster.isRunning(other))
          this.#track(this.#client(other).get(written));
      });
    };
    const read = (entry: Entry | undefined): void => {
      counts.reads += 1;
      if (entry) this.#versions.set(key, entry.version);
      else this.#versions.delete(key);
    };
    /** Without `partitionKey`, two keys may be in different shards. */
    const together = (call: Promise<unknown>) =>
      call.catch((error) => {
        if (cluster.isPartitioned || error.code !== 'KV_UNSUPPORTED') throw error;
      });
    const pair: Write[] = [
      { type: 'put', key: sibling, value },
      drawOne<Write>(random, [
        { type: 'put', key, value },
        { type: 'delete', key },
        { type: 'check', key, if: condition },
      ]),
    ];
    const calls: (() => Promise<unknown>)[] = [
      () => kv.put(key, value, { bookmark }).then(wrote(key)),
      () => kv.put(key, value, { bookmark }).then(wrote(key)),
      () => kv.put(key, value, { bookmark, if: condition }).then(wrote(key)),
      () => together(kv.put(sibling, value, { fence }).then(wrote(sibling))),
      () => together(kv.batch(pair, { bookmark }).then(wrote(sibling))),
      () => kv.delete(key, { bookmark, ...(random() < 0.3 && { if: condition }) }),
      () => kv.get(key, { bookmark }).then(read),
      () => kv.get(key, { fence }).then(read),
      () => kv.get(key, session).then(read),
      () => kv.get(key, { consistency: 'stale' }),
      () => kv.range(bounds, random() < 0.3 ? session : {}).then(() => (counts.ranges += 1)),
    ];
    this.#track(drawOne(random, calls)());
  }

  /** Mirrors a prefix through the router `id`, until that crashes. */
  watch(id: string): void {
    const kv = this.#cluster.router(id);
    if (this.#watched.has(kv)) return;
    const prefix = this.#random() < 0.7 ? '' : drawOne(this.#random, PARTITIONS);
    const seen = new Map<string, string>();
    this.#watched.set(kv, { prefix, seen });
    const mirror = async (): Promise<void> => {
      for await (const change of kv.watch(prefix)) {
        if (change.type === 'reset') seen.clear();
        if (change.type === 'put') seen.set(text(change.key), show(change));
        if (change.type === 'delete') seen.delete(text(change.key));
      }
      throw new Error('a watch ended while its store was open');
    };
    this.#track(mirror().finally(() => this.#watched.delete(kv)));
  }

  /** Checks the history and the watchers on a healed cluster, and returns the final entries. */
  async finish(): Promise<Entry[]> {
    const cluster = this.#cluster;
    const { world, routers } = cluster;
    const pages = await cluster.run(Promise.all(routers.map((id) => this.#all(id))));
    const { guarantees } = cluster.router(routers[0]!);
    const { verdict, violations } = checkKv(this.#history.operations, guarantees);
    if (verdict !== 'kept') throw world.violated(verdict, violations[0]?.message ?? verdict);
    const entries = pages[0]!;
    for (const id of routers) {
      const watcher = this.#watched.get(cluster.router(id));
      if (!watcher) continue;
      const stored = `${entries.map(show).filter((entry) => entry.startsWith(watcher.prefix))}`;
      const seen = (): string => `${[...watcher.seen.values()].sort()}`;
      await cluster.until(
        () => seen() === stored,
        () => `the watcher on ${id} has ${seen()} instead of ${stored}`,
      );
    }
    return entries;
  }

  async #all(id: string): Promise<Entry[]> {
    const entries: Entry[] = [];
    for (let more = true; more;) {
      const page = await this.#client(id).range({ gt: entries.at(-1)?.key });
      entries.push(...page.entries);
      more = page.more;
    }
    return entries;
  }

  /** A unique value, whose first byte is indexed. */
  #value(): string {
    return `${drawOne(this.#random, COLORS)}${++this.#values}`;
  }

  #client(id: string): Kv {
    return recordKv<Kv>(this.#cluster.router(id), this.#history);
  }

  #track(call: Promise<unknown>): void {
    call.catch((error) => {
      if (!(error instanceof KvError && EXPECTED.includes(error.code))) this.#cluster.fail(error);
      if (error.code === 'KV_CONFLICT') this.counts.conflicts += 1;
      if (error.code === 'KV_UNCERTAIN') this.counts.uncertain += 1;
      if (error.code === 'KV_UNAVAILABLE') this.counts.unavailable += 1;
    });
  }
}
