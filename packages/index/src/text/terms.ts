/**
 * The terms of the dictionary. A term is UTF-8 with one character per byte, so that strings sort as
 * their keys do. Terms other than words start with a control character, and none contains NUL.
 */
import { crc32 } from '@ds/internal';
import { textOf, utf8 } from '../encoding.ts';
import { NOT_ASCII } from './tokenizer.ts';

export const REVERSED = '\x01';
export const STEMMED = '\x02';
export const BIGRAM = '\x03';
export const KEYWORD = '\x04';
export const PARTITION = '\x05';
/** The lower bound of the terms that are words. */
export const FIRST_WORD = ' ';
/** Joins the parts of a term. UTF-8 never has this byte. */
export const PART_END = '\xff';

/**
 * The prefix that each partition gives to its terms, in an index with `partitionBy`. The number of
 * partitions is part of the stored format, and must not change.
 */
export const PARTITIONS: readonly string[] = /* @__PURE__ */ Array.from(
  { length: 32 },
  (_, number) => PARTITION + String.fromCharCode(0x20 + number),
);

export function partitionOf(encodedValue: string): string {
  return PARTITIONS[crc32(bytesOfTerm(encodedValue)) % PARTITIONS.length]!;
}

export function withoutPartition(term: string): string {
  return term.startsWith(PARTITION) ? term.slice(PARTITIONS[0]!.length) : term;
}

export function termOf(word: string): string {
  return NOT_ASCII.test(word) ? termOfBytes(utf8(word)) : word;
}

export function wordOf(term: string): string {
  return NOT_ASCII.test(term) ? textOf(bytesOfTerm(term)) : term;
}

export function termOfBytes(bytes: Uint8Array): string {
  return Reflect.apply(String.fromCharCode, undefined, bytes);
}

export function bytesOfTerm(term: string): Uint8Array {
  const bytes = new Uint8Array(term.length);
  for (let at = 0; at < term.length; at += 1) bytes[at] = term.charCodeAt(at);
  return bytes;
}

/** A suffix of the word is a prefix of this term. */
export function reversedTerm(word: string): string {
  return REVERSED + [...termOf(word)].reverse().join('');
}
