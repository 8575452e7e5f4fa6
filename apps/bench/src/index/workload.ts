/** The same operations for every contender. Times are wall-clock, and include syncs. */
import { drawOne, seededRandom } from '@ds/sim';
import type { RoundReport } from '../bench.ts';
import { isSelected } from '../contender.ts';
import type { Definition } from './datasets.ts';

export const ROWS = {
  indexing: 'a. index WordNet',
  query: 'b. two-word query',
  rareQuery: 'c. two-word query, rare words',
  reopen: 'd. reopen and query',
  reopenCompacted: 'd. reopen and query, after compaction',
  nearest: 'e. ten nearest cities',
  neighbors: 'f. neighbors of an airport',
  parquet: 'g. two columns of 3 million rows',
} as const;

export const BATCH = 1_000;
const QUERIES = 90;
const RARE_OCCURRENCES = 100;

export type Figures = Record<string, number>;

export interface TextSubject {
  /** Durably, if the subject is on disk. */
  add(batch: readonly Definition[]): unknown;
  /** The ten best documents with both words. Returns their number. */
  search(words: readonly string[]): number;
  /** Not timed: closes, or saves to a file. */
  close(): unknown;
  open(): unknown;
  /** Not timed: leaves no log to replay. */
  compact?(): unknown;
}

export async function elapsedMs(run: () => unknown): Promise<number> {
  const start = performance.now();
  await run();
  return performance.now() - start;
}

/** The mean over all inputs, after a warm-up on the first third. Each must find something. */
export function meanMicroseconds<T>(inputs: readonly T[], run: (input: T) => number): number {
  for (const input of inputs.slice(0, inputs.length / 3)) run(input);
  const start = performance.now();
  const empty = inputs.filter((input) => run(input) === 0);
  const elapsed = performance.now() - start;
  if (empty.length > 0) throw new Error(`nothing was found for ${JSON.stringify(empty[0])}`);
  return (1_000 * elapsed) / inputs.length;
}

export function sample<T>(items: readonly T[], count: number): T[] {
  const random = seededRandom(1);
  return Array.from({ length: count }, () => drawOne(random, items));
}

const wordsOf = ({ body }: Definition): string[] =>
  body.split(' ').filter((word) => /^[a-z]+$/.test(word));

/** Two different words of one definition, so that words are as frequent as in the text. */
export function wordPairs(
  corpus: readonly Definition[],
  accepts = (_: string) => true,
): string[][] {
  const random = seededRandom(2);
  const pairs: string[][] = [];
  while (pairs.length < QUERIES) {
    const words = wordsOf(drawOne(random, corpus)).filter(accepts);
    const pair = words.length < 2 ? [] : [drawOne(random, words), drawOne(random, words)];
    if (pair[0] !== pair[1]) pairs.push(pair);
  }
  return pairs;
}

export async function measureText(
  load: () => Iterable<Definition>,
  subject: TextSubject,
): Promise<Figures> {
  if (!isSelected(ROWS.indexing, ROWS.query, ROWS.rareQuery, ROWS.reopen)) return {};
  const corpus = [...load()];
  const counts = new Map<string, number>();
  for (const each of corpus)
    for (const word of wordsOf(each)) counts.set(word, (counts.get(word) ?? 0) + 1);
  const pairs = wordPairs(corpus);
  const rarePairs = wordPairs(corpus, (word) => counts.get(word)! <= RARE_OCCURRENCES);
  await subject.open();
  const figures: Figures = {
    [ROWS.indexing]: await elapsedMs(async () => {
      for (let at = 0; at < corpus.length; at += BATCH)
        await subject.add(corpus.slice(at, at + BATCH));
    }),
    [ROWS.query]: meanMicroseconds(pairs, subject.search),
    [ROWS.rareQuery]: meanMicroseconds(rarePairs, subject.search),
  };
  const reopen = async (): Promise<number> => {
    await subject.close();
    return elapsedMs(async () => {
      await subject.open();
      if (subject.search(rarePairs[0]!) === 0) throw new Error('the reopened index is empty');
    });
  };
  figures[ROWS.reopen] = await reopen();
  await subject.compact?.();
  figures[ROWS.reopenCompacted] = subject.compact ? await reopen() : figures[ROWS.reopen]!;
  return figures;
}

/** Near cities, but not on them. */
export function centers(
  points: readonly { lat: number; lon: number }[],
): { lat: number; lon: number }[] {
  return sample(points, 1_500).map(({ lat, lon }) => ({ lat: lat * 0.999, lon: lon * 0.999 }));
}

export function report(
  name: string,
  version: string,
  configuration: string,
  figures: Figures,
): void {
  console.log(JSON.stringify({ name, version, configuration, figures } satisfies RoundReport));
}
