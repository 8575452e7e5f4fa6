import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { initialConfig } from '../../src/alter/configuration.ts';
import type { Plan } from '../../src/coordinator/plan.ts';
import { NOTHING } from '../../src/format/codec.ts';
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
    { machine, isLeader: true } as never,
    { clock: { now: () => 10, monotonic: () => 0 }, begin: () => ({}) } as never,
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
