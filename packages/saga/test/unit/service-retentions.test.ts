import { expect, it } from 'vitest';
import { ServiceRetentions } from '../../src/core/service-retentions.ts';

const DAY_MS = 86_400_000;

/** Each letter of `sagas` is the name of a saga. */
const worker = (sagas: string, retentionMs: number | undefined, daysAgo = 0) => ({
  name: `${sagas} ${retentionMs} ${daysAgo}`,
  sagaNames: [...sagas],
  retentionMs,
  heardAtMs: (100 - daysAgo) * DAY_MS,
});
const heir = worker('mn', 1);
const UNRECORDED = 30;

it.each([
  ['a lowered retention applies at once within a service', [worker('mn', 9)], 0],
  ['a service with fewer definitions may be restarting', [worker('n', 9, 0.9)], 9],
  ['it counts as replaced after a day', [worker('n', 9, 1)], 1],
  ['only its latest worker counts', [worker('n', 9, 0.5), worker('n', 5, 0.1)], 5],
  ['a definition of its own keeps it relevant', [worker('no', 5, 60), worker('no', 9, 50)], 9],
  ['but only for that definition', [worker('n', 1, 2), worker('no', 9, 50)], 1],
  ['a worker of 0.7.0 has the default', [worker('no', undefined, 40)], UNRECORDED],
  ['or the retention of its successor', [worker('no', undefined, 40), worker('no', 400)], 400],
  [
    'a placeholder replaces nobody',
    [worker('o', 2, 9), worker('o', 9, 5), worker('o', undefined)],
    9,
  ],
  [
    'a restored worker may own any saga',
    [{ ...worker('', undefined), isRestored: true }, worker('o', 400)],
    400,
  ],
])('%s', (_, stopped, expected) => {
  const required = new ServiceRetentions([heir], stopped).requiredFor(stopped[0]!, heir);
  expect(Math.max(0, ...required.map((each) => each ?? UNRECORDED))).toBe(expected);
});

it('needs the stream of a stopped worker only while it extends the retention of another', () => {
  const [former, latest] = [worker('no', 5, 60), worker('no', 9, 50)];
  const both = new ServiceRetentions([heir], [former, latest]);
  expect([both.dependsOn(former.name), both.dependsOn(latest.name)]).toEqual([false, true]);
  expect(new ServiceRetentions([heir], [latest]).dependsOn(latest.name)).toBe(false);
});
