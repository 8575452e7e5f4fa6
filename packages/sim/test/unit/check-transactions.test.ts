import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDataRequired } from '@ds/internal/outside-data';
import { checkTransactions, type RecordedTransaction, type TransactionLevel } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { parse } from './transaction-notation.ts';

interface Known {
  appends: {
    id: string;
    times: string;
    transactions: string[];
    weakestViolated: string | null;
    holds: string[];
  }[];
  registers: { id: string; sessions: string[][]; holds: string[] }[];
}

const root = fileURLToPath(new URL('../../../../', import.meta.url));
const file = `${process.env.DS_DATA ?? `${root}../shared/data`}/transactions/histories.json`;
const holding = (history: RecordedTransaction[], levels: Record<string, TransactionLevel>) =>
  Object.fromEntries(
    Object.entries(levels).map(([name, level]) => [name, checkTransactions(history, { level }).ok]),
  );
const expected = (holds: string[], levels: object) =>
  Object.fromEntries(Object.keys(levels).map((name) => [name, holds.includes(name)]));

describe.skipIf(!existsSync(file) && !isDataRequired)('the recorded verdicts', () => {
  const known = (): Known => JSON.parse(readFileSync(file, 'utf8'));

  it('hold for list-append histories', () => {
    const levels = {
      rc: 'read-committed',
      si: 'snapshot',
      'session-si': 'session-snapshot',
      'strong-si': 'strong-snapshot',
      ser: 'serializable',
      'session-ser': 'session-serializable',
      'strict-ser': 'strict-serializable',
    } as const;
    expect(known().appends).not.toHaveLength(0);
    for (const { id, times, transactions, weakestViolated, holds } of known().appends) {
      const sessions = times.split(':')[1]?.split(',');
      const history = transactions.map((text, index) => ({
        ...parse(text),
        process: sessions?.[index],
        ...(times !== 'none' && { start: 2 * index, end: 2 * index + 1 }),
      }));
      const rc = /^read (un)?committed$/.test(weakestViolated ?? '') ? [] : ['rc'];
      expect(holding(history, levels), id).toEqual(expected([...rc, ...holds], levels));
    }
  });

  it('hold for register histories', () => {
    const levels = {
      rc: 'read-committed',
      ra: 'read-atomic',
      cc: 'causal',
      pc: 'prefix',
      si: 'session-snapshot',
      ser: 'session-serializable',
    } as const;
    expect(known().registers).not.toHaveLength(0);
    for (const { id, sessions, holds } of known().registers) {
      const history = sessions.flatMap((texts, process) =>
        texts.map((text) => ({ ...parse(text, 'register'), process })),
      );
      expect(holding(history, levels), id).toEqual(expected(holds, levels));
    }
  });
});

/** One session, one transaction after another. */
const sequential = (text: string) =>
  text.split(' ').map((each, index) => ({
    ...parse(each, text.includes('w') ? 'register' : 'list'),
    process: 0,
    start: 2 * index,
    end: 2 * index + 1,
  }));

describe('checkTransactions', () => {
  it.each<[string, TransactionLevel, string]>([
    ['G0', 'read-committed', 'ap1aq2 ap3aq4 rp13rq42'],
    ['G0', 'read-committed', 'ap1ap2 ap3 rp132'],
    ['G1a', 'read-committed', '!ap1 ap2 rp12'],
    ['G1b', 'read-committed', 'ap1ap2 rp1'],
    ['G1b', 'read-committed', 'wp1wp2 rp1'],
    ['G1c', 'read-committed', 'ap1rq2 aq2rp1'],
    ['internal', 'read-committed', 'ap1rp'],
    ['internal', 'read-committed', 'rp1ap1'],
    ['internal', 'snapshot', 'ap1 rprp1'],
    ['invented-value', 'read-committed', 'ap1 rp71'],
    ['duplicate-element', 'read-committed', 'ap1 rp11'],
    ['incompatible-order', 'read-committed', 'ap1 ap2 rp12 rp21'],
    ['incompatible-order', 'read-committed', 'ap1ap2 ap3 rp213'],
    ['lost-append', 'read-committed', 'ap1ap2 rp2'],
    ['lost-append', 'read-committed', 'ap1ap2 ap3 rp13'],
    ['lost-update', 'snapshot', 'rpap1 rpap2'],
    ['G-single', 'snapshot', '?ap1aq2 rp1rq'],
    ['G-nonadjacent', 'snapshot', 'ap1 aq2 rp1rq rq2rp'],
    ['G2', 'serializable', 'rpaq1 rqap2'],
    ['G-single-session', 'session-snapshot', 'ap1 rp'],
    ['G0-session', 'session-serializable', 'ap1 ap2 rp21'],
    ['non-monotonic-read', 'read-committed', 'wp1 wp2 rp2rp1'],
    ['fractured-read', 'read-atomic', '?wp1wq2 rq0rp1'],
    ['causality-violation', 'causal', '?wp1 rp1wq2 rp0'],
    ['no-version-order', 'snapshot', 'rqap1ar2 rrap3aq4'],
  ])('reports %s at %s in %s', (anomaly, level, text) => {
    expect(checkTransactions(sequential(text), { level })).toMatchObject({
      ok: false,
      verdict: 'violated',
      anomaly,
    });
  });

  it('prints the shortest cycle, in which real-time order is one step', () => {
    const history = sequential('ap1 aq1 aq2 aq3 rq123rp').map((each, process) => ({
      ...each,
      process,
    }));
    const { cycle, message } = checkTransactions(history, { level: 'strict-serializable' });
    expect(cycle).toEqual([
      { from: 0, to: 4, kind: 'realtime' },
      { from: 4, to: 0, kind: 'rw', key: 'p' },
    ]);
    expect(message?.split('\n')).toEqual([
      'G-single-realtime violates strict-serializable: a cycle of 2 transactions',
      '  T0 -realtime-> T4: T0 ended before T4 started',
      '  T4 -rw-> T0: T4 read "p" without the write of T0',
      'where',
      '  T0 (committed, process 0, start 0, end 1): append "p" 1',
      '  T4 (committed, process 4, start 8, end 9): read "q" [1, 2, 3]; read "p" []',
    ]);
  });

  it('prefers a short cycle to an earlier long one', () => {
    const history = sequential('rpaq1 rqas1 rsap1 rtau1 ruat1');
    const { cycle } = checkTransactions(history, { level: 'serializable' });
    expect(cycle?.map(({ from }) => from)).toEqual([3, 4]);
  });

  it('lets an unknown outcome commit late or never', () => {
    for (const text of ['?ap1 rp rp1', '?ap1 rp']) {
      expect(checkTransactions(sequential(text), { level: 'strict-serializable' }).ok).toBe(true);
    }
  });

  it('answers unknown when the search runs out of steps', () => {
    const history = sequential('wp1 wp2 rp1');
    expect(checkTransactions(history, { level: 'serializable', maxSteps: 1 })).toMatchObject({
      ok: 'unknown',
      verdict: 'undecided',
      message: expect.stringContaining('raise maxSteps'),
    });
    expect(checkTransactions(history, { level: 'serializable' }).ok).toBe(true);
  });

  const doing = (...operations: unknown[]) => [{ outcome: 'committed', operations }];
  it.each<[unknown, ErrorConstructor, string]>([
    [undefined, TypeError, 'history must be an array'],
    [[null], TypeError, 'history[0] must be an object'],
    [new Array(1), TypeError, 'history[0] must be an object'],
    [[{ outcome: 'ok', operations: [] }], RangeError, 'history[0].outcome'],
    [[{ outcome: 'aborted' }], TypeError, 'history[0].operations'],
    [[{ ...parse(''), begin: 1 }], TypeError, 'unknown field "begin"'],
    [[{ ...parse(''), process: {} }], TypeError, 'history[0].process'],
    [[{ ...parse(''), start: Number.NaN }], RangeError, 'history[0].start'],
    [[{ ...parse(''), start: 2, end: 1 }], RangeError, 'history[0].end'],
    [doing({ type: 'put', key: 'p', value: 1 }), RangeError, 'operations[0].type'],
    [doing({ type: 'read', key: new Uint8Array(1) }), TypeError, 'operations[0].key'],
    [doing({ type: 'read', key: 'p', values: [1] }), TypeError, 'unknown field "values"'],
    [doing({ type: 'read', key: 'p', value: [{}] }), TypeError, 'operations[0].value'],
    [doing({ type: 'append', key: 'p' }), TypeError, 'operations[0].value'],
    [[parse('!ap1'), parse('ap1')], RangeError, 'a second time'],
    [[parse('ap1wp2')], TypeError, 'uses the list "p" as a register'],
  ])('rejects malformed history %#', (history, type, text) => {
    const check = () => checkTransactions(history as never, { level: 'snapshot' });
    expect(check).toThrow(type);
    expect(check).toThrow(text);
  });

  it('requires a known level', () => {
    expect(() => checkTransactions([], undefined as never)).toThrow('level');
    expect(() => checkTransactions([], { level: 'toString' as never })).toThrow(RangeError);
  });
});
