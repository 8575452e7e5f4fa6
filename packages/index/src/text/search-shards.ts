/**
 * One ranking over several text indexes. Scores from separate indexes are not comparable, because
 * each knows only its own frequencies. So the first round sums the shards' statistics, and the
 * second scores every shard against the sum.
 */
import { argument, arrayOf, checkOptions, object, text } from '@ds/internal';
import { invalidQuery } from '../errors.ts';
import {
  compareHits,
  DEFAULT_LIMIT,
  SEARCH_FIELDS,
  type SearchOptions,
  type SearchResult,
  type TextStatistics,
} from './bm25-ranking.ts';
import { sumFacets } from './filters-and-facets.ts';

/** A `TextIndex`, or a stub for a remote one. Arguments and results are plain JSON. */
export interface TextShard {
  /** The first round: returns this shard's part of the collection's statistics. */
  statistics(query: string, options?: SearchOptions): TextStatistics | Promise<TextStatistics>;
  /** The second round: searches with the sum of all shards' statistics. */
  search(query: string, options?: SearchOptions): SearchResult | Promise<SearchResult>;
}

const SHARDS = arrayOf(object<TextShard>('a text index', 'statistics', 'search'));

/**
 * Returns the hits and scores that one index over all documents would. Shards must have the same
 * definition and disjoint ids. Rejects if any shard does.
 */
export async function searchShards(
  shards: readonly TextShard[],
  query: string,
  options?: Omit<SearchOptions, 'statistics'>,
): Promise<SearchResult> {
  argument('searchShards: the shards', shards, SHARDS);
  argument('searchShards: the query', query, text);
  const { statistics: _, ...fields } = SEARCH_FIELDS;
  const {
    limit = DEFAULT_LIMIT,
    offset = 0,
    ...rest
  } = checkOptions('searchShards', options, fields);
  const parts = await Promise.all(shards.map(async (shard) => shard.statistics(query, rest)));
  const sum = (of: (part: TextStatistics) => number): number =>
    parts.reduce((total, part) => total + of(part), 0);
  const statistics = {
    documents: sum(({ documents }) => documents),
    words: sum(({ words }) => words),
    frequencies: parts[0]?.frequencies.map((_, at) => sum((part) => part.frequencies[at]!)) ?? [],
  };
  const each = { ...rest, statistics, limit: offset + limit };
  const results = await Promise.all(shards.map(async (shard) => shard.search(query, each)));
  const hits = results.flatMap((result) => result.hits).sort(compareHits);
  const total = results.reduce((count, result) => count + result.total, 0);
  const page = { hits: hits.slice(offset, offset + limit), total };
  if (rest.facets === undefined) return page;
  const facets = rest.facets.map((name) => {
    const counts = results.map((result) => result.facets?.[name]);
    if (counts.includes(undefined))
      throw invalidQuery(`a shard returned no facet '${name}'; pass the options on to its index`);
    return [name, sumFacets(counts.flatMap((each) => each!))];
  });
  return { ...page, facets: Object.fromEntries(facets) };
}
