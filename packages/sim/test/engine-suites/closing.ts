/** Injects each fault into each disk call of a close that does overdue housekeeping. */
import { drawInteger, SimDisk, seededRandom } from '@ds/sim';
import type { FileSystem, KeyValueStore, Operation } from '@ds/storage';
import { readWholeFile } from '@ds/storage/internal';
import { MemoryStore } from '@ds/storage/memory';
import { expect } from 'vitest';

export interface ClosingTrial<Store extends KeyValueStore> {
  open(fileSystem: FileSystem, directory: string): Promise<Store>;
  /** The batch that one process writes. */
  batchOf(life: number): Operation[];
  /** Called before a close. The result tells afterwards whether it has done the work under test. */
  watch(store: Store): () => boolean;
}

const MAX_LIVES = 100;

/** Puts, and a few deletions of both kinds, among 256 keys. */
export function randomBatch(seed: number, life: number, length: number): Operation[] {
  const random = seededRandom(seed, `life ${life}`);
  return Array.from({ length }, (): Operation => {
    const key = Uint8Array.of(drawInteger(random, 0, 250));
    const kind = random();
    if (kind < 0.03) return { type: 'deleteRange', gte: key, lt: Uint8Array.of(key[0]! + 3) };
    if (kind < 0.15) return { type: 'delete', key };
    return { type: 'put', key, value: new Uint8Array(100).fill(life) };
  });
}

/** Runs short lives up to the first close that `watch` accepts, and repeats that one with faults. */
export async function sweepClose<Store extends KeyValueStore>(
  trial: ClosingTrial<Store>,
): Promise<void> {
  const model = new MemoryStore();
  let before = new SimDisk({ random: seededRandom(0) });
  before.fileSystem().mkdir('d');
  for (let life = 0; life < MAX_LIVES; life += 1) {
    const batch = trial.batchOf(life);
    await model.write(batch);
    const work = async (seed: number): Promise<{ disk: SimDisk; store: Store }> => {
      const disk = await copyOf(before, seed);
      const store = await trial.open(disk.fileSystem(), 'd');
      await store.write(batch, { durable: true });
      return { disk, store };
    };

    const clean = await work(0);
    const firstCall = clean.disk.calls;
    const hasDoneWork = trial.watch(clean.store);
    await clean.store.close();
    if (!hasDoneWork()) {
      before = clean.disk;
      continue;
    }

    const expected = contentsOf(model);
    for (let call = firstCall; call < clean.disk.calls; call += 1) {
      for (const fault of ['crash', 'fail', 'full'] as const) {
        const { disk, store } = await work(call);
        disk.failAt(call, fault);
        await store.close().catch(({ code }) => expect(code).toMatch(/^STORAGE_/));
        disk.crash(call % 2 === 0 ? 'random' : 'process');
        await using reopened = await trial.open(disk.fileSystem(), 'd');
        expect(contentsOf(reopened), `${fault} at call ${call} of life ${life}`).toBe(expected);
      }
    }
    return;
  }
  expect.unreachable('no close has done the work under test');
}

function contentsOf(store: KeyValueStore): string {
  return Array.from(store.range({}), ({ key, value }) => `${key}=${value[0]}`).join();
}

async function copyOf(original: SimDisk, seed: number): Promise<SimDisk> {
  const disk = new SimDisk({ random: seededRandom(seed) });
  const [from, to] = [original.fileSystem(), disk.fileSystem()];
  to.mkdir('d');
  for (const name of from.list('d')) {
    const file = to.open(`d/${name}`, { mode: 'create' });
    file.write(0, readWholeFile(from, file.path));
    await file.datasync();
    file.close();
  }
  await to.syncDirectory('d');
  return disk;
}
