import { ManualClock } from '@ds/clock/memory';
import { SimDisk, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { withDeferredWrites } from '../../src/member/files/deferred-writes.ts';

function openFullFile() {
  const disk = new SimDisk({ random: seededRandom(1) });
  const clock = new ManualClock();
  const closing = new AbortController();
  const problems: string[] = [];
  const file = withDeferredWrites(disk.fileSystem(), {
    clock,
    mayDefer: () => true,
    signal: closing.signal,
    onProblem: (problem) => problems.push(problem),
  }).open('log', { mode: 'create' });
  file.preallocate(6);
  disk.onCall(({ operation }) => (operation === 'write' ? 'full' : 'ok'));
  return { disk, clock, closing, problems, file };
}

it('deferred writes are readable, and a sync waits until they are stored in order', async () => {
  const { disk, clock, problems, file } = openFullFile();
  file.write(0, Uint8Array.of(1, 1, 1, 1));
  file.write(2, Uint8Array.of(2, 2, 2));
  const middle = new Uint8Array(3);
  file.read(1, middle);
  expect([...middle]).toEqual([1, 2, 2]);
  expect(problems).toHaveLength(1);

  let isSynced = false;
  const syncing = file.datasync().then(() => (isSynced = true));
  clock.advance(2_000);
  await new Promise(setImmediate);
  expect(isSynced).toBe(false);
  disk.onCall(undefined);
  clock.advance(1_000);
  await syncing;
  await disk.fileSystem().syncDirectory('.');
  disk.crash('none');
  const stored = new Uint8Array(6);
  disk.fileSystem().open('log', { mode: 'read' }).read(0, stored);
  expect([...stored]).toEqual([1, 1, 2, 2, 2, 0]);
});

it('a write that extends the file still fails', () => {
  const { file } = openFullFile();
  file.write(0, Uint8Array.of(1));
  expect(() => file.write(5, Uint8Array.of(1, 1))).toThrow(
    expect.objectContaining({ code: 'STORAGE_FULL' }),
  );
});

it('a sync that waits for space fails when the member closes', async () => {
  const { closing, file } = openFullFile();
  file.write(0, Uint8Array.of(1));
  const syncing = file.datasync();
  closing.abort();
  await expect(syncing).rejects.toMatchObject({ code: 'STORAGE_IO' });
});
