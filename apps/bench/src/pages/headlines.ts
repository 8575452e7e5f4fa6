/**
 * The figures that the READMEs repeat from a package's docs/benchmarks.md: its main use against the
 * best peer, and its weakest row.
 */
import { markdownTable } from '../table.ts';
import { figuresIn, withHeadlines } from './blocks.ts';
import { FLOOR, type Ratio, ratiosIn } from './figures.ts';

interface Headline {
  readonly title: string;
  /** The name of the main row. The first table that has it is meant. */
  readonly main: string;
  /** That row, for a reader who has not seen its page. */
  readonly use: string;
}

const HEADLINES: Readonly<Record<string, Headline>> = {
  raft: {
    title: 'Raft',
    main: 'object: puts, 64 callers',
    use: 'puts from 64 callers, on three processes',
  },
  crdt: { title: 'CRDT `Document`', main: 'text, local edit', use: 'typing' },
  hashring: { title: 'Hash ring', main: 'the owner among 3 nodes', use: "finding a key's owner" },
  clock: {
    title: 'Hybrid logical clock',
    main: 'issue a timestamp as text',
    use: 'issuing a timestamp as text',
  },
  saga: {
    title: 'Sagas',
    main: 'one process: orders, 64 in flight',
    use: 'orders per second on PostgreSQL',
  },
  ratelimit: {
    title: 'Rate limiter',
    main: 'Express: added to a request, draft-8 headers',
    use: 'the middleware in Express',
  },
  cache: { title: 'Local cache', main: 'misses, mean of all traces', use: 'misses on real traces' },
  'storage-lsm': { title: 'LSM tree', main: 'durable put', use: 'a durable `put`' },
  'storage-btree': { title: 'B+tree', main: 'get', use: 'a `get`' },
};

/** @returns each README that has headlines, by its path, with the figures of the present pages */
export function currentReadmes(read: (path: string) => string): Map<string, string> {
  const readmes = new Map<string, string>();
  const lines = Object.entries(HEADLINES).map(([name, headline]) => {
    const page = `packages/${name}/docs/benchmarks.md`;
    const { main, weakest } = chosenRatios(page, read(page), headline);
    const row = `“${weakest.measure}” in “${weakest.heading}”`;
    const sentences = [
      `For ${headline.use}, the ratio to ${main.peer} is ${main.text}; above 1, ours is better.`,
      `The weakest row is ${row}, with ${weakest.text} against ${weakest.peer}.`,
      'The brackets give the range over the rounds of the [benchmarks](docs/benchmarks.md).',
    ];
    const readme = `packages/${name}/README.md`;
    readmes.set(readme, withHeadlines(read(readme), sentences.join(' ')));
    return [
      `[${headline.title}](${page})`,
      `${headline.use}, against ${main.peer}: ${main.text}`,
      `${row}, against ${weakest.peer}: ${weakest.text}`,
    ];
  });
  const table = markdownTable(['Ours', 'Main use', 'Weakest row'], lines);
  return readmes.set('README.md', withHeadlines(read('README.md'), table));
}

function chosenRatios(
  path: string,
  page: string,
  { main }: Headline,
): { main: Ratio; weakest: Ratio & { heading: string } } {
  const tables = figuresIn(page).map(({ body, heading }) =>
    ratiosIn(body)
      .filter(({ peer }) => peer !== FLOOR)
      .map((ratio) => ({ ...ratio, heading })),
  );
  const mains = tables
    .map((ratios) => ratios.filter(({ measure }) => measure === main))
    .find((ratios) => ratios.length > 0);
  if (mains === undefined) throw new Error(`${path} has no row "${main}"`);
  return { main: lowest(mains), weakest: lowest(tables.flat()) };
}

function lowest<T extends Ratio>(ratios: readonly T[]): T {
  return ratios.reduce((low, ratio) => (ratio.value < low.value ? ratio : low));
}
