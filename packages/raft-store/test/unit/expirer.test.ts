import { WriteSet } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it, vi } from 'vitest';
import { initialConfig } from '../../src/alter/configuration.ts';
import { commitOf, type Plan } from '../../src/coordinator/plan.ts';
import { NOTHING } from '../../src/format/codec.ts';
import { put } from '../../src/format/operations.ts';
import { CommitProtocol } from '../../src/replica/commit-protocol.ts';
import { Expirer } from '../../src/replica/expirer.ts';
import { ShardState } from '../../src/replica/shard-state.ts';

it('a key is deleted although a pass began while its batch was waiting for the disk', async () => {
  const state = Object.assign(new ShardState(0), { config: initialConfig({ shards: 1 }) });
  const machine = { state, reader: new MemoryStore(), isSettled: true, isApplying: true };
  const deleted: string[] = [];
  const commit = async ({ writes }: Plan) => {
    deleted.push(...writes.map(({ key }) => key));
    return { status: 'committed' };
  };
  const expirer = new Expirer(
    { machine, isLeader: true, confirmedMs: () => 10 } as never,
    { clock: { monotonic: () => 0 }, begin: () => ({}) } as never,
    { commit } as never,
  );
  const batch: { type: 'put'; key: Uint8Array; value: Uint8Array }[] = [];
  const changes = {
    put: (key: Uint8Array, value: Uint8Array) => batch.push({ type: 'put', key, value }),
  };
  const item = { version: 1, expiresAtMs: 5, isLegacyIntent: false, value: NOTHING };
  state.store(changes as never, 'dk', item);
  await expirer.run();

  await machine.reader.write(batch);
  machine.isApplying = false;
  expect(expirer.isDue()).toBe(true);
  await expirer.run();
  expect(deleted).toEqual(['dk']);
  expect(expirer.isDue()).toBe(false);
});

/** A shard whose key 'dk' has expired. `meanwhile` runs between the expirer's read and its commit. */
function startShard(meanwhile = () => {}) {
  const state = Object.assign(new ShardState(0), { config: initialConfig({ shards: 1 }) });
  const changes = new WriteSet(new MemoryStore());
  const protocol = new CommitProtocol(state);
  const apply = (plan: Plan, timeMs: number) =>
    protocol.commit(changes, commitOf(plan, { ...plan, shard: 0, spans: [] }, 0), timeMs);
  const write = (ttlMs: number) => apply({ checks: [], writes: [put('dk', NOTHING, ttlMs)] }, 1);
  write(5);
  const machine = { state, reader: changes, isSettled: true, isApplying: false };
  const commit = async (plan: Plan) => {
    meanwhile();
    return apply(plan, 10);
  };
  const expirer = new Expirer(
    { machine, isLeader: true, confirmedMs: () => 10 } as never,
    { clock: { monotonic: () => 0 }, begin: () => ({}) } as never,
    { commit } as never,
  );
  return { state, changes, machine, write, expirer };
}

it.each([false, true])('applying an expiry reads its key at most once (busy: %s)', async (busy) => {
  const { changes, machine, expirer } = startShard();
  machine.isApplying = busy;
  const get = vi.spyOn(changes, 'get');
  await expirer.run();
  // The leader's own lookup is reused only if no batch was being written.
  expect(get).toHaveBeenCalledTimes(busy ? 2 : 1);
  expect([...changes.range()]).toEqual([]);
});

it('a key that is rewritten after the expirer has read it survives', async () => {
  const { state, changes, write, expirer } = startShard(() => write(0));
  await expirer.run();
  expect(state.item(changes, 'dk')).toMatchObject({ version: 2, expiresAtMs: 0 });
});
