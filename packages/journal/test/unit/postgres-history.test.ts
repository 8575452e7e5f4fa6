/** The rules by which the PostgreSQL journal detects a lost history. */
import { expect, it } from 'vitest';
import {
  continuation,
  History,
  isInGap,
  type Observed,
} from '../../src/postgres/rollback-detection.ts';

const SEEN = { position: 10, recordedAt: 500 };
const INTACT: Observed = {
  ...SEEN,
  run: 'a',
  isStandby: false,
  nowMs: 900,
  askedAt: 500,
  epoch: { run: 'a', gaps: [] },
};

it.each<[string, Partial<Observed>, number]>([
  ['has the same records', {}, 0],
  ['has removed the records', { position: 12, askedAt: null }, 0],
  ['is a standby that lags', { position: 8, askedAt: 400, isStandby: true }, 0],
  ['has restarted', { position: 2_000, epoch: { run: 'b', gaps: [[10, 1_000]] } }, 0],
  ['is a shorter primary', { position: 8, askedAt: 400 }, 1],
  ['has reused the position without a gap', { position: 12, askedAt: 800, epoch: null }, 1],
  ['has skipped it', { position: 2_000, askedAt: 400, epoch: { run: 'b', gaps: [[8, 1_000]] } }, 1],
])('a server that %s (%j) is reported %i times', (_, change, reports) => {
  const errors: unknown[] = [];
  const history = new History((error) => errors.push(error));
  for (let call = 0; call < 2; call += 1) history.compare(SEEN, { ...INTACT, ...change });
  expect(errors).toHaveLength(reports);
  expect(history.lost).toBe(errors[0]);
});

it('each new lineage leaves one gap, which holds no valid cursor', () => {
  expect(continuation(INTACT, 'x')).toEqual({ position: 10 });
  expect(continuation({ ...INTACT, run: 'b', epoch: null }, 'x')).toEqual({ position: 10 });
  const { position, epoch } = continuation({ ...INTACT, run: 'b' }, 'x');
  const next = { ...INTACT, run: 'b', position, epoch: epoch! };
  const cursors = [10, 11, 2 ** 20, position - 1_000, position];
  expect(cursors.map((cursor) => isInGap(next, cursor))).toEqual([false, true, true, false, false]);
  expect(continuation(next, 'x')).toEqual({ position });
  const restarted = continuation({ ...next, run: 'c' }, 'x');
  expect(restarted).toEqual({ position, epoch: { ...epoch, run: 'c' } });
});

it('a second failover that loses the gap of the first continues elsewhere', () => {
  const [first, second] = [900, 901].map((nowMs) =>
    continuation({ ...INTACT, run: 'b', nowMs }, 'x'),
  );
  expect(Math.abs(first!.position - second!.position)).toBeGreaterThan(2 ** 16);
});

it('a gap grows with the number of records', () => {
  const { position, epoch } = continuation({ ...INTACT, run: 'b', position: 8e8 }, 'x');
  expect(isInGap({ ...INTACT, epoch: epoch! }, 9e8 - 1)).toBe(true);
  expect(position).toBeLessThan(1.01e9);
});

it('900 gaps fit an integer column, and only the last are stored', () => {
  let found = INTACT;
  for (let run = 0; run < 900; run += 1) {
    found = { ...found, ...continuation({ ...found, run: `${run}`, nowMs: run }, null) };
  }
  expect(found.position).toBeGreaterThan(900 * 2 ** 20);
  expect(found.position).toBeLessThan(2 ** 31);
  expect(found.epoch!.gaps).toHaveLength(16);
});

it('a brief observation suffices only on the same primary, with its gap known', () => {
  const history = new History(() => {});
  expect(history.complete(SEEN, 'a 0 12 600')).toBeUndefined();
  history.compare(SEEN, INTACT);
  expect(history.complete(SEEN, 'a 0 12 600')).toMatchObject({ position: 12, recordedAt: 600 });
  for (const brief of ['b 0 12 600', 'a 1 12 600', 'a 0 8 400']) {
    expect(history.complete(SEEN, brief)).toBeUndefined();
  }
  history.compare(SEEN, { ...INTACT, run: 'b' });
  expect(history.complete(SEEN, 'b 0 10 500')).toBeDefined();
  expect(history.complete(SEEN, 'b 0 2000 600')).toBeUndefined();
});

it.each<[string, Partial<Observed>, number, string | undefined]>([
  ['that a primary has shown', {}, 10, 'a'],
  ['beyond the end', {}, 11, undefined],
  ['that a standby has shown', { isStandby: true }, 10, undefined],
  ['before the first append of a run', { run: 'b' }, 10, undefined],
  ['in a gap', { epoch: { run: 'a', gaps: [[2, 8]] } }, 5, undefined],
  ['of a lost history', { position: 8, askedAt: 400 }, 5, undefined],
])('a position %s (%j, %i) is known to exist in run %s', (_, change, position, run) => {
  const history = new History(() => {});
  history.advance(SEEN);
  expect(history.runWith(position)).toBeUndefined();
  history.compare(SEEN, { ...INTACT, ...change });
  expect(history.runWith(position)).toBe(run);
});
