/**
 * What a document holds, and how each part of it merges. All copies are made with one schema, so
 * nobody has to create a part before others can use it: two copies that never met merge.
 *
 * The schema says how to read what people did, not what they may do. A newer version of an app may
 * add fields; older copies keep and pass on what they do not know. What a field cannot hold, such
 * as a number in place of a text, it does not show.
 */
import { argument, show, type Validator, validator } from '@ds/internal';
import { isWellFormed } from '../plain.ts';
import type { Item } from './contents.ts';
import { lww } from './registers.ts';
import type { State } from './state.ts';
import { isProbedProperty } from './strict-draft.ts';
import type { Transaction } from './transaction.ts';

/**
 * One part of a document: `Value` is how one reads it, `Draft` how `change` hands it out, and
 * `Given` what it may be set to.
 */
export interface Type<Value, Draft, Given> {
  /** The field called `name`, inside of so many others. */
  bind(name: string, depth: number): Field;
  /** Only for the compiler. */
  readonly types?: readonly [Value, Draft, Given];
}

/** A type that knows its place in an item. */
export interface Field {
  /** The plain value; `before`, as it was last read, where nothing has changed. */
  read(state: State, item: Item, before: unknown): unknown;
  draft(transaction: Transaction, item: Item): unknown;
  assign(transaction: Transaction, item: Item, value: unknown): void;
}

/** A plain value stands for `last(value)`, and an object for the fields that it lists. */
export type Schema =
  | string
  | number
  | boolean
  | Type<unknown, unknown, unknown>
  | { readonly [name: string]: Schema };

type Wide<S> = S extends string ? string : S extends number ? number : boolean;
type Plain = string | number | boolean;

/** A document, or part of it, as plain JavaScript. */
export type ValueOf<S> =
  S extends Type<infer Value, infer _, infer __>
    ? Value
    : S extends Plain
      ? Wide<S>
      : { readonly [Name in keyof S]: ValueOf<S[Name]> };

/** The same as `change` hands it out. */
export type DraftOf<S> =
  S extends Type<infer _, infer Draft, infer __>
    ? Draft
    : S extends Plain
      ? Wide<S>
      : { -readonly [Name in keyof S]: DraftOf<S[Name]> };

/** What a part may be set to. What is left out of an object stays as it is. */
export type GivenOf<S> =
  S extends Type<infer _, infer __, infer Given>
    ? Given
    : S extends Plain
      ? Wide<S>
      : { readonly [Name in keyof S]?: GivenOf<S[Name]> };

const MAX_DEPTH = 32;

const schemaKind = validator<Schema>(
  'an initial value, an object or a type',
  (value) => ['string', 'number', 'boolean'].includes(typeof value) || isRecord(value),
);
export const record: Validator<Readonly<Record<string, unknown>>> = /* @__PURE__ */ validator<
  Readonly<Record<string, unknown>>
>('an object', isRecord);

export function bind(schema: Schema, name = '', depth = 0): Field {
  argument(name === '' ? 'a schema' : `the schema of ${name}`, schema, schemaKind);
  if (depth > MAX_DEPTH) throw new TypeError('the schema is cyclic or too deep');
  if (typeof schema !== 'object') return lww(schema).bind(name, depth);
  if (typeof schema.bind === 'function')
    return (schema as Type<never, never, never>).bind(name, depth);
  return new Fields(name, schema as Readonly<Record<string, Schema>>, depth);
}

/** An object that lists its fields: not a Date or a Map, whose content would be lost unnoticed. */
export function isRecord(value: unknown): boolean {
  return Object.prototype.toString.call(value) === '[object Object]';
}

/** The fields that an object of the schema lists. */
class Fields implements Field {
  readonly #name: string;
  readonly #fields: ReadonlyMap<string, Field>;

  constructor(name: string, schema: Readonly<Record<string, Schema>>, depth: number) {
    const fields = new Map<string, Field>();
    for (const [each, type] of Object.entries(schema)) {
      if (each === '' || each === '__proto__' || each.includes('/') || !isWellFormed(each)) {
        throw new TypeError(`invalid field name ${show(each)}`);
      }
      fields.set(each, bind(type, name === '' ? each : `${name}/${each}`, depth + 1));
    }
    this.#name = name;
    this.#fields = fields;
  }

  read(state: State, item: Item, before: unknown): unknown {
    const old = before as Readonly<Record<string, unknown>> | undefined;
    const value: Record<string, unknown> = {};
    let isSame = old !== undefined;
    for (const [name, field] of this.#fields) {
      const part = field.read(state, item, old?.[name]);
      value[name] = part;
      if (part !== old?.[name]) isSame = false;
    }
    return isSame ? old : Object.freeze(value);
  }

  draft(transaction: Transaction, item: Item): unknown {
    return new Proxy({}, new FieldsDraft(this, transaction, item));
  }

  assign(transaction: Transaction, item: Item, value: unknown): void {
    const given = argument(this.#name || 'an item', value, record);
    for (const [name, part] of Object.entries(given)) {
      if (part === undefined) continue;
      const field = this.field(name);
      // `{ ...todo, done: true }` ticks it, and leaves its title to those who change it meanwhile.
      const before = Array.isArray(part) ? part : undefined;
      const isShown = item.value && field.read(transaction.state, item, before) === part;
      if (!isShown) field.assign(transaction, item, part);
    }
  }

  get names(): string[] {
    return [...this.#fields.keys()];
  }

  has(name: string | symbol): boolean {
    return this.#fields.has(name as string);
  }

  field(name: string): Field {
    const field = this.#fields.get(name);
    if (field !== undefined) return field;
    throw new TypeError(`no field ${show(name)}; the fields are ${this.names.join(', ')}`);
  }
}

/** An object whose fields are those of the schema, and no others. */
class FieldsDraft implements ProxyHandler<object> {
  readonly #fields: Fields;
  readonly #transaction: Transaction;
  readonly #item: Item;

  constructor(fields: Fields, transaction: Transaction, item: Item) {
    this.#fields = fields;
    this.#transaction = transaction;
    this.#item = item;
  }

  get(_: object, name: string | symbol): unknown {
    if (isProbedProperty(name) && !this.#fields.has(name)) return undefined;
    return this.#fields.field(name as string).draft(this.#transaction, this.#item);
  }

  set(_: object, name: string | symbol, value: unknown): boolean {
    this.#fields.field(String(name)).assign(this.#transaction, this.#item, value);
    return true;
  }

  has(_: object, name: string | symbol): boolean {
    return this.#fields.has(name);
  }

  ownKeys(): string[] {
    return this.#fields.names;
  }

  getOwnPropertyDescriptor(_: object, name: string | symbol): PropertyDescriptor | undefined {
    if (!this.#fields.has(name)) return undefined;
    return { value: this.get(_, name), enumerable: true, configurable: true };
  }

  deleteProperty(_: object, name: string | symbol): boolean {
    throw new TypeError(`${String(name)} is a schema field: set it`);
  }
}
