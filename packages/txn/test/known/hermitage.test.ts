/**
 * The anomalies of Martin Kleppmann's Hermitage (github.com/ept/hermitage, CC BY 4.0), restated for
 * keys and ranges. A predicate read scans all keys. `G0-cross` and `G1c-ser` are added variants.
 */
import { describe, expect, it } from 'vitest';
import {
  execute,
  LEVELS,
  type Level,
  type Outcome,
  parse,
  type Row,
  SERIALIZABLE,
  serialOrder,
} from './schedule.ts';

interface Observed {
  /** The values that a transaction read from a key, by `get` or in a scan, in order. */
  saw(txn: number, key: number): number[];
  /** The values in each scan of a transaction, joined by commas. */
  scans(txn: number): string[];
  commits(...txns: number[]): boolean;
  /** The final values, joined by commas. */
  final: string;
}

interface Case {
  name: string;
  schedule: string;
  updates?: Parameters<typeof parse>[1];
  /** The weakest level that must prevent it. */
  from: 'read-committed' | 'snapshot' | 'serializable';
  anomaly(observed: Observed): boolean;
}

const INITIAL = { 1: 10, 2: 20 };
const delete20 = (value: number) => (value === 20 ? null : undefined);
const dirtyWrite: Case['anomaly'] = (o) => o.commits(1, 2) && !['11,21', '12,22'].includes(o.final);
const dirtyRead: Case['anomaly'] = (o) => o.saw(2, 1).includes(101);
const bothCommit: Case['anomaly'] = (o) => o.commits(1, 2);

const CASES: Case[] = [
  {
    name: 'G0',
    schedule: '1w1=11 2w1=12 1w2=21 1c 2w2=22 2c',
    from: 'read-committed',
    anomaly: dirtyWrite,
  },
  {
    name: 'G0-cross',
    schedule: '1w1=11 2w1=12 2w2=22 1w2=21 1c 2c',
    from: 'read-committed',
    anomaly: dirtyWrite,
  },
  { name: 'G1a', schedule: '1w1=101 2s 1a 2s 2c', from: 'read-committed', anomaly: dirtyRead },
  {
    name: 'G1b',
    schedule: '1w1=101 2s 1w1=11 1c 2s 2c',
    from: 'read-committed',
    anomaly: dirtyRead,
  },
  {
    name: 'G1c',
    schedule: '1w1=11 2w2=22 1r2 2r1 1c 2c',
    from: 'read-committed',
    anomaly: (o) => o.saw(1, 2).includes(22) && o.saw(2, 1).includes(11),
  },
  {
    name: 'G1c-ser',
    schedule: '1w1=11 2w2=22 1r2 2r1 1c 2c',
    from: 'serializable',
    anomaly: (o) => o.commits(1, 2) && ['20,10', '22,11'].includes(`${o.saw(1, 2)},${o.saw(2, 1)}`),
  },
  {
    name: 'OTV',
    schedule: '1w1=11 1w2=19 2w1=12 1c 3r1 2w2=18 3r2 2c 3r2 3r1 3c',
    from: 'read-committed',
    anomaly(o) {
      const [first, last] = o.saw(3, 1);
      return /\b(12|18)\b.*\b(10|11|19|20)\b/.test(`${first},${o.saw(3, 2)},${last}`);
    },
  },
  {
    name: 'OTV-rall',
    schedule: '1w1=11 1w2=19 2w1=12 1c 3s 2w2=18 3s 2c 3s 3c',
    from: 'read-committed',
    anomaly: (o) => o.scans(3).some((scan) => scan === '12,19' || scan === '11,18'),
  },
  {
    name: 'PMP-read',
    schedule: '1s 2w3=30 2c 1s 1c',
    from: 'snapshot',
    anomaly: (o) => o.saw(1, 3).length === 1,
  },
  {
    name: 'PMP-write',
    schedule: '1u 2s 2u 1c 2s 2c',
    updates: [(value) => value + 10, delete20],
    // Required from snapshot isolation on; buffered writes prevent it at every level.
    from: 'read-committed',
    anomaly: (o) => o.commits(1, 2) && !['30', '20'].includes(o.final),
  },
  { name: 'P4', schedule: '1r1 2r1 1w1=11 2w1=11 1c 2c', from: 'snapshot', anomaly: bothCommit },
  {
    name: 'G-single',
    schedule: '1r1 2r1 2r2 2w1=12 2w2=18 2c 1r2 1c',
    from: 'snapshot',
    anomaly: (o) => o.saw(1, 1).includes(10) && o.saw(1, 2).includes(18),
  },
  {
    name: 'G-single-pred',
    schedule: '1s 2u 2c 1s 1c',
    updates: [(value) => (value === 10 ? 12 : undefined)],
    from: 'snapshot',
    anomaly: (o) => o.saw(1, 1).includes(10) && o.saw(1, 1).includes(12),
  },
  {
    name: 'G-single-write-1',
    schedule: '1r1 2s 2w1=12 2w2=18 2c 1u 1c',
    updates: [delete20],
    from: 'snapshot',
    anomaly: (o) => o.saw(1, 1).includes(10) && o.commits(1, 2),
  },
  {
    name: 'G-single-write-2',
    schedule: '1r1 2s 2w1=12 1u 2w2=18 1a 2c',
    updates: [delete20],
    // As for PMP-write.
    from: 'read-committed',
    anomaly: (o) => o.commits(2) && o.final !== '12,18',
  },
  {
    name: 'G2-item',
    schedule: '1r1 1r2 2r1 2r2 1w1=11 2w2=21 1c 2c',
    from: 'serializable',
    anomaly: bothCommit,
  },
  {
    name: 'G2',
    schedule: '1s 2s 1w3=30 2w4=42 1c 2c',
    from: 'serializable',
    anomaly: (o) => o.commits(1, 2) && o.saw(1, 4).length + o.saw(2, 3).length === 0,
  },
  {
    name: 'G2-two-edges',
    schedule: '1s 2r2 2w2=25 2c 3s 3c 1w1=0 1c',
    from: 'serializable',
    anomaly: (o) => o.commits(1, 2, 3) && o.scans(3)[0] === '10,25',
  },
];

async function run(schedule: string, level: Level, updates?: Case['updates']) {
  const steps = parse(schedule, updates);
  const outcome: Outcome = await execute(INITIAL, steps, () => level);
  const rows = (txn: number): Row[][] =>
    steps.flatMap((step, at) => {
      const answer = outcome.answers[at];
      if (step.txn !== txn || answer === undefined || answer === null) return [];
      return [step.type === 'get' ? [[step.key, answer as number] as Row] : (answer as Row[])];
    });
  const observed: Observed = {
    saw: (txn, key) =>
      rows(txn).flatMap((scan) => scan.flatMap(([at, value]) => (at === `${key}` ? [value] : []))),
    scans: (txn) => rows(txn).map((scan) => scan.map(([, value]) => value).join()),
    commits: (...txns) => txns.every((txn) => outcome.committed.includes(txn)),
    final: Object.values(outcome.final).join(),
  };
  return { ...outcome, observed, order: serialOrder(INITIAL, steps, outcome) };
}

describe.each(LEVELS.filter((level) => level !== 'serial'))('Hermitage at %s', (level) => {
  for (const { name, schedule, updates, from, anomaly } of CASES) {
    // Asserting that weaker levels do show an anomaly proves that its predicate can fire.
    const allowed = LEVELS.indexOf(level) < LEVELS.indexOf(from);
    it(`${allowed ? 'allows' : 'prevents'} ${name}`, async () => {
      const { observed, aborted, order } = await run(schedule, level, updates);
      expect(anomaly(observed)).toBe(allowed);
      // Aborting everything would prevent every anomaly.
      expect(Object.keys(aborted).length).toBeLessThanOrEqual(1);
      if (SERIALIZABLE.includes(level)) expect(order).toBeDefined();
    });
  }
});

it('serial execution runs every Hermitage case in some order, without an abort', async () => {
  for (const { name, schedule, updates } of CASES) {
    const { aborted, order } = await run(schedule, 'serial', updates);
    expect(aborted, name).toEqual({});
    expect(order, name).toBeDefined();
  }
});

it.each([
  ['one stale read', '1s 2r2 2w2=25 2c 1w1=0 1c', []],
  ['a pivot without a cycle', '1r1 2r2 3w2=21 3c 2w1=11 2c 1w3=30 1c', []],
  ['blind writes of one key', '1w1=11 2w1=12 1c 2c', []],
  ['write skew on absent keys', '1r3 2r4 1w4=40 2w3=30 1c 2c', [2]],
  ['a read-only transaction that closes the cycle', '1s 2w2=25 2c 3s 1w1=0 1c 3c', [3]],
  ['inserts beyond a limit', '1s0-9>1 2s0-9>1 1w3=30 2w4=40 1c 2c', []],
  ['inserts beyond a reverse limit', '1s0-9<1 2s0-9<1 1w0=5 2w1=11 1c 2c', []],
  ['inserts within a limit', '1s0-9>1 2s0-9<1 1w3=30 2w0=5 1c 2c', [2]],
  ['inserts when the limit was not reached', '1s0-9>3 2s0-9>3 1w3=30 2w4=40 1c 2c', [2]],
  ['writes of the last key of a limit', '1s0-9>1 2s0-9<1 1d2 2d1 1c 2c', [2]],
  ['a limit of zero', '1s0-9>0 2s0-9>0 1w1=11 2w2=21 1c 2c', []],
  ['a read of an own write', '1w1=11 1r1 2w1=12 2c 1c', []],
])('serializable aborts only to avoid a cycle: %s', async (_, schedule, victims) => {
  const { aborted, blocked, order } = await run(schedule, 'serializable');
  expect(Object.keys(aborted).map(Number)).toEqual(victims);
  expect(blocked).toEqual([]);
  expect(order).toBeDefined();
});

it.each([
  ['G0', '1w1=11 2w1=12 1w2=21 1c 2w2=22 2c', [1], {}],
  ['G1a', '1w1=101 2s 1a 2s 2c', [1], {}],
  ['P4', '1r1 2r1 1w1=11 2w1=11 1c 2c', [2], { 2: 'TXN_DEADLOCK' }],
  ['G2', '1s 2s 1w3=30 2w4=42 1c 2c', [2], { 2: 'TXN_DEADLOCK' }],
])(
  'two-phase locking prevents %s by waiting or by a deadlock',
  async (_, schedule, ...expected) => {
    const { blocked, aborted } = await run(schedule, 'two-phase-locking');
    expect([blocked, aborted]).toEqual(expected);
  },
);
