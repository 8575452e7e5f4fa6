/**
 * Random programs on one `Cache`, on a host that is suspended and whose wall clock is set back.
 *
 * Invariants: `fetch` returns no value that is older than its TTL in real time, or than a deletion of
 * a tag that the call names. And it loads no value again that is within both limits.
 */
import assert from 'node:assert/strict';
import { ManualClock } from '@ds/clock/memory';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { Cache, writeThrough } from '../../src/index.ts';

const TTL_MS = 60_000;
const KEYS = ['a', 'b', 'c'];
const TAGS = ['red', 'green', 'blue'];
const STEPS = 200;

interface Value {
  /** The step in which it was read from the database. */
  readonly step: number;
  readonly storedAtMs: number;
  readonly tags: Set<string>;
}

export async function runStaleness(seed: number): Promise<{ events: number; lateTags: number }> {
  const random = seededRandom(seed, 'staleness');
  const clock = new ManualClock();
  clock.setWall(1e12);
  const cache = new Cache<string, Value>({ maxEntries: 10, ttlMs: TTL_MS, clock });
  const writer = writeThrough(cache, async () => {});
  const latest = new Map<string, Value>();
  const deletedInStep = new Map<string, number>();
  let realMs = 0;
  let lateTags = 0;

  for (let step = 1; step <= STEPS; step += 1) {
    const key = drawOne(random, KEYS);
    const tag = drawOne(random, TAGS);
    const wasDeleted = (name: string, value: Value) => (deletedInStep.get(name) ?? 0) >= value.step;
    const create = (): Value => {
      latest.set(key, { step, storedAtMs: realMs, tags: new Set() });
      return latest.get(key)!;
    };
    const deleteTag = (name: string): void => {
      deletedInStep.set(name, step);
      cache[drawOne(random, ['deleteTag', 'expireTag'] as const)](name);
    };
    const fetch = async (): Promise<void> => {
      const known = latest.get(key);
      const missedTag = known !== undefined && wasDeleted(tag, known);
      if (missedTag && !known.tags.has(tag)) lateTags += 1;
      const isValid =
        known !== undefined &&
        realMs - known.storedAtMs < TTL_MS &&
        ![tag, ...known.tags].some((name) => wasDeleted(name, known));

      const load = async (): Promise<Value> => {
        const value = create();
        const other = drawOne(random, TAGS);
        if (other !== tag && random() < 0.3) deleteTag(other);
        return value;
      };
      const value = await cache.fetch(key, load, { tags: [tag] });
      assert.equal(value === known, isValid, isValid ? 'a needless load' : 'a stale value');
      value.tags.add(tag);
    };
    const suspend = (): void => {
      const forMs = drawInteger(random, 1_000, TTL_MS);
      realMs += forMs;
      clock.setWall(clock.now() + forMs);
    };
    const setClockBack = (): void => clock.setWall(clock.now() - TTL_MS);

    const writes = [() => cache.set(key, create()), () => writer.set(key, create())];
    await drawOne(random, [...writes, fetch, fetch, fetch, () => deleteTag(tag)])();
    if (random() < 0.1) drawOne(random, [suspend, setClockBack])();
    realMs += 1_000;
    clock.advance(1_000);
    // A step back and a suspend between two readings would cancel out.
    cache.removeExpired();
  }
  return { events: STEPS, lateTags };
}
