/**
 * Canonical Huffman codes of at most 12 bits (D. Huffman, 1952), and bit-level I/O.
 *
 * If the Huffman tree is too deep, the frequencies are halved until it fits. At 12 bits the loss in
 * compression is negligible.
 */
import { malformed } from '../errors.ts';

const MAX_BITS = 12;
const TABLE = 1 << MAX_BITS;

/** Returns the code length of each symbol, or 0 for a symbol that does not occur. */
export function codeLengths(frequencies: Uint32Array): Uint8Array {
  for (let weights = frequencies; ; weights = weights.map((weight) => (weight + 1) >> 1)) {
    const lengths = treeDepths(weights);
    if (lengths.every((length) => length <= MAX_BITS)) return lengths;
  }
}

function treeDepths(frequencies: Uint32Array): Uint8Array {
  const lengths = new Uint8Array(frequencies.length);
  const nodes: { weight: number; symbols: number[] }[] = [];
  frequencies.forEach((weight, symbol) => {
    if (weight > 0) nodes.push({ weight, symbols: [symbol] });
  });
  if (nodes.length === 1) lengths[nodes[0]?.symbols[0] as number] = 1;
  nodes.sort((a, b) => b.weight - a.weight);
  while (nodes.length > 1) {
    const a = nodes.pop() as { weight: number; symbols: number[] };
    const b = nodes.pop() as { weight: number; symbols: number[] };
    const joined = { weight: a.weight + b.weight, symbols: [...a.symbols, ...b.symbols] };
    for (const symbol of joined.symbols) lengths[symbol] = (lengths[symbol] as number) + 1;
    let at = nodes.length;
    while (at > 0 && (nodes[at - 1] as { weight: number }).weight < joined.weight) at -= 1;
    nodes.splice(at, 0, joined);
  }
  return lengths;
}

/** Returns the canonical codes for `lengths`, with the first bit least significant. */
export function codesOf(lengths: Uint8Array): Uint16Array {
  const codes = new Uint16Array(lengths.length);
  let code = 0;
  for (let bits = 1; bits <= MAX_BITS; bits += 1) {
    lengths.forEach((length, symbol) => {
      if (length !== bits) return;
      codes[symbol] = reversed(code, bits);
      code += 1;
    });
    code <<= 1;
  }
  return codes;
}

function reversed(code: number, bits: number): number {
  let result = 0;
  for (let bit = 0; bit < bits; bit += 1) result |= ((code >> bit) & 1) << (bits - 1 - bit);
  return result;
}

/** Builds a lookup table from the next 12 input bits to 16 * symbol + code length. */
export function decodingTable(lengths: Uint8Array): Uint16Array {
  const codes = codesOf(lengths);
  const table = new Uint16Array(TABLE);
  let filled = 0;
  lengths.forEach((length, symbol) => {
    if (length === 0) return;
    if (length > MAX_BITS) throw malformed('invalid code');
    filled += TABLE >> length;
    if (filled > TABLE) throw malformed('invalid code');
    const step = 1 << length;
    for (let at = codes[symbol] as number; at < TABLE; at += step) table[at] = symbol * 16 + length;
  });
  return table;
}

export class BitWriter {
  readonly #bytes: number[] = [];
  #buffer = 0;
  #bits = 0;

  /** Writes the lowest `count` bits of `value`, at most 16. */
  write(value: number, count: number): void {
    this.#buffer |= value << this.#bits;
    this.#bits += count;
    while (this.#bits >= 8) {
      this.#bytes.push(this.#buffer & 0xff);
      this.#buffer >>>= 8;
      this.#bits -= 8;
    }
  }

  finish(): Uint8Array {
    if (this.#bits > 0) this.#bytes.push(this.#buffer & 0xff);
    return Uint8Array.from(this.#bytes);
  }
}

export class BitReader {
  readonly #bytes: Uint8Array;
  #position = 0;
  #buffer = 0;
  #bits = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Reads a symbol by its {@link decodingTable}. */
  symbol(table: Uint16Array): number {
    if (this.#bits < MAX_BITS) this.#fill();
    const entry = table[this.#buffer & (TABLE - 1)] as number;
    const length = entry & 15;
    if (length === 0) throw malformed('invalid code');
    this.#buffer >>>= length;
    this.#bits -= length;
    return entry >> 4;
  }

  /** Reads a number of `count` bits, at most 31. */
  bits(count: number): number {
    let value = 0;
    for (let done = 0; done < count;) {
      const taken = Math.min(MAX_BITS, count - done);
      if (this.#bits < taken) this.#fill();
      value += (this.#buffer & ((1 << taken) - 1)) << done;
      this.#buffer >>>= taken;
      this.#bits -= taken;
      done += taken;
    }
    return value;
  }

  /** Throws if more bits were read than the input has. */
  finish(): void {
    if (this.#position - (this.#bits >> 3) > this.#bytes.length) {
      throw malformed('unexpected end of data');
    }
  }

  /** Loads two more bytes. Reading past the end yields zeros. */
  #fill(): void {
    const bytes = this.#bytes;
    const at = this.#position;
    const next = (bytes[at] as number) | ((bytes[at + 1] as number) << 8);
    this.#buffer |= next << this.#bits;
    this.#position = at + 2;
    this.#bits += 16;
  }
}
