/** The use of avsc: loading it, compiling schemas, and encoding. */
import { Buffer } from 'node:buffer';
import { show } from '@ds/internal';
import type * as Avsc from 'avsc';
import { correctingHook, type Representation, type Type } from './corrections.ts';
import { AvroError, reasonOf } from './errors.ts';
import { type AvroSchema, invalidSchema } from './schema.ts';
import { rejectedPart } from './value-path.ts';

export type Compile = (schema: AvroSchema, representation?: Representation) => Avsc.Type;

/** Resolves with a function that compiles a schema, or throws `AVRO_INVALID_SCHEMA`. */
export async function loadCompiler(): Promise<Compile> {
  const { default: avsc } = await import('avsc').catch((cause: unknown) => {
    throw new Error('openAvroCodec: the package avsc cannot be loaded; run npm i avsc', { cause });
  });
  return (schema, representation = {}) => {
    try {
      return avsc.Type.forSchema(schema as Avsc.Schema, {
        typeHook: correctingHook(avsc.Type, representation),
      });
    } catch (cause) {
      throw invalidSchema(reasonOf(cause), cause);
    }
  };
}

const scratch = /* @__PURE__ */ Buffer.allocUnsafeSlow(4096);

/** Returns `header` followed by the encoded value. @throws {AvroError} `AVRO_INVALID_VALUE` */
export function encodeValue(type: Avsc.Type, header: Uint8Array, value: unknown): Uint8Array {
  try {
    return encodeOrThrow(type, header, value);
  } catch (cause) {
    const { path, value: part } = rejectedPart(type as unknown as Type, value);
    const problem = problemOf(part, cause);
    const message = `the value does not match its schema${path && ` at ${path}`}: ${problem}`;
    throw new AvroError('AVRO_INVALID_VALUE', message, { cause });
  }
}

function problemOf(part: unknown, cause: unknown): string {
  if (part === undefined) return 'it is missing, and has no default';
  // avsc formats a rejected value as JSON, which fails for a bigint or a cycle.
  return cause instanceof TypeError ? `its type cannot hold ${show(part)}` : reasonOf(cause);
}

function encodeOrThrow(type: Avsc.Type, header: Uint8Array, value: unknown): Uint8Array {
  // A negative result is the number of bytes that did not fit.
  const end = type.encode(value, scratch, header.length);
  const bytes = Buffer.allocUnsafe(end < 0 ? scratch.length - end : end);
  if (end < 0) type.encode(value, bytes, header.length);
  else scratch.copy(bytes, 0, 0, end);
  bytes.set(header);
  return bytes;
}
