/** The cluster's own keys accept the options of a store. */
import { afterAll, expect, it } from 'vitest';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

const cluster = new SimulatedCluster();
afterAll(() => cluster[Symbol.asyncDispose]());
const processes = { member: await cluster.member('a'), client: await cluster.connect('x') };
const CONFLICT = { code: 'CLUSTER_CONFLICT' };

it.each(['member', 'client'] as const)(
  'a %s applies a write only if its `if` holds',
  async (key) => {
    const db = processes[key];
    await expect(cluster.run(db.put(key, 0, { if: 'exists' }))).rejects.toMatchObject(CONFLICT);
    await expect(cluster.run(db.delete(key, { if: 'exists' }))).rejects.toMatchObject(CONFLICT);
    const first = await cluster.run(db.put(key, 1, { if: 'absent' }));
    await expect(cluster.run(db.put(key, 0, { if: 'absent' }))).rejects.toMatchObject(CONFLICT);
    await cluster.run(db.put(key, 2, { if: { version: String(first) } }));
    const outdated = { if: { version: first } };
    await expect(cluster.run(db.delete(key, outdated))).rejects.toMatchObject(CONFLICT);
    await cluster.run(
      Promise.all([3, 3, 3].map((value) => db.put(key, value, { if: 'exists', ttlMs: 60_000 }))),
    );
    const rejected = db.batch([{ type: 'put', key, value: 0, if: 'absent' }]);
    await expect(cluster.run(rejected)).rejects.toMatchObject({ ...CONFLICT, key });
    expect(await cluster.run(db.get(key, { timeoutMs: 5_000 }))).toBe(3);
    await cluster.run(
      db.batch([
        { type: 'delete', key, if: 'exists' },
        { type: 'check', key: 'none', if: 'absent' },
      ]),
    );
    expect(await cluster.run(db.get(key))).toBeUndefined();
  },
);

it.each([{ if: undefined }, { if: { version: 'x' } }, { if: {} }, { if: 'absent', ifVersion: 0 }])(
  'the condition %j is rejected',
  async (options) => {
    await expect(processes.member.put('k', 1, options as never)).rejects.toThrow(/\bif\b/);
  },
);

it('without a majority, a call ends after its timeoutMs', async () => {
  for (const id of ['b', 'c']) cluster.world.crash(id);
  await cluster.world.runFor(2_000);
  const options = { timeoutMs: 300 };
  for (const db of Object.values(processes)) {
    const calls = [
      db.get('k', options),
      db.entries('k', options),
      db.put('k', 1, options),
      db.delete('k', options),
      db.batch([{ type: 'delete', key: 'k' }], options),
    ];
    const codes = calls.map((call) => call.catch((error) => error.code));
    expect(await cluster.run(Promise.all(codes))).toEqual(calls.map(() => 'CLUSTER_TIMEOUT'));
  }
});
