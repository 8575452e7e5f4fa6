/**
 * Parses Avro schemas, and computes their Parsing Canonical Form and CRC-64-AVRO fingerprint.
 * Source: Apache Avro specification, "Schema Declaration" and "Schema Fingerprints".
 */
import {
  anyArray,
  anyOf,
  argument,
  explainSyntaxError,
  plainObject,
  show,
  text,
  type Validator,
} from '@ds/internal';
import { AvroError, reasonOf } from './errors.ts';

/** A schema as JSON data, as JSON text, or as the name of a primitive type. */
export type AvroSchema = string | object;

const PRIMITIVES = [
  'null',
  'boolean',
  'int',
  'long',
  'float',
  'double',
  'bytes',
  'string',
] as const;

interface Named {
  /** The full name, with the namespace. */
  readonly name: string;
  readonly aliases: readonly string[];
}

export interface Annotated {
  /** With its parameters, such as `date` or `decimal(9, 2)`. */
  readonly logicalType?: string | undefined;
}

export interface Field extends Named {
  readonly type: Schema;
  readonly hasDefault: boolean;
}

export type NamedSchema = Named &
  (
    | { readonly kind: 'record'; readonly fields: Field[] }
    | { readonly kind: 'enum'; readonly symbols: readonly string[]; readonly hasDefault: boolean }
    | ({ readonly kind: 'fixed'; readonly size: number } & Annotated)
  );

/** A parsed schema. References are resolved, so a recursive schema is a cyclic graph. */
export type Schema =
  | ({ readonly kind: (typeof PRIMITIVES)[number] } & Annotated)
  | { readonly kind: 'array' | 'map'; readonly items: Schema }
  | { readonly kind: 'union'; readonly branches: readonly Schema[] }
  | NamedSchema;

export interface ParsedSchema {
  readonly json: AvroSchema;
  readonly root: Schema;
}

const MAX_SCHEMA_LENGTH = 256 * 1024;
const MAX_SCHEMA_DEPTH = 64;
const MAX_NAMED_TYPES = 500;
const NAME = /^[A-Za-z_]\w*$/;
const CRC_64_AVRO = 0xc15d213aa4d7a795n;

export const anySchema: Validator<AvroSchema> = /* @__PURE__ */ anyOf(
  'an Avro schema, as JSON data or text',
  text,
  anyArray,
  plainObject,
);

/**
 * Avro's Parsing Canonical Form: the schema without anything that does not affect the encoding,
 * such as defaults and docs. It needs neither a registry nor avsc.
 *
 * @throws {AvroError} `AVRO_INVALID_SCHEMA`
 */
export function canonicalForm(schema: AvroSchema): string {
  return canonicalText(parseSchema(argument('canonicalForm: the schema', schema, anySchema)).root);
}

/**
 * The CRC-64-AVRO of the canonical form, as the signed integer that Java reports. It needs neither
 * a registry nor avsc.
 *
 * @throws {AvroError} `AVRO_INVALID_SCHEMA`
 */
export function fingerprint(schema: AvroSchema): bigint {
  return fingerprintOf(parseSchema(argument('fingerprint: the schema', schema, anySchema)).root);
}

export function fingerprintOf(schema: Schema): bigint {
  let crc = CRC_64_AVRO;
  // A canonical form is ASCII.
  for (const character of canonicalText(schema)) {
    crc ^= BigInt(character.charCodeAt(0));
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >> 1n) ^ (crc & 1n ? CRC_64_AVRO : 0n);
  }
  return BigInt.asIntN(64, crc);
}

function canonicalText(root: Schema): string {
  const defined = new Set<Schema>();
  const form = (schema: Schema): unknown => {
    if (schema.kind === 'union') return schema.branches.map(form);
    if (schema.kind === 'array') return { type: 'array', items: form(schema.items) };
    if (schema.kind === 'map') return { type: 'map', values: form(schema.items) };
    if (!('name' in schema)) return schema.kind;
    const { name, kind: type } = schema;
    if (defined.has(schema)) return name;
    defined.add(schema);
    if (schema.kind === 'enum') return { name, type, symbols: schema.symbols };
    if (schema.kind === 'fixed') return { name, type, size: schema.size };
    const fields = schema.fields.map((field) => ({ name: field.name, type: form(field.type) }));
    return { name, type, fields };
  };
  return JSON.stringify(form(root));
}

/** Copies and parses a schema. @throws {AvroError} `AVRO_INVALID_SCHEMA` */
export function parseSchema(given: AvroSchema): ParsedSchema {
  // `trim` also removes the byte order mark of a file.
  const isText = typeof given === 'string' && !/^[\w.]+$/.test(given);
  let json: AvroSchema;
  let text = '';
  try {
    text = isText ? given.trim() : JSON.stringify(given);
    if (text.length > MAX_SCHEMA_LENGTH) {
      throw new Error(`it has ${text.length} characters, and the limit is ${MAX_SCHEMA_LENGTH}`);
    }
    json = JSON.parse(text);
  } catch (cause) {
    const isSyntax = cause instanceof SyntaxError;
    throw invalidSchema(
      isSyntax ? `it ${explainSyntaxError(text, cause)}` : reasonOf(cause),
      cause,
    );
  }
  return { json, root: new Parser().parse(json, '', 0) };
}

export function invalidSchema(reason: string, cause?: unknown): AvroError {
  return new AvroError('AVRO_INVALID_SCHEMA', `invalid Avro schema: ${reason}`, { cause });
}

/** The name by which a union tells its branches apart. */
export function branchName(schema: Schema): string {
  return 'name' in schema ? schema.name : schema.kind;
}

type Json = Readonly<Record<string, unknown>>;

class Parser {
  readonly #named = new Map<string, NamedSchema>();

  parse(json: unknown, namespace: string, depth: number): Schema {
    if (depth > MAX_SCHEMA_DEPTH) throw invalidSchema(`more than ${MAX_SCHEMA_DEPTH} nested types`);
    const nested = (inner: unknown): Schema => this.parse(inner, namespace, depth + 1);
    if (typeof json === 'string') return this.#reference(json, namespace);
    if (Array.isArray(json)) return unionOf(json.map(nested));
    const { type, items, values } = (json ?? {}) as Json;
    if (typeof type !== 'string') {
      throw invalidSchema(`a type must be a name, a union or have a 'type', got ${show(json)}`);
    }
    if (type === 'array') return { kind: type, items: nested(items) };
    if (type === 'map') return { kind: type, items: nested(values) };
    const kind = PRIMITIVES.find((each) => each === type);
    if (kind) return { kind, logicalType: logicalTypeOf(json as Json) };
    if (!['record', 'error', 'enum', 'fixed'].includes(type)) return nested(type);
    return this.#definition(json as Json, namespace, depth);
  }

  #reference(name: string, namespace: string): Schema {
    const kind = PRIMITIVES.find((each) => each === name);
    const found = kind ? { kind } : this.#named.get(fullName(name, namespace));
    if (found === undefined)
      throw invalidSchema(`unknown type ${show(name)}; define it before its first use`);
    return found;
  }

  #definition(json: Json, enclosing: string, depth: number): Schema {
    const given = json.namespace === undefined ? enclosing : (json.namespace ?? '');
    if (typeof json.name !== 'string' || typeof given !== 'string') {
      throw invalidSchema(`a type ${show(json.type)} needs a name, and a string as its namespace`);
    }
    const name = fullName(json.name, given);
    const parts = name.split('.').map(checkName);
    const named = { name, aliases: aliasesOf(json) };
    if (json.type === 'fixed') {
      const size = json.size as number;
      if (Number.isSafeInteger(size) && size >= 0)
        return this.#add({ ...named, kind: 'fixed', size, logicalType: logicalTypeOf(json) });
      throw invalidSchema(`the size of ${name} must be a non-negative integer, got ${show(size)}`);
    }
    if (json.type === 'enum') {
      const symbols = distinct(listOf(json, 'symbols').map(checkName), `a symbol of ${name}`);
      return this.#add({ ...named, kind: 'enum', symbols, hasDefault: json.default !== undefined });
    }
    // Added before its fields are parsed, because they may refer to it.
    const fields: Field[] = [];
    const record = this.#add({ ...named, kind: 'record', fields });
    for (const item of listOf(json, 'fields')) {
      const field = (item ?? {}) as Json;
      fields.push({
        name: checkFieldName(checkName(field.name)),
        aliases: aliasesOf(field).map(checkFieldName),
        type: this.parse(field.type, parts.slice(0, -1).join('.'), depth + 1),
        hasDefault: field.default !== undefined,
      });
    }
    const names = fields.map((field) => field.name);
    distinct(names, `a field of ${name}`);
    return record;
  }

  #add(schema: NamedSchema): NamedSchema {
    const { name } = schema;
    if (this.#named.has(name) || PRIMITIVES.some((each) => each === name)) {
      throw invalidSchema(`the type ${name} is already defined; refer to it by its name`);
    }
    if (this.#named.size === MAX_NAMED_TYPES) {
      throw invalidSchema(`more than ${MAX_NAMED_TYPES} named types`);
    }
    this.#named.set(name, schema);
    return schema;
  }
}

function logicalTypeOf({ logicalType, precision, scale = 0 }: Json): string | undefined {
  if (typeof logicalType !== 'string') return undefined;
  return logicalType === 'decimal' ? `decimal(${show(precision)}, ${show(scale)})` : logicalType;
}

function unionOf(branches: readonly Schema[]): Schema {
  if (branches.some(({ kind }) => kind === 'union'))
    throw invalidSchema('a union contains a union');
  distinct(branches.map(branchName), 'a branch of a union');
  return { kind: 'union', branches };
}

function fullName(name: string, namespace: string): string {
  if (name.includes('.')) return name.replace(/^\./, '');
  return namespace === '' ? name : `${namespace}.${name}`;
}

/** `__proto__` is a valid name in Avro, but cannot be a property of a decoded record. */
function checkName(name: unknown): string {
  if (typeof name === 'string' && NAME.test(name) && name !== '__proto__') return name;
  throw invalidSchema(`a name must match ${NAME.source} and not be __proto__, got ${show(name)}`);
}

/**
 * Rejects a field name that every object inherits, such as `toString`. avsc looks fields up in
 * plain objects, so it could not read such a record with a later version of its schema.
 */
function checkFieldName(name: string): string {
  if (!(name in Object.prototype)) return name;
  throw invalidSchema(
    `a field must not be named like a member of Object.prototype, got ${show(name)}`,
  );
}

function aliasesOf(json: Json): string[] {
  const aliases = json.aliases === undefined ? [] : listOf(json, 'aliases');
  if (aliases.every((alias) => typeof alias === 'string')) return aliases;
  throw invalidSchema(`the aliases of ${show(json.name)} must be strings`);
}

function listOf(json: Json, key: string): unknown[] {
  const list = json[key];
  if (Array.isArray(list)) return list;
  throw invalidSchema(`the ${key} of ${show(json.name)} must be an array, got ${show(list)}`);
}

function distinct(names: string[], what: string): string[] {
  const seen = new Set<string>();
  for (const name of names) {
    if (seen.has(name)) throw invalidSchema(`${name} occurs twice as ${what}`);
    seen.add(name);
  }
  return names;
}
