/** The output of a failed remote compaction is removed while the store is open. */
import { seededRandom } from '@ds/sim';
import { MemoryFileSystem } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openLsmStore } from '../../src/index.ts';
import {
  type JobFate,
  TIMEOUT_TURNS,
  UnreliableCompactor,
} from '../simulation/unreliable-compactor.ts';
import { text } from '../text.ts';
import { TINY } from '../tiny.ts';

const FATES: readonly JobFate[] = ['late', 'answer lost', 'dies', 'lies', 'prompt'];

async function storeWithFates(fates: readonly JobFate[], seed: number) {
  const fileSystem = new MemoryFileSystem();
  const compactor = new UnreliableCompactor(fileSystem, seededRandom(seed), fates);
  const options = { ...TINY, directory: 'd', fileSystem };
  const store = await openLsmStore({ ...options, compactor, compactorTimeoutMs: TIMEOUT_TURNS });
  for (let i = 0; i < 600; i += 1) {
    const key = text(`key ${(i * 379) % 200}`);
    await store.write([{ type: 'put', key, value: new Uint8Array(60).fill(i) }]);
  }
  const tables = (): number =>
    fileSystem.list('d').filter((name) => name.startsWith('lsm-table-')).length;
  return { store, tables };
}

for (const fate of FATES) {
  it(`tables of compactions with the outcome: ${fate}`, async () => {
    const { store, tables } = await storeWithFates([fate], 1);
    await store.compactRange();
    // A late compactor may still be at work.
    await new Promise((resolve) => setImmediate(resolve));
    const { levels, failedJobs } = store.status();
    expect(failedJobs > 0).toBe(fate !== 'prompt');
    expect(tables()).toBe(levels.reduce((sum, level) => sum + level.tables, 0));
    await store.close();
  });
}

it('tables of a compaction that closing interrupts', async () => {
  for (let seed = 1; seed < 20; seed += 1) {
    const { store, tables } = await storeWithFates(['prompt', 'late', 'dies'], seed);
    void store.compactRange().catch(() => {});
    for (let turn = 0; turn < seed * 5; turn += 1) await undefined;
    const inUse = (): number => store.status().levels.reduce((sum, level) => sum + level.tables, 0);
    await store.close();
    expect(tables()).toBe(inUse());
  }
});
