/**
 * Checks an encoded value against its writer's schema before avsc decodes it.
 *
 * avsc trusts the counts in its input, so ten bytes can make it allocate or loop without bound, and
 * it accepts integers that overflow. After this check, decoding takes time and memory in proportion
 * to the limits. Cost: one pass, without allocation.
 */
import { AvroError } from './errors.ts';
import type { Schema } from './schema.ts';

/** Nested records, arrays and maps. Decoding recurses once for each. */
const MAX_DEPTH = 500;
const MAX_PATH_FIELDS = 32;
const PROTO = '__proto__';

export class PayloadCheck {
  readonly #bytes: Uint8Array;
  #at: number;
  /**
   * How many more items and fields the value may have. The limit on bytes is not enough, because
   * some values, such as `null`, take no bytes.
   */
  #valuesLeft: number;
  /** The fields around the failure, from the innermost. */
  #failedFields: string[] | undefined;
  readonly #symbols: Set<string> | undefined;

  /** @param symbols receives the value's enum symbols, as `Enum.SYMBOL` */
  constructor(bytes: Uint8Array, start: number, maxValues: number, symbols?: Set<string>) {
    this.#symbols = symbols;
    this.#bytes = bytes;
    this.#at = start;
    this.#valuesLeft = maxValues;
  }

  /** @throws {AvroError} `AVRO_MALFORMED`, `AVRO_TOO_LARGE` */
  run(schema: Schema): void {
    try {
      this.#value(schema, 0);
    } catch (error) {
      const path = this.#failedFields?.reverse().slice(0, MAX_PATH_FIELDS).join('.');
      if (!(error instanceof AvroError) || path === undefined) throw error;
      throw new AvroError(error.code, `${error.message} (in the field ${path})`);
    }
    if (this.#at < this.#bytes.length) throw this.#malformed('bytes follow the value');
  }

  #value(schema: Schema, depth: number): void {
    if (depth > MAX_DEPTH) throw tooLarge(`is nested more than ${MAX_DEPTH} levels deep`);
    if (--this.#valuesLeft < 0) throw tooLarge('has more items and fields than maxBytes');
    switch (schema.kind) {
      case 'record':
        for (const { name, type } of schema.fields) {
          try {
            this.#value(type, depth + 1);
          } catch (error) {
            (this.#failedFields ??= []).push(name);
            throw error;
          }
        }
        break;
      case 'string':
      case 'bytes':
        this.#skip(this.#long());
        break;
      case 'int':
        this.#int();
        break;
      case 'long':
        this.#long();
        break;
      case 'union':
        this.#value(schema.branches[this.#index(schema.branches.length)]!, depth);
        break;
      case 'enum': {
        const index = this.#index(schema.symbols.length);
        this.#symbols?.add(`${schema.name}.${schema.symbols[index]}`);
        break;
      }
      case 'array':
      case 'map':
        this.#blocks(schema.items, schema.kind === 'map', depth + 1);
        break;
      case 'boolean':
        if (this.#byte() > 1) throw this.#malformed('a boolean is neither 0 nor 1');
        break;
      case 'float':
        this.#skip(4);
        break;
      case 'double':
        this.#skip(8);
        break;
      case 'fixed':
        this.#skip(schema.size);
        break;
      case 'null':
    }
  }

  /**
   * Checks an array or map, which Avro encodes as blocks that each start with a count of items. A
   * negative count means that the block's size in bytes follows, so that a reader may skip it.
   */
  #blocks(items: Schema, hasKeys: boolean, depth: number): void {
    for (let count = this.#long(); count !== 0; count = this.#long()) {
      const size = count < 0 ? this.#long() : undefined;
      const start = this.#at;
      for (let left = Math.abs(count); left > 0; left -= 1) {
        if (hasKeys) this.#key();
        this.#value(items, depth);
      }
      if (size !== undefined && size !== this.#at - start) {
        throw this.#malformed(`a block does not have its declared size of ${size}`);
      }
    }
  }

  /** avsc would assign the key `__proto__`, and so replace the prototype of the decoded map. */
  #key(): void {
    const length = this.#long();
    this.#skip(length);
    if (length !== PROTO.length) return;
    const key = String.fromCharCode(...this.#bytes.subarray(this.#at - length, this.#at));
    if (key === PROTO) throw this.#malformed(`a map has the unsupported key ${PROTO}`);
  }

  #index(count: number): number {
    const index = this.#long();
    if (index >= 0 && index < count) return index;
    throw this.#malformed(`index ${index} selects none of ${count} alternatives`);
  }

  #int(): void {
    const value = this.#long(5);
    if (value !== (value | 0)) throw this.#malformed('an int has more than 32 bits');
  }

  /** Decodes a zig-zag varint. Inexact above 2^52, which no valid count or length reaches. */
  #long(maxBytes = 10): number {
    const first = this.#byte();
    let magnitude = (first & 0x7f) >> 1;
    for (let byte = first, count = 1, scale = 64; byte >= 0x80; count += 1, scale *= 128) {
      if (count === maxBytes) throw this.#malformed(`an integer has more than ${maxBytes} bytes`);
      byte = this.#byte();
      magnitude += (byte & 0x7f) * scale;
    }
    return first & 1 ? -magnitude - 1 : magnitude;
  }

  #byte(): number {
    if (this.#at >= this.#bytes.length) throw this.#malformed('the value is truncated');
    return this.#bytes[this.#at++]!;
  }

  #skip(length: number): void {
    if (length < 0) throw this.#malformed(`a length is negative: ${length}`);
    if (length > this.#bytes.length - this.#at) throw this.#malformed('the value is truncated');
    this.#at += length;
  }

  #malformed(reason: string): AvroError {
    return new AvroError('AVRO_MALFORMED', `malformed Avro value at byte ${this.#at}: ${reason}`);
  }
}

export function tooLarge(reason: string): AvroError {
  return new AvroError('AVRO_TOO_LARGE', `the value ${reason}`);
}
