/**
 * A store grows and truncates files at random on a small disk. Then another program takes the rest,
 * and the store releases its reserve, as an engine does before it deletes data.
 */
import assert from 'node:assert/strict';
import { ManualClock } from '@ds/clock/memory';
import { drawInteger, SimDisk, seededRandom } from '@ds/sim';
import type { FileSystem } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import { Headroom } from '../../src/member/files/headroom.ts';

const VOLUME_BYTES = 2 ** 18;
const HEADROOM_BYTES = VOLUME_BYTES / 16;
const RESERVE_BYTES = (3 * HEADROOM_BYTES) / 4;
const STEPS = 200;

/** Changes a headroom before its first use. `base` is the file system below it. */
export type HeadroomBug = (headroom: Headroom, base: FileSystem) => void;

export async function runHeadroom(
  seed: number,
  bug?: HeadroomBug,
): Promise<{ events: number; refusals: number }> {
  const random = seededRandom(seed, 'headroom');
  const disk = new SimDisk({ random, capacityBytes: VOLUME_BYTES });
  const freeBytes = (): number => VOLUME_BYTES - disk.status().bytes;
  const base = Object.assign(disk.fileSystem(), { freeBytes, volumeBytes: () => VOLUME_BYTES });
  const headroom = new Headroom(base, new ManualClock());
  bug?.(headroom, base);
  const data = headroom.fileSystem;
  data.mkdir('d');
  const create = (name: string) => data.open(`d/${name}`, { mode: 'create' });
  const reserve = create('reserve');
  reserve.preallocate(RESERVE_BYTES);

  const files = ['a', 'b', 'c'].map(create);
  let refusals = 0;
  for (let step = 0; step < STEPS; step += 1) {
    const file = files[drawInteger(random, 0, files.length - 1)]!;
    const bytes = drawInteger(random, 1, HEADROOM_BYTES / 2);
    const choice = random();
    try {
      if (choice < 0.2) file.truncate(Math.max(0, file.size() - bytes));
      else if (choice < 0.6) file.preallocate(file.size() + bytes);
      else file.write(file.size(), new Uint8Array(bytes));
    } catch (error) {
      if (!isResourceExhausted(error)) throw error;
      refusals += 1;
      assert(headroom.isRefusing, 'a disk that has refused data must count as full');
    }
    assert(freeBytes() >= HEADROOM_BYTES / 2, 'half of the headroom must remain for the log');
  }

  base.open('d/other', { mode: 'create' }).preallocate(freeBytes());
  reserve.close();
  data.remove('d/reserve');
  const spend = (): void => create('deletions').preallocate(RESERVE_BYTES);
  assert.doesNotThrow(spend, 'a store must be able to spend its reserve');
  return { events: STEPS, refusals };
}
