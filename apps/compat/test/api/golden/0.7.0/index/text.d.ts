import { r as Filter } from "./filter-B8aJp1e8.js";
import { r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
import { Transaction } from "@ds/storage";
declare function tokenize(text: string): string[];
interface FacetCount {
    readonly value: string | number | boolean | null;
    readonly count: number;
}
interface TextStatistics {
    readonly documents: number;
    readonly words: number;
    readonly frequencies: readonly number[];
}
interface SearchOptions {
    readonly syntax?: "query" | "all" | "any" | "typeahead" | undefined;
    readonly limit?: number | undefined;
    readonly offset?: number | undefined;
    readonly weights?: Readonly<Record<string, number>> | undefined;
    readonly where?: Filter | undefined;
    readonly facets?: readonly string[] | undefined;
    readonly maxPostings?: number | undefined;
    readonly statistics?: TextStatistics | undefined;
}
interface SearchHit {
    readonly id: string;
    readonly score: number;
}
interface SearchResult {
    readonly hits: SearchHit[];
    readonly total: number;
    readonly facets?: Record<string, FacetCount[]>;
}
interface TextMatch {
    readonly field: string;
    readonly item: number;
    readonly start: number;
    readonly end: number;
    readonly text: string;
}
interface TextShard {
    statistics(query: string, options?: SearchOptions): TextStatistics | Promise<TextStatistics>;
    search(query: string, options?: SearchOptions): SearchResult | Promise<SearchResult>;
}
declare function searchShards(shards: readonly TextShard[], query: string, options?: Omit<SearchOptions, "statistics">): Promise<SearchResult>;
type TextDocument = object;
interface TextIndexOptions extends IndexOptions {
    readonly fields: Readonly<Record<string, number>>;
    readonly filters?: readonly string[] | undefined;
    readonly partitionBy?: string | undefined;
    readonly tokenize?: ((text: string) => readonly string[]) | undefined;
    readonly analyzerVersion?: string | undefined;
    readonly stem?: ((word: string) => string) | undefined;
    readonly suffixes?: boolean | undefined;
    readonly maxDocumentLength?: number | undefined;
}
interface TextIndexStatus {
    readonly documents: number;
    readonly words: number;
    readonly segments: number;
    readonly merges: number;
    readonly format?: number;
}
interface TextIndex extends Index<TextDocument> {
    search(query: string, options?: SearchOptions): SearchResult;
    statistics(query: string, options?: SearchOptions): TextStatistics;
    status(): TextIndexStatus;
}
interface HighlightingTextIndex extends TextIndex {
    highlight(query: string, document: TextDocument, options?: Pick<SearchOptions, "syntax">): TextMatch[];
}
declare function openTextIndex(options: TextIndexOptions): Promise<HighlightingTextIndex>;
export { type FacetCount, type HighlightingTextIndex, type SearchHit, type SearchOptions, type SearchResult, type TextDocument, type TextIndex, type TextIndexOptions, type TextIndexStatus, type TextMatch, type TextShard, type TextStatistics, openTextIndex, searchShards, tokenize };
