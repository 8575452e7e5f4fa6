import { expect } from 'vitest';
import type { Journal, ReadOptions } from '../src/index.ts';

/** Checks which readers fail after retention in a room's stream, and in any other. */
export async function expectCompaction<Tx>(journal: Journal<Tx>): Promise<void> {
  const records = [1, 2, 3].map((data) => ({ type: 'noted', data }));
  const { position: after } = await journal.append([{ stream: 'order/1', records }]);
  await journal.append(['crdt-rooms/signals', 'order/2'].map((stream) => ({ stream, records })));
  const read = async (options?: ReadOptions): Promise<unknown[]> => {
    const all: unknown[] = [];
    for await (const page of journal.read({ after, ...options }))
      all.push(...page.map(({ data }) => data));
    return all;
  };
  const removed = { code: 'JOURNAL_REMOVED' };
  await journal.retain('crdt-rooms/signals', { fromVersion: 3 });
  expect(await read()).toEqual([3, 1, 2, 3]);
  await expect(read({ category: 'crdt-rooms' })).rejects.toMatchObject(removed);
  await journal.retain('order/2', { fromVersion: 2 });
  await expect(read()).rejects.toMatchObject(removed);
}
