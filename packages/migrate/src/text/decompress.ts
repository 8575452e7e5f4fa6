/**
 * Decompresses a column of a saved text: LZ77 back-references in canonical Huffman codes.
 *
 * The input starts with the 4-bit code lengths of 304 symbols (256 literals, 48 length slots) and
 * of 64 distance slots. Bits are read least significant first. A back-reference may reach into a
 * dictionary that precedes the output.
 */
import { malformed } from './bytes.ts';

const LITERALS = 256;
const SYMBOLS = 304;
const DISTANCE_SLOTS = 64;
const MIN_MATCH = 4;
const MAX_CODE_BITS = 12;

/** For each code length from 1 on, its symbols in ascending order. */
type HuffmanCode = readonly (readonly number[])[];

export function decompress(input: Uint8Array, size: number, dictionary: Uint8Array): Uint8Array {
  const reader = new BitReader(input);
  const symbols = reader.code(SYMBOLS);
  const distances = reader.code(DISTANCE_SLOTS);
  const output = new Uint8Array(dictionary.length + size);
  output.set(dictionary);
  for (let at = dictionary.length; at < output.length;) {
    const symbol = reader.symbol(symbols);
    if (symbol < LITERALS) {
      output[at] = symbol;
      at += 1;
      continue;
    }
    const end = at + reader.slotValue(symbol - LITERALS) + MIN_MATCH;
    const distance = reader.slotValue(reader.symbol(distances)) + 1;
    if (distance > at || end > output.length) throw malformed('a back-reference is out of range');
    for (; at < end; at += 1) output[at] = output[at - distance] as number;
  }
  return output.subarray(dictionary.length);
}

class BitReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads the code lengths of `count` symbols. */
  code(count: number): HuffmanCode {
    const code = Array.from({ length: MAX_CODE_BITS }, (): number[] => []);
    for (let symbol = 0; symbol < count; symbol += 1) {
      const length = this.#bits(4);
      if (length > MAX_CODE_BITS) throw malformed(`a Huffman code has ${length} bits`);
      if (length > 0) code[length - 1]?.push(symbol);
    }
    return code;
  }

  symbol(code: HuffmanCode): number {
    // The distance of the bits read so far from the first code of their length.
    let index = 0;
    for (const symbols of code) {
      index = 2 * index + this.#bits(1);
      if (index < symbols.length) return symbols[index] as number;
      index -= symbols.length;
    }
    throw malformed('invalid Huffman code');
  }

  /**
   * Decodes a length or distance from its slot, a code for a range of values. Slots 0 to 3 stand
   * for themselves. From 4 on, two slots share each power of two, and further input bits select the
   * value.
   */
  slotValue(slot: number): number {
    if (slot < 4) return slot;
    const extraBits = (slot >> 1) - 1;
    return (2 + (slot & 1)) * 2 ** extraBits + this.#bits(extraBits);
  }

  #bits(count: number): number {
    let value = 0;
    for (let bit = 0; bit < count; bit += 1) {
      const byte = this.#bytes[Math.floor(this.#position / 8)];
      if (byte === undefined) throw malformed('unexpected end of compressed data');
      value |= ((byte >> (this.#position % 8)) & 1) << bit;
      this.#position += 1;
    }
    return value;
  }
}
