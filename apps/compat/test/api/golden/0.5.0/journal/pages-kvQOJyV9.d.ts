import { o as JournalRecord } from "./journal-CS9NdPGY.js";
import { Reader } from "@ds/storage";
type Page = readonly JournalRecord[];
declare function eachRecord(pages: AsyncIterable<readonly JournalRecord[]>): AsyncGenerator<JournalRecord, void, undefined>;
export { eachRecord as n, Page as t };
