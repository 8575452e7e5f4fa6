/** A copy of a member's counts decides as the original does, although the two clocks have other origins. */
import { ManualClock } from '@ds/clock/memory';
import { limiterId, readPolicy } from '@ds/ratelimit/internal';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { LimiterTable } from '../../src/services/limiter-table.ts';

const ALGORITHMS = ['token-bucket', 'fixed-window', 'sliding-window', 'sliding-log'] as const;
const OPERATIONS = ['decide', 'decide', 'decide', 'decide', 'refund', 'penalize', 'peek', 'reset'];

function copyOf(table: LimiterTable, clock: ManualClock): LimiterTable {
  const copy = new LimiterTable(clock);
  for (const key of table.copies()) copy.restore(key);
  return copy;
}

it.each(ALGORITHMS)('%s: a table that is copied again and again decides the same', (algorithm) => {
  const random = seededRandom(Number(process.env.DS_FIRST_SEED ?? 0));
  const ids = [5, 12].flatMap((limit) => [
    limiterId('api', readPolicy({ algorithm, limit, per: 'minute' })),
    limiterId('api', readPolicy({ algorithm, limit, per: 'second', blockMs: 9_000 })),
  ]);
  const clock = new ManualClock();
  const original = new LimiterTable(clock);
  let copyClock = new ManualClock();
  let copy = new LimiterTable(copyClock);
  for (let step = 0; step < 2_000; step += 1) {
    if (random() < 0.1) {
      copyClock = new ManualClock();
      copy = copyOf(copy, copyClock);
      // Any read slides a window on, so the original is read too.
      expect([...original.copies()]).toHaveLength([...copy.copies()].length);
    }
    const elapsedMs = drawInteger(random, 0, random() < 0.1 ? 30_000 : 300);
    for (const each of [clock, copyClock]) each.advance(elapsedMs);
    const key = drawOne(random, ['ada', 'ben']);
    const call = [
      drawOne(random, ids),
      drawOne(random, OPERATIONS),
      key,
      drawInteger(random, 1, 4),
    ];
    expect(copy.apply(call), `step ${step}`).toEqual(original.apply(call));
  }
});

it('the copy of a long sliding log is bounded, and forgets no request early', () => {
  const id = limiterId(
    'api',
    readPolicy({ algorithm: 'sliding-log', limit: 10_000, per: 'minute' }),
  );
  const clock = new ManualClock();
  const original = new LimiterTable(clock);
  for (let call = 0; call < 25_000; call += 1) {
    original.apply([id, 'penalize', 'ada', 1]);
    clock.advance(1);
  }
  expect([...original.copies()][0]![2]).toHaveLength(2 * Math.ceil(25_000 / 3));

  const copy = copyOf(original, clock);
  for (const elapsedMs of [52_000, 1, 1, 5_000]) {
    clock.advance(elapsedMs);
    const [exact, copied] = [original, copy].map(
      (it) => it.apply([id, 'peek', 'ada', 0])!.remaining,
    );
    expect([0, 1, 2]).toContain(exact! - copied!);
  }
});
