import type { Kv } from '@ds/kv';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Cutter } from '../../src/consistent-cut.ts';
import { toText } from '../../src/format/keys.ts';
import type { Cut, CutOptions } from '../../src/index.ts';
import { replacing } from '../mutants.ts';
import { type Cluster, cluster, dump, fastClock, intercept, keyOf } from './move-cluster.ts';

async function contents(cut: Cut): Promise<Record<string, string>> {
  const all: [string, string][] = [];
  for await (const page of cut.pages()) {
    for (const { key, value } of page) all.push([toText(key), toText(value)]);
  }
  expect(new Map(all).size).toBe(all.length);
  return Object.fromEntries(all);
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

const snapshotsOf =
  ({ stores }: Cluster, before: (id: string) => unknown): CutOptions['snapshotOf'] =>
  async (id) => {
    await before(id);
    return stores[id as 'a'].snapshot!();
  };

async function cutUnderWrites(): Promise<void> {
  const all = await cluster(0, { clock: fastClock() });
  const writer = await all.open();
  let isWriting = true;
  const writing = (async () => {
    for (let n = 1; isWriting; n += 1) {
      for (const key of ['first', 'second']) await writer.put(key, String(n));
      await turn();
    }
  })();
  const lateForB = async (id: string): Promise<void> => {
    for (let turns = 0; id === 'b' && turns < 5; turns += 1) await turn();
  };
  const cut = await all.kv.cut({ snapshotOf: snapshotsOf(all, lateForB) });
  isWriting = false;
  await writing;

  const { first, second } = await contents(cut);
  expect(Number(second)).toBeGreaterThan(0);
  expect([0, 1]).toContain(Number(first) - Number(second));
}

async function cutOvertaken(): Promise<void> {
  const all = await cluster(0, { clock: fastClock() });
  const other = await all.open();
  let calls = 0;
  const overtake = async (id: string): Promise<void> => {
    if (id !== 'b' || ++calls !== 2) return;
    await other.recover();
    for (const key of ['first', 'second']) await other.put(key, '1');
  };
  const cut = await all.kv.cut({ snapshotOf: snapshotsOf(all, overtake) });
  expect(await contents(cut)).toEqual({ first: '1', second: '1' });
}

describe('a cut', () => {
  it.each(['range', 'hash'] as const)(
    'by %s keeps its records through writes and moves',
    async (by) => {
      const { kv } = await cluster(1_100, { by });
      await kv.put('\0zero', 'escaped');
      await kv.addShard('c');
      await using cut = await kv.cut();
      await kv.put(keyOf(1), 'later');
      await kv.delete(keyOf(2));
      await kv.drainShard('c');

      const held = await contents(cut);
      expect(Object.keys(held)).toHaveLength(1_101);
      expect(held).toMatchObject({
        '\0zero': 'escaped',
        k0001: 'value k0001',
        k0002: 'value k0002',
      });
      expect(toText((await cut.get(keyOf(1)))!.value)).toBe('value k0001');
      expect(await cut.get('absent')).toBeUndefined();
    },
  );

  it('never shows a write without an earlier one of another shard', cutUnderWrites);
  it('starts again if another router thaws the shards between two snapshots', cutOvertaken);

  it('fails these tests without its check, and without its freeze', async () => {
    const nothing = () => async (): Promise<void> => {};
    onTestFinished(replacing(Cutter, 'checkFrozen', nothing)());
    await expect(cutOvertaken()).rejects.toThrow('to deeply equal');
    onTestFinished(replacing(Cutter, 'freeze', nothing)());
    await expect(cutUnderWrites()).rejects.toThrow('to include');
  });

  it('leaves the store serving and no snapshot open when a snapshot fails', async () => {
    const all = await cluster(3, { clock: fastClock() });
    const expected = await dump(all.kv);
    let [calls, open] = [0, 0];
    const snapshotOf: CutOptions['snapshotOf'] = async (id) => {
      if (id === 'b' && ++calls === 2) throw new Error('no snapshot');
      const { range } = await all.stores[id as 'a'].snapshot!();
      open += 1;
      return { range, close: async () => void (open -= 1) };
    };
    await expect(all.kv.cut({ snapshotOf })).rejects.toThrow('no snapshot');
    await all.expectSettled(expected);
    expect(open).toBe(0);
  });

  it('is thawed by a waiting router when its process dies', async () => {
    const all = await cluster(0, { clock: fastClock() });
    let calls = 0;
    const frozen = new Promise<void>((resolve) => {
      const hang = async (): Promise<void> => {
        if (++calls < 4) return;
        resolve();
        await new Promise(() => {});
      };
      void Promise.allSettled([all.kv.cut({ snapshotOf: snapshotsOf(all, hang) })]);
    });
    await frozen;
    const other = await all.open();
    await other.put('first', '1');
    expect(await other.get('second')).toBeUndefined();
    await all.kv.close();
  });

  it('writes nothing if a shard offers no snapshots', async () => {
    const all = await cluster(0);
    let writes = 0;
    const counted = (write: () => Promise<string>): Promise<string> => {
      writes += 1;
      return write();
    };
    const kv = await all.open(({ snapshot: _, ...rest }: Kv) => intercept(rest, counted));
    await expect(kv.cut()).rejects.toMatchObject({ code: 'KV_UNSUPPORTED' });
    expect(writes).toBe(0);
  });
});
