/**
 * A package's docs/benchmarks.md is the source of its figures. The root README and the package's own
 * repeat two of them, each as `4.43 (2.94 to 5.16)`: the main use, and then the weakest row.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { ROOT } from '../setup/workspace.mjs';

interface Headline {
  /** The start of a ratio's name. The first ratio with such a name is meant. */
  readonly main: string;
  readonly weakest: string;
  /** Ratios on the page that do not compare this package with another system. */
  readonly unrelated?: RegExp;
  /** Another package whose page also measures this one, and the names of those ratios. */
  readonly alsoIn?: readonly [name: string, ratios: RegExp];
}

const HEADLINES: Readonly<Record<string, Headline>> = {
  raft: {
    main: 'object: puts, 64 callers',
    weakest: 'store: puts, 1 caller, cold',
    unrelated: /in flight/,
  },
  crdt: { main: 'text, local edit', weakest: 'story, first open' },
  hashring: { main: 'the owner among 3 nodes', weakest: 'a ring of 3 nodes is made (row 2)' },
  clock: { main: 'issue a timestamp as text', weakest: 'hybrid timestamp, real clock' },
  saga: { main: 'orders per second', weakest: "a lone order's median latency (row 2)" },
  ratelimit: { main: 'what the middleware adds', weakest: 'one caller' },
  cache: { main: '`fetch`, hit', weakest: '`fetch`, miss whose loader reads `signal` (ratio 2)' },
  'storage-lsm': {
    main: '`put`, each awaited',
    weakest: 'run with `openLsm`',
    alsoIn: ['storage-btree', /openLsm/],
  },
  'storage-btree': { main: '`get`', weakest: '`refresh` and `get`', unrelated: /openLsm/ },
};

const FIGURE = /[\d.]+ \([\d.]+ to [\d.]+\)/g;
/** A table has the range in brackets, or in the next cell. */
const RATIO_IN_TABLE = /([\d.]+)(?: \(| \| |; )([\d.]+ to [\d.]+)/g;

interface Ratio {
  /** The row's first cell. A repeated row adds `(row 2)`, and a row's second ratio `(ratio 2)`. */
  readonly name: string;
  readonly value: number;
  readonly figure: string;
  /** The file and line. */
  readonly place: string;
}

function linesOf(file: string): string[] {
  return readFileSync(join(ROOT, file), 'utf8').split('\n');
}

function ratiosOf(packageName: string): Ratio[] {
  const file = `packages/${packageName}/docs/benchmarks.md`;
  const rowCounts = new Map<string, number>();
  const suffix = (word: string, nth: number): string => (nth > 1 ? ` (${word} ${nth})` : '');

  return linesOf(file).flatMap((line, index) => {
    if (!line.startsWith('|')) return [];
    const title = line.split('|')[1]!.trim();
    const nthRow = (rowCounts.get(title) ?? 0) + 1;
    rowCounts.set(title, nthRow);
    return [...line.matchAll(RATIO_IN_TABLE)].map(([, value, range], column) => ({
      name: title + suffix('row', nthRow) + suffix('ratio', column + 1),
      value: Number(value),
      figure: `${value} (${range})`,
      place: `${file}:${index + 1}`,
    }));
  });
}

/** Says how to correct the figures in the chosen lines of `file`. */
function corrections(file: string, isChosen: (line: string) => boolean, wanted: Ratio[]): string[] {
  const found = linesOf(file).flatMap((line, index) =>
    isChosen(line) ? (line.match(FIGURE) ?? []).map((figure) => ({ figure, line: index + 1 })) : [],
  );
  if (found.length !== wanted.length) {
    const figures = wanted.map(({ figure, name }) => `"${figure}" for "${name}"`);
    return [`${file}: give exactly two figures, ${figures.join(' and then ')}`];
  }

  return found.flatMap(({ figure, line }, index) => {
    const source = wanted[index]!;
    if (figure === source.figure) return [];
    return `${file}:${line}: replace "${figure}" with "${source.figure}", from ${source.place}`;
  });
}

describe.each(Object.entries(HEADLINES))('the figures of %s', (packageName, headline) => {
  const { unrelated, alsoIn } = headline;
  const ratios = [
    ...ratiosOf(packageName).filter(({ name }) => !unrelated?.test(name)),
    ...(alsoIn ? ratiosOf(alsoIn[0]).filter(({ name }) => alsoIn[1].test(name)) : []),
  ];

  function named(start: string): Ratio {
    const ratio = ratios.find(({ name }) => name.startsWith(start));
    if (ratio) return ratio;
    const names = ratios.map(({ name }) => `"${name}"`).join(', ');
    throw new Error(`No row "${start}" has a ratio and a range. In HEADLINES, use one of ${names}`);
  }

  it('are the same in both READMEs as in its benchmarks', () => {
    const wanted = [named(headline.main), named(headline.weakest)];
    const link = `](packages/${packageName}/docs/benchmarks.md)`;
    const changes = [
      ...corrections('README.md', (line) => line.includes(link), wanted),
      ...corrections(`packages/${packageName}/README.md`, () => true, wanted),
    ];
    if (changes.length > 0) expect.fail(changes.join('\n'));
  });

  it('include its weakest row', () => {
    const lowest = ratios.reduce((a, b) => (b.value < a.value ? b : a));
    if (named(headline.weakest).value === lowest.value) return;
    expect.fail(
      `The weakest row is now "${lowest.name}" (${lowest.place}). Enter that name as \`weakest\` in ` +
        `HEADLINES, and describe the row with "${lowest.figure}" as the second figure in README.md ` +
        `and packages/${packageName}/README.md.`,
    );
  });
});
