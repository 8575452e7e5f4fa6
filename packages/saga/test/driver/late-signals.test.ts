/** While timeouts are held back, only a signal that has missed its deadline waits for the timeout. */
import { expect, it } from 'vitest';
import type { Draft } from '../../src/core/inbox-cursor.ts';
import { saga } from '../../src/index.ts';
import { InboxDecisions } from '../../src/run/inbox-decisions.ts';
import { CLOCK_SKEW_MS } from '../../src/store/constants.ts';
import { coreOf, inboxStreams } from './inbox-streams.ts';

const DEADLINE_MS = 10_000;
const definition = saga('a', async () => {});
const asked = [
  { step: 'nap', kind: 'sleep', untilMs: 1 },
  { step: 'x|y', kind: 'receive', names: ['x', 'y'], untilMs: DEADLINE_MS },
  { step: 'z', kind: 'receive', names: ['z'] },
];
const inTime = (name: string) => ({ name, requestId: 'r', sentAtMs: DEADLINE_MS + CLOCK_SKEW_MS });
const late = (name: string) => ({ ...inTime(name), sentAtMs: DEADLINE_MS + CLOCK_SKEW_MS + 1 });

async function admit(messages: Partial<Draft>[], isDelaying = true) {
  const place = await inboxStreams();
  await place.send(...messages);
  const inbox = await place.open();
  const barrier = { watermarkOf: () => 0, wasDelaying: () => isDelaying };
  const decisions = new InboxDecisions(undefined, barrier);
  await decisions.admit(coreOf(definition, { type: 'turn', asked }), inbox);
  return { admitted: inbox.cursor.count, overdue: decisions.overdue?.step };
}

it.each([
  ['alone', [late('x')]],
  ['before another late one', [late('x'), late('y')]],
  ['before a signal for another wait', [late('x'), inTime('z')]],
])('a late signal that arrives %s waits for the timeout', async (_, messages) => {
  expect(await admit(messages)).toEqual({ admitted: 0, overdue: 'x|y' });
});

it.each([
  ['was sent within the clock skew of its deadline', [inTime('x')]],
  ['is awaited without a deadline', [late('z')]],
  ['is late, but follows one that was sent in time', [inTime('y'), late('x')]],
  ['was sent in time, but follows late ones', [late('x'), late('x'), inTime('y')]],
])('a signal that %s is admitted', async (_, messages) => {
  expect(await admit(messages)).toEqual({ admitted: messages.length, overdue: undefined });
});

it('no signal is late unless timeouts were held back', async () => {
  expect(await admit([late('x')], false)).toEqual({ admitted: 1, overdue: undefined });
});
