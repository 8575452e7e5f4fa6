import { concat } from '@ds/internal';
import { expect, it } from 'vitest';
import { cut } from '../../src/driver/snapshots/snapshot-sender.ts';
import { readSnapshot, writeSnapshot } from '../../src/state-machine/machine-snapshot.ts';

const recordsOf = (lengths: readonly number[]) =>
  lengths.map((length, at) => ({
    key: Uint8Array.of(1, at >> 8, at),
    value: new Uint8Array(length).fill(at),
  }));

it('each chunk of a snapshot of small records fits one message', () => {
  const chunks = [...writeSnapshot(recordsOf(Array(500).fill(1_000)))];
  expect([...cut(chunks, 2 ** 16)]).toHaveLength(chunks.length);
  expect(chunks.length).toBeLessThanOrEqual(9);
});

it.each([777, 2 ** 16, 2 ** 20])(
  'chunks of %i bytes give every record, in bounded batches',
  async (chunkBytes) => {
    const written = recordsOf([0, 100_000, ...Array(300).fill(1_000), 0]);
    const chunks = cut([concat(...writeSnapshot(written))], chunkBytes).map(({ data }) => data);

    const read: string[] = [];
    for await (const batch of readSnapshot(chunks)) {
      expect(batch.length).toBeLessThan(70);
      read.push(...batch.map(({ key, value }) => concat(key, value).toHex()));
    }
    expect(read).toEqual(written.map(({ key, value }) => concat(key, value).toHex()));
  },
);

it('a damaged byte within a batch is detected', async () => {
  const snapshot = concat(...writeSnapshot(recordsOf([10, 1_000, 10])));
  snapshot[500]! ^= 1;
  await expect(Array.fromAsync(readSnapshot([snapshot]))).rejects.toMatchObject({
    code: 'RAFT_CORRUPT',
  });
});
