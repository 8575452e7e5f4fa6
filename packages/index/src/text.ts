export type {
  SearchHit,
  SearchOptions,
  SearchResult,
  TextStatistics,
} from './text/bm25-ranking.ts';
export type { FacetCount } from './text/filters-and-facets.ts';
export type { TextMatch } from './text/highlight.ts';
export { searchShards, type TextShard } from './text/search-shards.ts';
export {
  type HighlightingTextIndex,
  openTextIndex,
  type TextDocument,
  type TextIndex,
  type TextIndexOptions,
  type TextIndexStatus,
} from './text/text-index.ts';
export { tokenize } from './text/tokenizer.ts';
