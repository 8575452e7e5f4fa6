/** The columns of the comparison, for the terminal and the page. */
import type { AnomalyResult } from './bank/anomalies.ts';
import type { Result } from './verdict.ts';

export interface Column {
  readonly group: string;
  readonly heading: string;
  readonly meaning: string;
  text(result: Result): string;
  /** Whether the figure is a cost of this topology, which the page highlights. */
  isCost?(result: Result): boolean;
}

const percent = (share: number | null): string =>
  share === null ? '-' : `${Math.round(100 * share)}%`;
const ms = (time: number | null): string =>
  time === null ? '-' : `${time.toFixed(time < 10 ? 1 : 0)} ms`;

export const COLUMNS: readonly Column[] = [
  {
    group: 'Consistency',
    heading: 'Lost writes',
    meaning: 'acknowledged, but missing at the end',
    text: ({ lostWrites, acknowledgedWrites, listedLostWrites: listed }) =>
      `${lostWrites} of ${acknowledgedWrites}${listed > 0 ? `, ${listed} listed` : ''}`,
    isCost: (row) => row.lostWrites > 0,
  },
  {
    group: 'Consistency',
    heading: 'Stale reads',
    meaning: 'missed an earlier write',
    text: (row) => `${row.staleReads} of ${row.reads}`,
    isCost: (row) => row.staleReads > 0,
  },
  {
    group: 'Consistency',
    heading: 'Conflicts',
    meaning: 'detected, then retried or merged',
    text: (row) => `${row.conflicts}`,
  },
  {
    group: 'Availability',
    heading: 'Write gap',
    meaning: 'longest time without any write',
    text: (row) => ms(row.writeGapMs),
    isCost: (row) => row.writeGapMs > 500,
  },
  {
    group: 'Availability',
    heading: 'Majority',
    meaning: 'writes accepted in a partition',
    text: (row) => percent(row.majorityAvailability),
    isCost: (row) => (row.majorityAvailability ?? 1) < 0.5,
  },
  {
    group: 'Availability',
    heading: 'Minority',
    meaning: 'the same, on the isolated node',
    text: (row) => percent(row.minorityAvailability),
    isCost: (row) => (row.minorityAvailability ?? 1) < 0.5,
  },
  {
    group: 'Write latency',
    heading: 'p50',
    meaning: 'without faults',
    text: (row) => ms(row.p50Ms),
  },
  {
    group: 'Write latency',
    heading: 'p99',
    meaning: 'without faults',
    text: (row) => ms(row.p99Ms),
  },
  {
    group: 'Write latency',
    heading: 'Slow p50',
    meaning: 'with one slow node',
    text: (row) => ms(row.slowP50Ms),
  },
];

export function formatTable(results: readonly Result[]): string[] {
  return align([
    ['Topology', ...COLUMNS.map(({ heading }) => heading)],
    ...results.map((result) => [result.topology, ...COLUMNS.map(({ text }) => text(result))]),
  ]);
}

export function formatAnomalies(anomalies: readonly AnomalyResult[]): string[] {
  return align([
    ['On one store', ...anomalies[0]!.runs.map(({ isolation }) => isolation)],
    ...anomalies.map(({ name, runs }) => [
      name,
      ...runs.map(({ occurred }) => (occurred ? 'occurred' : 'prevented')),
    ]),
  ]);
}

function align(rows: readonly (readonly string[])[]): string[] {
  const pad = (cell: string, column: number): string => {
    const width = Math.max(...rows.map((row) => row[column]!.length));
    return column === 0 ? cell.padEnd(width) : cell.padStart(width);
  };
  return rows.map((row) => row.map(pad).join('  '));
}
