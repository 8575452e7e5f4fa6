/**
 * Replaces the methods of avsc's types that would silently store or return another value, or that
 * lack a part of Avro 1.12: 64-bit longs, logical types, and defaults of any branch of a union.
 *
 * Invariant: a value is either rejected or decodes as it was given, and every pair of schemas that
 * passes the compatibility check can be resolved.
 */
import { Buffer } from 'node:buffer';
import { isDate, isPlainObject, isPromise, show } from '@ds/internal';
import type * as Avsc from 'avsc';
import { unqualified } from './compatibility.ts';
import { type LogicalType, logicalTypeOf } from './logical-types.ts';
import { isLong, readLong, type Tap, writeLong } from './longs.ts';

interface Resolver {
  _read(tap: Tap): unknown;
}

/** `wrap` is 2 if the value is the JSON of a field's default. */
type CopyOptions = { readonly wrap?: number } | undefined;

/** A type with its private members. Each kind has only some of them. */
export interface Type extends Resolver {
  readonly typeName: string;
  readonly branchName: string | undefined;
  readonly name: string | undefined;
  readonly aliases: readonly string[] | undefined;
  readonly types: readonly Type[];
  readonly symbols: readonly string[];
  readonly fields: readonly { name: string; type: Type; defaultValue(): unknown }[];
  readonly itemsType: Type;
  readonly valuesType: Type;
  readonly _branchConstructor: (new (value: unknown) => object) | null;
  /** Added here. */
  readonly logical?: LogicalType;
  encode(value: unknown, buffer: Buffer): number;
  _check(value: unknown, flags: unknown, hook?: unknown): boolean;
  _copy(value: unknown, options?: CopyOptions): unknown;
  _getIndex(value: unknown): number | undefined;
  _write(tap: Tap, value: unknown): void;
  _update(resolver: Resolver, writer: Type, options: unknown): void;
}

/** How values are decoded. Every representation can be encoded. */
export interface Representation {
  readonly longs?: 'auto' | 'bigint' | undefined;
  readonly logicalTypes?: boolean | undefined;
}

type TypeHook = NonNullable<Avsc.ForSchemaOptions['typeHook']>;

/**
 * Returns a hook that avsc calls for each type while it compiles one schema. The hook replaces the
 * type, and every reference to it, with a corrected version.
 */
export function correctingHook(types: typeof Avsc.Type, representation: Representation): TypeHook {
  const corrected = new Map<Type, Type>();
  let isNested = false;
  return (schema, options) => {
    // `forSchema` begins by calling the hook with the same schema.
    isNested = !isNested;
    if (!isNested) return undefined;
    let type = namingFields(withValidAliases(schema), (it) =>
      types.forSchema(it, options),
    ) as unknown as Type;
    if (representation.logicalTypes && hasAmbiguousText(type)) {
      isNested = true;
      const branches = [...type.types] as unknown as Avsc.Schema;
      type = types.forSchema(branches, { ...options, wrapUnions: true }) as unknown as Type;
    }
    if (!corrected.has(type)) {
      const underlying = extend(type, correctionsOf(type));
      const result = extend(underlying, conversionsOf(underlying, schema, representation));
      corrected.set(type, result).set(result, result);
    }
    return corrected.get(type) as unknown as Avsc.Type;
  };
}

/** Types are frozen, so the methods go into an object that inherits from the type. */
function extend(type: Type, methods: Partial<Type> | undefined): Type {
  return methods ? Object.create(type, Object.getOwnPropertyDescriptors(methods)) : type;
}

const FULL_NAME = /^\.?[A-Za-z_]\w*(\.[A-Za-z_]\w*)*$/;

/**
 * Removes the aliases that are not valid names. Avro allows any string as an alias, but avsc
 * rejects those. Dropping them is harmless, because they cannot match the name of a writer's type.
 */
function withValidAliases(schema: Avsc.Schema): Avsc.Schema {
  const { aliases } = schema as { aliases?: readonly string[] };
  if (!Array.isArray(aliases)) return schema;
  const valid = aliases.filter((alias) => FULL_NAME.test(alias));
  return { ...(schema as object), aliases: valid } as Avsc.Schema;
}

/**
 * Compiles a record's schema, and adds the name of the failing field to any error, which avsc
 * omits. avsc reads each field's `type` once, in order, so a getter reveals the current field.
 */
function namingFields(schema: Avsc.Schema, compile: (schema: Avsc.Schema) => Avsc.Type): Avsc.Type {
  const { fields } = schema as { fields?: readonly { name: string; type: unknown }[] };
  if (!Array.isArray(fields)) return compile(schema);
  let current = '';
  const watched = fields.map((field) => ({
    ...field,
    get type(): unknown {
      current = field.name;
      return field.type;
    },
  }));
  try {
    return compile({ ...(schema as object), fields: watched } as Avsc.Schema);
  } catch (cause) {
    if (current === '') throw cause;
    const { message } = cause as Error;
    const nested = message.startsWith(FIELD) ? `.${message.slice(FIELD.length)}` : `: ${message}`;
    const text = nested.replace(/, union defaults must match the first branch.*/s, '');
    throw new Error(FIELD + current + text, { cause });
  }
}

const FIELD = 'the field ';

/** Whether several branches of an unwrapped union would decode as strings. */
function hasAmbiguousText({ typeName, types }: Type): boolean {
  if (typeName !== 'union:unwrapped') return false;
  const isText = (it: Type): boolean => it.logical?.isText ?? /^(string|enum)$/.test(it.typeName);
  return types.filter(isText).length > 1;
}

/**
 * The methods that convert a type's values, such as a timestamp and a `Date`. Encoding accepts both
 * forms. Decoding returns the form that the codec's options ask for.
 */
function conversionsOf(
  type: Type,
  schema: unknown,
  { longs, logicalTypes }: Representation,
): Partial<Type> | undefined {
  const logical = logicalTypeOf(schema);
  const isBigint = longs === 'bigint' && type.typeName === 'long';
  if (logical === undefined && !isBigint) return undefined;
  const lower = (value: unknown): unknown =>
    logical?.accepts(value) ? logical.toUnderlying(value) : value;
  const raise = (value: unknown): unknown => {
    if (logical && logicalTypes) return logical.fromUnderlying(value);
    return isBigint ? BigInt(value as number | bigint) : value;
  };
  return {
    ...(logical && { logical }),
    _write: (tap, value) => type._write(tap, lower(value)),
    _read: (tap) => raise(type._read(tap)),
    // The JSON of a default has the underlying type.
    _copy: (value, options) =>
      raise(type._copy(options?.wrap === 2 ? value : lower(value), options)),
    _update(resolver, writer, options) {
      type._update(resolver, writer, options);
      const read = resolver._read as Resolver['_read'] | undefined;
      if (read) resolver._read = (tap) => raise(read.call(resolver, tap));
    },
  };
}

function correctionsOf(type: Type): Partial<Type> | undefined {
  const writeAsBuffer: Type['_write'] = (tap, value) =>
    type._write(tap, value instanceof Uint8Array ? asBuffer(value) : value);
  const writeIf =
    (accepts: (value: unknown) => boolean, words: string): Type['_write'] =>
    (tap, value) => {
      if (!accepts(value))
        throw new Error(`${type.branchName} must be ${words}, got ${show(value)}`);
      type._write(tap, value);
    };
  switch (type.typeName) {
    case 'long':
      return {
        _read: readLong,
        _write: writeLong,
        _check: (value, flags, hook) => isLong(value) || type._check(value, flags, hook),
        _copy(value, options) {
          if (Number.isInteger(value) && !isLong(value)) {
            throw new Error('JSON rounds it: the default of a long must be a safe integer');
          }
          return type._copy.call(this, value, options);
        },
      };
    case 'string':
      return { _write: writeIf(isWellFormed, 'text without lone surrogates') };
    case 'float':
    case 'double':
      return {
        ...(type.typeName === 'float' && { _write: writeIf(fitsFloat, 'a number in its range') }),
        _update(resolver, writer, options) {
          if (writer.typeName === 'long') resolver._read = (tap) => Number(readLong(tap));
          else type._update(resolver, writer, options);
        },
      };
    case 'bytes':
    case 'fixed':
      return { _write: writeAsBuffer };
    case 'enum': {
      // Check the symbol here. avsc looks it up in a plain object, so it would accept an inherited
      // name such as `toString`, and write the enum's first symbol instead.
      const symbols = new Set<unknown>(type.symbols);
      return { _write: writeIf((value) => symbols.has(value), 'one of its symbols') };
    }
    case 'map':
      return { _write: writeIf(isMap, 'an object with properties, named without lone surrogates') };
    case 'record':
    case 'error':
      return {
        _write: refusingUndeclared(type, writeIf(isPropertyBag, 'an object with properties')),
      };
    case 'union:wrapped':
    case 'union:unwrapped':
      return unionCorrectionsOf(type);
    default:
      return undefined;
  }
}

/** avsc would drop the properties that a record does not declare. */
function refusingUndeclared(record: Type, write: Type['_write']): Type['_write'] {
  // Listed at the first write, because a recursive record has no fields yet when it is corrected.
  let declared: ReadonlySet<string> | undefined;
  return (tap, value) => {
    write(tap, value);
    declared ??= new Set(record.fields.map(({ name }) => name));
    for (const name of Object.keys(value as object)) {
      if (declared.has(name) || Object(value)[name] === undefined) continue;
      throw new Error(`${record.name} has no field ${show(name)}; declare it, or remove it`);
    }
  };
}

function unionCorrectionsOf(type: Type): Partial<Type> {
  const { types } = type;
  /**
   * Chooses the union's branch for a value that avsc does not know, such as a bigint or a `Date`:
   * the first branch that can convert it.
   */
  const convertingIndex = (value: unknown): number | undefined => {
    const long = typeof value === 'bigint' ? types.findIndex((it) => it.typeName === 'long') : -1;
    const index = long >= 0 ? long : types.findIndex(({ logical }) => logical?.accepts(value));
    return index < 0 ? undefined : index;
  };
  return {
    _getIndex(value) {
      if (isDate(value)) return convertingIndex(value);
      const known = type._getIndex(value instanceof Uint8Array ? asBuffer(value) : value);
      return known ?? convertingIndex(value);
    },
    _copy(value, options) {
      return options?.wrap === 2
        ? defaultOf(type, value, options)
        : type._copy.call(this, value, options);
    },
    _update: (resolver, writer, options) =>
      type._update.call({ types: branchesFor(type, writer) }, resolver, writer, options),
  };
}

/** Since Avro 1.12, a union's default belongs to the first branch that it matches. */
function defaultOf(union: Type, json: unknown, options: CopyOptions): unknown {
  const failures: unknown[] = [];
  // Try last the branches that avsc would match by mistake. It accepts any value for a record whose
  // fields all have defaults. It also accepts any text for bytes, although their code points must
  // not exceed 255.
  const isWideText = typeof json === 'string' && /[^\0-\xff]/.test(json);
  const isLate = ({ typeName }: Type): number =>
    Number(typeName === 'record' ? !isPlainObject(json) : isWideText && typeName !== 'string');
  for (const branch of union.types.toSorted((a, b) => isLate(a) - isLate(b))) {
    try {
      const value = branch._copy(json, options);
      const Branch = union.typeName === 'union:wrapped' ? branch._branchConstructor : null;
      return Branch ? new Branch(value) : value;
    } catch (error) {
      failures.push(error);
    }
  }
  throw new AggregateError(failures, 'it matches no branch of the union');
}

/** avsc would write a lone surrogate as invalid UTF-8. */
function isWellFormed(value: unknown): boolean {
  return typeof value === 'string' && value.isWellFormed();
}

/** A float is rounded, but must not overflow to infinity. */
function fitsFloat(value: unknown): boolean {
  return (
    typeof value === 'number' && Number.isFinite(Math.fround(value)) === Number.isFinite(value)
  );
}

function isMap(value: unknown): boolean {
  return isPropertyBag(value) && Object.keys(value).every(isWellFormed);
}

/**
 * Whether a value is an ordinary object with properties. Without this check, avsc would write a
 * `Map` as an empty map, and a string or a promise as a record of defaults.
 */
export function isPropertyBag(value: unknown): value is Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) return false;
  if (Symbol.iterator in value || isPromise(value)) return false;
  return !isDate(value);
}

/**
 * The branches of a reader's union that avsc may try for the type `writer`, in order.
 *
 * Like Java, this prefers a branch of the same type. Otherwise the bytes of `["string", "bytes"]`
 * would be read as a string, and damaged by UTF-8 decoding. Named types with another name are left
 * out, because avsc caches a record's failed resolver and uses it the next time.
 */
function branchesFor({ types }: Type, writer: Type): Type[] {
  const same = types.filter(({ branchName }) => branchName === writer.branchName);
  if (same.length > 0) return same;
  const written = unqualified(writer.name ?? '');
  return types.filter(
    ({ name, aliases = [] }) =>
      name === undefined || [name, ...aliases].some((each) => unqualified(each) === written),
  );
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}
