import { expect, it } from 'vitest';
import { ServerWatch } from '../../src/server-watch.ts';

it.each([
  ['answers', true, 10, ['current', 'current', 'current', 'current']],
  ['answers under load', true, 50_000, ['current', 'current', 'current', 'current']],
  ['sends a large message', false, 50_000, ['behind', 'behind', 'behind', 'behind']],
  ['sends nothing', false, 0, ['current', 'current', 'silent', 'silent']],
  [
    'passes on heartbeats, but gets no ping',
    false,
    300,
    ['current', 'current', 'silent', 'silent'],
  ],
])('the states of a server that %s', (_, hasPong, bytes, expected) => {
  const watch = new ServerWatch({ heartbeatIntervalMs: 1_000, deadAfterMs: 3_000 });
  watch.endInterval(0);
  const states = [1, 2, 3, 4].map((interval) => {
    if (hasPong) watch.notePong();
    return watch.endInterval(interval * bytes);
  });
  expect(states).toEqual(expected);
});
