import { r as IndexOptions, t as Index } from "./stored-index-B36c1W3E.js";
declare function tokenize(text: string): string[];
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
}
interface TextShard {
    statistics(query: string, options?: SearchOptions): TextStatistics | Promise<TextStatistics>;
    search(query: string, options?: SearchOptions): SearchResult | Promise<SearchResult>;
}
declare function searchShards(shards: readonly TextShard[], query: string, options?: Omit<SearchOptions, "statistics">): Promise<SearchResult>;
type TextDocument = object;
interface TextIndexOptions extends IndexOptions {
    readonly fields: Readonly<Record<string, number>>;
    readonly stem?: ((word: string) => string) | undefined;
    readonly suffixes?: boolean | undefined;
    readonly maxDocumentLength?: number | undefined;
}
interface TextIndexStatus {
    readonly documents: number;
    readonly words: number;
    readonly segments: number;
    readonly merges: number;
}
interface TextIndex extends Index<TextDocument> {
    search(query: string, options?: SearchOptions): SearchResult;
    statistics(query: string, options?: SearchOptions): TextStatistics;
    status(): TextIndexStatus;
}
declare function openTextIndex(options: TextIndexOptions): Promise<TextIndex>;
export { type SearchHit, type SearchOptions, type SearchResult, type TextDocument, type TextIndex, type TextIndexOptions, type TextIndexStatus, type TextShard, type TextStatistics, openTextIndex, searchShards, tokenize };
