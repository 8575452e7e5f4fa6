/**
 * Writes the figures of each package's docs/benchmarks.md into the sentences that the READMEs and
 * docs/benchmarks.md show: its main use against the best peer, and its weakest row. Pure.
 */
import { figure } from '../table.ts';
import { figuresIn, withHeadlines } from './blocks.ts';
import { FLOOR, type Ratio, ratiosIn } from './figures.ts';
import { OVERVIEW, PEER_NAMES, SENTENCES, type Sentences } from './sentences.ts';

interface Headlines {
  readonly main: string;
  readonly weakest: string;
}

/** @returns each page that has headlines, by its path, with the figures of the present tables */
export function pagesWithHeadlines(read: (path: string) => string): Map<string, string> {
  const bodies = new Map<string, string>();
  const headlines = new Map<string, Headlines>();
  const summary: string[] = [];
  for (const [name, sentences] of Object.entries(SENTENCES)) {
    const path = `packages/${name}/docs/benchmarks.md`;
    const { main, weakest } = headlinesOf(path, read(path), sentences);
    headlines.set(name, { main, weakest });
    const both = `${main} The weakest result: ${lowerFirst(weakest)}`;
    bodies.set(`packages/${name}/README.md`, both);
    summary.push(`## ${sentences.title}`, `${both} [All results](../${path}).`);
  }
  const overview = (['main', 'weakest'] as const).flatMap((kind) =>
    OVERVIEW[kind].map((name) => `- ${headlines.get(name)![kind]}`),
  );
  bodies.set('README.md', overview.join('\n')).set('docs/benchmarks.md', summary.join('\n\n'));
  return new Map(Array.from(bodies, ([path, body]) => [path, withHeadlines(read(path), body)]));
}

function headlinesOf(path: string, page: string, sentences: Sentences): Headlines {
  const [mainRow, mainSentence] = sentences.main;
  const tables = figuresIn(page).map(({ body }) =>
    ratiosIn(body).filter(({ peer }) => peer !== FLOOR),
  );
  const mains = tables
    .map((ratios) => ratios.filter(({ measure }) => measure === mainRow))
    .find((ratios) => ratios.length > 0);
  if (mains === undefined) throw new Error(`${path} has no row "${mainRow}"`);

  const weakest = lowest(tables.flat());
  const weakSentence = sentences.weak[weakest.measure];
  if (weakSentence === undefined) {
    throw new Error(
      `the weakest row of ${path} is now "${weakest.measure}": give it a sentence in apps/bench/src/pages/sentences.ts, and run npm run bench -- --write --headlines`,
    );
  }
  return {
    main: sentenceFor(mainSentence, lowest(mains)),
    weakest: sentenceFor(weakSentence, weakest),
  };
}

/** Fills in a sentence of sentences.ts, and ends it. */
export function sentenceFor(template: string, row: Ratio): string {
  const filled = template
    .replace('{ours}', amount(row.ours, row.unit))
    .replace('{theirs}', amount(row.theirs, row.unit))
    .replace('{peer}', PEER_NAMES[row.peer] ?? row.peer)
    .replace('{ratio}', row.value.toFixed(1));
  return row.isClear ? `${filled}.` : `${filled}, which is no clear difference.`;
}

function amount(value: number, unit: string): string {
  if (unit.startsWith('%')) return `${figure(value)}%`;
  if (unit.startsWith('thousand/')) return figure(value * 1_000);
  if (unit.startsWith('million/')) return `${figure(value)} million`;
  if (unit.includes('/')) return figure(value);
  return `${figure(value)} ${unit.replace(/^CPU /, '')}`;
}

function lowerFirst(text: string): string {
  return text.charAt(0).toLowerCase() + text.slice(1);
}

function lowest(ratios: readonly Ratio[]): Ratio {
  return ratios.reduce((low, ratio) => (ratio.value < low.value ? ratio : low));
}
