import { describe, expect, it } from 'vitest';
import { findAnomalyViolations, runAnomalies } from '../../src/bank/anomalies.ts';
import { findBankViolations, type Ledger } from '../../src/bank/ledger.ts';

describe("the bank's verdict", () => {
  const ledger = (debits: number, change: Partial<Ledger> = {}): Ledger => ({
    committed: 5,
    aborted: 3,
    unknown: 2,
    acrossShards: 4,
    audits: 3,
    wrongTotals: [],
    errors: [],
    statement: [{ name: 'account/0', shard: 's1', balance: 800, debits }],
    ...change,
  });

  it.for([5, 6, 7])('accepts any outcome of the unknown transfers: %i applied', (debits) => {
    expect(findBankViolations(ledger(debits))).toEqual([]);
  });

  it.for<[string, Ledger]>([
    ['totals of 770, not 800', ledger(5, { wrongTotals: [770] })],
    ['were lost: 1', ledger(4)],
    ['twice or after an abort: 1', ledger(8)],
    ['unexpectedly: corrupt', ledger(5, { errors: ['corrupt'] })],
    ['nothing was verified', ledger(5, { acrossShards: 0 })],
  ])('reports "%s"', ([message, broken]) => {
    expect(findBankViolations(broken)).toEqual([expect.stringContaining(message)]);
  });
});

describe('the anomaly schedules', () => {
  it('show each anomaly at exactly the levels that allow it', async () => {
    const anomalies = await runAnomalies();
    const figures = anomalies.map(({ runs }) => runs.map((run) => run.observed.split(' ').at(-1)));
    expect(figures).toEqual([
      ['230', '200', '200', '200'],
      ['110', '130', '130', '130'],
      ['-100', '-100', '50', '50'],
    ]);
    for (const run of anomalies.flatMap(({ runs }) => runs)) {
      expect(run.occurred).toBe(run.isAllowed);
    }
    expect(findAnomalyViolations(anomalies)).toEqual([]);
  });

  it('report an anomaly at a level that forbids it', () => {
    const run = { occurred: true, isAllowed: false, observed: 'A ends at 110', cost: '' };
    expect(
      findAnomalyViolations([
        { name: 'Lost update', story: '', runs: [{ isolation: 'snapshot', ...run }] },
      ]),
    ).toEqual(['snapshot allowed lost update: A ends at 110']);
  });
});
