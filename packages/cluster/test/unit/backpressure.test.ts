import { ManualClock } from '@ds/clock/memory';
import { WriteWindow } from '@ds/internal';
import { type Kv, openKv } from '@ds/kv';
import { RaftClient } from '@ds/raft';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, onTestFinished, vi } from 'vitest';
import { withBackpressure } from '../../src/member/keys/backpressure.ts';
import { openManualCluster } from '../manual-cluster.ts';

const large = (): Uint8Array => new Uint8Array(6_000).fill(1);

/** A store whose window is full until `commit` is called. */
async function openCongested() {
  const clock = new ManualClock();
  const store = await openKv({ store: new MemoryStore() });
  let commit = (): void => {};
  const committed = new Promise<string>((resolve) => (commit = () => resolve('1')));
  const put: Kv['put'] = (key, ...rest) => (key === 'slow' ? committed : store.put(key, ...rest));
  const window = new WriteWindow(10_000);
  const kv = withBackpressure({ ...store, put }, { window, maxWaitMs: 1_000, clock });
  onTestFinished(() => kv.close());
  void kv.put('slow', large());
  return { kv, clock, window, commit };
}

it('large writes wait in order with their arguments copied', async () => {
  const { kv, commit } = await openCongested();
  await kv.put('small', 'x');
  const value = large();
  const first = kv.batch([
    { type: 'put', key: 'k', value },
    { type: 'delete', key: 'small' },
    { type: 'check', key: 'other', if: 'absent' },
  ]);
  const second = kv.put('k', value.fill(2), { if: 'absent' });
  await expect(kv.put('', value)).rejects.toThrow(RangeError);
  expect(await kv.get('k')).toBeUndefined();
  commit();
  await expect(second).rejects.toMatchObject({ code: 'KV_CONFLICT' });
  expect((await kv.range()).entries).toMatchObject([{ value: large(), version: await first }]);
});

it('a waiting write that is aborted or times out has no effect', async () => {
  const { kv, clock, commit } = await openCongested();
  const caller = new AbortController();
  const aborted = kv.put('k', large(), { signal: caller.signal });
  const late = kv.put('k', large());
  caller.abort('stop');
  await expect(aborted).rejects.toBe('stop');
  clock.advance(1_000);
  await expect(late).rejects.toMatchObject({ code: 'KV_UNAVAILABLE' });
  commit();
  await kv.put('larger than the window', new Uint8Array(20_000));
  expect(await kv.get('k')).toBeUndefined();
});

it('closing rejects the waiting writes', async () => {
  const { kv } = await openCongested();
  const [waiting] = await Promise.allSettled([kv.put('k', large()), kv.close()]);
  expect(waiting).toMatchObject({ reason: { code: 'KV_CLOSED' } });
});

it('after a reset, earlier writes neither fill nor free the window', async () => {
  const { kv, window, commit } = await openCongested();
  const waiting = kv.put('k', large());
  window.reset();
  await waiting;
  commit();
  await kv.get('k');
  expect(window.isIdle).toBe(true);
});

it('small writes do not overtake the large ones before them', async () => {
  const { group, a, settled } = await openManualCluster();
  const client = group.connect();
  const value = new Uint8Array(900_000);
  for (const store of [a, a.kv, client, client.kv]) {
    await settled(store.get('connected'));
    const burst = [...'uvwxyz'].map((key) => store.put(key, value));
    const small = store.put('y', value.subarray(0, 1));
    await settled(Promise.all([...burst, small, store.delete('z')]));
    expect(Number(await small)).toBeGreaterThan(Number(await burst.at(-1)));
    expect((await settled(store.get('z'))) === undefined).toBe(true);
  }
});

it('a write cannot overtake one that the window has just admitted', async () => {
  const { kv, window } = await openCongested();
  const put = kv.put('k', large());
  window.reset();
  await Promise.all([put, kv.delete('k')]);
  expect(await kv.get('k')).toBeUndefined();
});

it('members and clients hold back the excess of a burst of large writes', async () => {
  const propose = vi.spyOn(RaftClient.prototype, 'propose');
  onTestFinished(() => propose.mockRestore());
  const { group, a, settled } = await openManualCluster();
  const value = new Uint8Array(900_000);
  const client = group.connect();
  propose.mockClear();
  const puts = ['x', 'y', 'z'].map((key) => client.put(key, value));
  expect(propose).toHaveBeenCalledTimes(2);
  await settled(Promise.all(puts));
  for (const { kv } of [a, client]) {
    await settled(kv.get('connected'));
    const caller = new AbortController();
    const burst = Array.from({ length: 5 }, () => kv.put('k', value, { signal: caller.signal }));
    caller.abort('not sent');
    const outcomes = await settled(Promise.allSettled(burst));
    expect(outcomes[0]).toMatchObject({ reason: { code: 'KV_UNCERTAIN' } });
    expect(outcomes[4]).toMatchObject({ reason: 'not sent' });
  }
});
