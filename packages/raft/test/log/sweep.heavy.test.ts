import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { type SweepCoverage, sweepLog } from './log-sweep.ts';
import { findLogBug, plantedLogs } from './planted-logs.ts';

simulation(
  'the log keeps synced data and never reports a crash as corruption, wherever a fault occurs',
  { seeds: 100, minSeeds: 30, evidence: expectCoverage },
  (seed) => sweepLog(seed),
);

// In these seeds the fault hits a segment deletion, and only `close` follows it.
it.each([21_011, 21_342])(
  'close reports a background failure that no call has seen (seed %i)',
  async (seed) => {
    await sweepLog(seed);
  },
);

// These seeds replace a segment's entries in a record that a power loss then discards.
it.each([29_417, 29_419])(
  'entries are kept until their replacement is durable (seed %i)',
  async (seed) => {
    await sweepLog(seed);
  },
);

// In these seeds the first read of a segment header fails.
it.each([3_866_248_805, 3_866_248_806])(
  'a read error is not mistaken for corruption (seed %i)',
  async (seed) => {
    await sweepLog(seed);
  },
);

// These seeds tear a new segment between its first two records, and then compact the log.
it.each([4_001_242, 4_001_277])(
  'watermarks survive a torn segment start (seed %i)',
  async (seed) => {
    await sweepLog(seed);
  },
);

/** Asserts that faults were injected into every kind of disk call. */
function expectCoverage(runs: readonly SweepCoverage[]): void {
  const met = new Set(runs.flatMap((coverage) => Object.keys(coverage)));
  const calls = ['open', 'write', 'preallocate', 'datasync', 'syncDirectory', 'remove', 'read'];
  for (const call of calls) expect(met).toContain(`${call} crash`);
}

/** A seed that exposes each bug. `npm run planted` searches from 1. */
const KNOWN: Readonly<Record<string, number>> = {
  'a segment is deleted before its successor is durable': 195,
  'a segment is deleted while its entries are in use': 1,
  'a corrupt log is truncated like a torn one': 1,
  'a torn log is reported as corrupt': 2,
  'the page cache is trusted after a failed sync': 126,
  'the names of segments are not synced': 1,
  'a torn tail is not zeroed before the next write': 2024,
  'a log sync is reported before it completes': 1,
};

/** Further seeds to try, in case a workload change has shifted the runs. */
const BUDGET = 300;

describe('the disk fault sweep detects that', () => {
  it.each(plantedLogs)('$name', async (bug) => {
    const { caught } = await findLogBug(bug, {
      firstSeed: KNOWN[bug.name]!,
      seeds: BUDGET,
      signal: new AbortController().signal,
      progress: () => {},
    });
    expect(caught).toBe(true);
  });
});
