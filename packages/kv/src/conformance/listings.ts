/** Rules 11 and 12: `range` and `watch`. */
import type { Bounds, Change } from '../index.ts';
import { assert, assertEqual, codeOf, show, toBytes } from './assertions.ts';
import type { Rule } from './fixture.ts';

/** In byte order, which differs from UTF-16 order, signed order and the collation of a locale. */
const SUFFIXES = [
  ...['', '\0', '%', 'B', '_', 'a', 'a\0', 'ab', '\uffff', '\u{10000}'].map(toBytes),
  Uint8Array.of(0xff),
  Uint8Array.of(0xff, 0xff),
];

/** Rebuilds the watched entries from a stream of changes. */
class Mirror {
  readonly entries = new Map<string, string>();
  /** Every value that was put, in order of arrival. */
  readonly puts: { key: string; value: string }[] = [];
  readonly changes: AsyncIterator<Change>;
  readonly #prefix: string;
  #isCurrent = false;

  constructor(changes: AsyncIterable<Change>, prefix: string) {
    this.changes = changes[Symbol.asyncIterator]();
    this.#prefix = show(prefix);
  }

  /** Consumes changes until the listing is complete and `isDone` holds. */
  async until(isDone: () => boolean = () => true): Promise<void> {
    while (!this.#isCurrent || !isDone()) {
      const next = await this.changes.next();
      assert(next.done !== true, 'the watch ended early');
      this.#apply(next.value);
    }
  }

  #apply(change: Change): void {
    if (change.type === 'current') {
      assert(!this.#isCurrent, "the watch yielded 'current' twice without a 'reset'");
      this.#isCurrent = true;
    } else if (change.type === 'reset') {
      this.entries.clear();
      this.#isCurrent = false;
    } else {
      const key = show(change.key);
      assert(key.startsWith(this.#prefix), `the watch of ${this.#prefix} yielded ${key}`);
      if (change.type === 'delete') this.entries.delete(key);
      else {
        this.entries.set(key, show(change.value));
        this.puts.push({ key, value: show(change.value) });
      }
    }
  }
}

export const LISTING_RULES: readonly Rule[] = [
  {
    title: 'rule 11: range returns bounded pages in byte order',
    async run(t) {
      const { kv, prefix } = t;
      const keys = SUFFIXES.map((suffix) => Uint8Array.of(...toBytes(prefix), ...suffix));
      // The keys next to the prefix on both sides: '.' and '0' surround its final '/'.
      const [before, after] = [`${prefix.slice(0, -1)}.`, `${prefix.slice(0, -1)}0`];
      await Promise.all([after, ...[...keys].reverse(), before].map((key) => kv.put(key, t.a)));
      await t.makeVisible();
      const assertPage = async (
        bounds: Bounds,
        expected: Uint8Array[],
        more = false,
      ): Promise<void> => {
        const page = await t.other.range(bounds);
        const subject = `range with ${Object.keys(bounds).join(', ')}`;
        assertEqual(
          page.entries.map(({ key }) => show(key)),
          expected.map(show),
          subject,
        );
        for (const { value } of page.entries) assertEqual(show(value), show(t.a), subject);
        // A full page may report `more` without looking further.
        if (more || expected.length !== bounds.limit)
          assertEqual(page.more, more, `more of ${subject}`);
      };
      const at = (index: number): Uint8Array => keys[index]!;
      await assertPage({ prefix }, keys);
      await assertPage({ prefix, reverse: true }, [...keys].reverse());
      await assertPage({ prefix, limit: 5 }, keys.slice(0, 5), true);
      await assertPage({ prefix, limit: 2, reverse: true }, keys.slice(-2).reverse(), true);
      await assertPage({ prefix, limit: keys.length }, keys);
      await assertPage({ gte: at(1), lt: at(6) }, keys.slice(1, 6));
      await assertPage({ gt: at(5), lte: at(8) }, keys.slice(6, 9));
      await assertPage({ gt: at(0), lte: at(5), reverse: true }, keys.slice(1, 6).reverse());
      await assertPage({ prefix: at(2) }, [at(2)]);
      await assertPage({ prefix: at(10) }, keys.slice(10));
      await assertPage({ prefix: t.key('none') }, []);
      // Tombstones must not count towards the limit.
      await Promise.all(keys.slice(0, 4).map((key) => kv.delete(key)));
      await t.makeVisible();
      await assertPage({ prefix, limit: 3 }, keys.slice(4, 7), true);
    },
  },
  {
    title: 'rule 11: a range spans shards',
    when: ({ atomic }) => atomic === 'shard',
    async run(t) {
      const keys = [t.key('k'), t.distantKey];
      for (const key of keys) await t.kv.put(key, t.a);
      await t.makeVisible();
      const { entries } = await t.kv.range({ limit: 10_000 });
      const listed = entries.map(({ key }) => show(key));
      for (const key of keys) assert(listed.includes(show(key)), `the range omits ${key}`);
    },
  },
  {
    title: 'rule 12: watch yields the current entries, then current, then changes',
    when: ({ watch }) => watch,
    async run(t) {
      const { a, b } = t;
      const prefix = t.key('w/');
      const [x, y, z] = [`${prefix}x`, `${prefix}y`, `${prefix}z`];
      for (const key of [x, y, z, t.key('v')]) await t.kv.put(key, a);
      await t.remove(z);
      await t.settle();
      const mirror = new Mirror(t.other.watch(prefix), prefix);
      const state = (): string =>
        JSON.stringify([x, y, z].map((key) => mirror.entries.get(show(key))));
      await mirror.until();
      assertEqual(JSON.parse(state()), [show(a), show(a), null], 'the listing');
      await t.kv.put(t.key('w0'), a);
      await t.overwrite(x, b);
      await t.remove(y);
      await t.overwrite(z, a);
      await t.settle();
      await mirror.until(() => state() === JSON.stringify([show(b), null, show(a)]));
      await mirror.changes.return?.();
    },
  },
  {
    title: 'rule 12: a slow watcher sees the changes of a key in order, and the last one',
    when: ({ watch, conflicts }) => watch && conflicts !== 'merge',
    async run(t) {
      const key = t.key('k');
      const mirror = new Mirror(t.kv.watch(t.prefix), t.prefix);
      await mirror.until();
      for (let count = 0; count <= 7; count += 1) await t.overwrite(key, `${count}`);
      await t.settle();
      await mirror.until(() => mirror.entries.get(show(key)) === '7');
      const values = mirror.puts.map(({ value }) => value);
      assertEqual(values, [...values].sort(), 'the order of changes');
      await mirror.changes.return?.();
    },
  },
  {
    title: 'rule 12: abort and close end a waiting watcher',
    when: ({ watch }) => watch,
    async run({ kv, prefix }) {
      const controller = new AbortController();
      const aborted = new Mirror(kv.watch(prefix, { signal: controller.signal }), prefix);
      const closed = new Mirror(kv.watch(prefix), prefix);
      await aborted.until();
      await closed.until();
      const [first, second] = [aborted, closed].map(({ changes }) =>
        changes.next().then(({ done }) => (done ? 'done' : 'a change'), codeOf),
      );
      controller.abort();
      assertEqual(await first, 'AbortError', 'the end of an aborted watch');
      await kv.close();
      const end = await second;
      assert(
        end === 'done' || end === 'KV_CLOSED',
        `the watch of a closed store ended with ${end}`,
      );
    },
  },
];
