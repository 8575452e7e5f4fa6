import { expect, it } from 'vitest';
import { CommitQueue } from '../../src/index.ts';

it('isolates a rejected request, and commits the others in order', async () => {
  const committed: number[][] = [];
  const rejected: number[] = [];
  const queue: CommitQueue<number> = new CommitQueue(async () => {
    const group = queue.take(() => true);
    if (!group.includes(2)) {
      queue.noteSuccess();
      committed.push(group);
    } else if (group.length > 1) queue.retryInHalves(group);
    else rejected.push(...group);
  });
  for (let request = 0; request < 8; request += 1) queue.add(request);
  await queue.idle();
  expect(rejected).toEqual([2]);
  expect(committed).toEqual([[0, 1], [3], [4, 5], [6, 7]]);
});

it('collects the requests that arrive during a commit into one group', async () => {
  const groups: string[][] = [];
  const queue: CommitQueue<string> = new CommitQueue(async () => {
    groups.push(queue.take(() => true));
    if (groups.length === 1) for (const request of ['b', 'c']) queue.add(request);
  });
  queue.add('a');
  await queue.idle();
  expect(groups).toEqual([['a'], ['b', 'c']]);
});
