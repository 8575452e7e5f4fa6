import { expect, it } from 'vitest';
import { isStepOfConsumer } from '../../src/internal.ts';

const commit = (job: object, more = {}) => ({
  counters: { sequence: 7 },
  remove: [],
  update: [],
  put: [{ sequence: 7, job }],
  ...more,
});
const deduplicated = { id: 'x-1', deduplicationId: 'once' };

it.each([
  ['a new job', false, 'ds-inbox/q', { jobs: [{ id: 'x-1' }] }],
  ['a deduplicated job', false, 'ds-queue/q', commit(deduplicated)],
  ['a message', false, 'ds-topic/t/0', {}],
  ["an application's record", false, 'order/17', {}],
  ['a job from the inbox', true, 'ds-queue/q', commit({ id: 'x-1' })],
  ["a transaction's job", true, 'ds-queue/q', commit({ ...deduplicated, id: 'x-1.abc' })],
  [
    'an acknowledgement beside a new job',
    true,
    'ds-queue/q',
    commit(deduplicated, { remove: [1] }),
  ],
  ['a completion by a transaction', true, 'ds-inbox/q', { jobs: [], completed: [{}] }],
  ['a retained job', true, 'ds-completed/q', {}],
  ['an offset', true, 'ds-offset/t/g/0', {}],
])('%s is a step of a consumer: %s', (_, expected, stream, data) => {
  const records = [{ type: 'any', text: JSON.stringify(data) }];
  expect(isStepOfConsumer({ stream, records })).toBe(expected);
});
