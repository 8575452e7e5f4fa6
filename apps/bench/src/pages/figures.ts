/** From a run to the table of a page, and from that table back to its ratios. Pure. */
import type { Result, Row } from '../bench.ts';
import { figure, markdownTable } from '../table.ts';

/** One run of a command. The output of an alternative mode is an object of named figures. */
export interface Run {
  readonly machine: string;
  readonly date: string;
  readonly output: Result | object;
}

/** A line of a table that compares us with another contender. */
export interface Ratio {
  readonly measure: string;
  readonly unit: string;
  readonly ours: number;
  readonly peer: string;
  readonly theirs: number;
  /** Above 1, ours is better. */
  readonly value: number;
  /** False if each side has won a round. */
  readonly isClear: boolean;
}

/** The baseline that does only the unavoidable part of the work. It is no library, so it is not a peer. */
export const FLOOR = 'floor';

const RATIO = 'Ratio (range over rounds)';
/** The start of a row's name that only serves `--rows`. */
const SELECTOR = /^([a-z]\.|README:) /;
const AND = new Intl.ListFormat('en-GB');

/** The table of the rows whose names match `chosen`, and a line about the run. */
export function figuresOf({ machine, date, output }: Run, chosen: RegExp): string {
  const where = `on ${machine} (${date.slice(0, 10)})`;
  if (!('contenders' in output)) {
    const lines = namedFigures(output).filter(([name]) => chosen.test(name));
    return `${markdownTable(['Measure', 'Figure'], someOf(lines, chosen))}\n\nOne run ${where}.`;
  }

  const rows = someOf(
    output.rows.filter(({ name }) => chosen.test(name)),
    chosen,
  );
  const peers = output.contenders
    .filter(({ name }) => rows.some(({ peerName }) => peerName === name))
    .map(({ name, version }) => {
      if (name === FLOOR) return 'the floor';
      // Other baselines are part of the benchmark too, and have no release of their own.
      return machine.endsWith(version) || version === 'workspace' ? name : `${name} ${version}`;
    });
  const method = output.rounds > 1 ? `Medians of ${output.rounds} alternating rounds` : 'One round';
  const about = `${method} ${where}, against ${AND.format(peers)}. A ratio above 1 favours ours.`;
  return `${comparisons(rows, output.rounds > 1)}\n\n${about}`;
}

function someOf<T>(rows: readonly T[], chosen: RegExp): readonly T[] {
  if (rows.length === 0) throw new Error(`the run has no row that matches ${chosen}`);
  return rows;
}

/** A lone peer is named in the head. Several get a line each, under the first line of the measure. */
function comparisons(rows: readonly Row[], hasRange: boolean): string {
  const peers = new Set(rows.map(({ peerName }) => peerName));
  const lines = rows.map((row, index) => {
    const previous = rows[index - 1];
    const isRepeated = previous?.name === row.name && previous.unit === row.unit;
    const ours = [row.name.replace(SELECTOR, ''), row.unit, figure(row.ours)];
    return [
      ...(isRepeated ? ['', '', ''] : ours),
      ...(peers.size > 1 ? [row.peerName] : []),
      figure(row.peer),
      ratioOf(row, hasRange),
    ];
  });
  const theirs = peers.size > 1 ? ['Against', 'Its figure'] : peers;
  return markdownTable(['Measure', 'Unit', 'Ours', ...theirs, hasRange ? RATIO : 'Ratio'], lines);
}

/** A count of zero, such as of errors, has no ratio. */
function ratioOf({ ours, peer, ratio, spread }: Row, hasRange: boolean): string {
  if (ours === 0 || peer === 0) return '';
  const [value, low, high] = [ratio, ...spread].map((each) => each.toFixed(each < 10 ? 2 : 1));
  return hasRange ? `${value} (${low} to ${high})` : value!;
}

/** The leaves of an object, each named by its path. */
function namedFigures(object: object, prefix = ''): [name: string, figure: string][] {
  return Object.entries(object).flatMap(([key, value]): [string, string][] => {
    if (typeof value === 'object') return namedFigures(value, `${prefix}${key}: `);
    return [[prefix + key, typeof value === 'number' ? figure(value) : String(value)]];
  });
}

/** The ratios over several rounds in a text that `figuresOf` has written. */
export function ratiosIn(figures: string): Ratio[] {
  const [head, , ...lines] = figures
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .map((line) =>
      line
        .split('|')
        .map((cell) => cell.trim())
        .slice(1, -1),
    );
  if (head?.at(-1) !== RATIO) return [];

  const numbersIn = (cell: string): number[] =>
    Array.from(cell.replaceAll(',', '').matchAll(/[\d.]+/g), Number);
  let first = head;
  return lines.flatMap((cells) => {
    if (cells[0] !== '') first = cells;
    const [value, low, high] = numbersIn(cells.at(-1)!);
    if (value === undefined) return [];
    return {
      measure: first[0]!,
      unit: first[1]!,
      ours: numbersIn(first[2]!)[0]!,
      peer: (head[3] === 'Against' ? cells : head)[3]!,
      theirs: numbersIn(cells.at(-2)!)[0]!,
      value,
      isClear: low! > 1 || high! < 1,
    };
  });
}
