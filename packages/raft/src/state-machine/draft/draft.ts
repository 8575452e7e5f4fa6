/**
 * What the drafts of objects and arrays have in common.
 *
 * A draft is the proxy handler for one part of the state, its base. It never writes to the base. A
 * read returns the value that the command has written there, or else a draft of the base's value.
 * Written values are kept by reference until the command ends, so an object that is changed after
 * its assignment, or is assigned twice, behaves as in ordinary JavaScript.
 */
import { jsonText } from '@ds/internal';
import type { Patch, Path } from './patches.ts';

/** What a draft needs from the command or query that it belongs to. */
export interface DraftScope {
  /** The drafts that have been written to, in the order of their first writes. */
  readonly changed: Draft[];
  /** Returns the one proxy of a part of the state, or a primitive as it is. */
  view(part: unknown, parent: Draft, key: string | number): unknown;
  /** The command has listed the keys of an object. */
  listed(keys: readonly string[]): void;
  /** @throws {TypeError} in a query, and after the command has ended */
  checkWritable(): void;
  /** Makes every name a safe key of an assigned value; see assigned-objects.ts. */
  adopt(value: unknown): void;
}

/** The key under which a proxy returns its handler. */
export const DRAFT: unique symbol = /* @__PURE__ */ Symbol('draft');

/** A longer string may be a slice that keeps a whole command in memory, or be too long to escape. */
const MAX_SHARED_STRING_LENGTH = 12;

export function draftOf(value: unknown): Draft | undefined {
  return (value as { readonly [DRAFT]?: Draft } | undefined)?.[DRAFT];
}

/** Stands in for `toString`, which is a possible key. The default order of `sort` needs it. */
export function objectToPrimitive(): string {
  return '[object Object]';
}

export abstract class Draft<Base extends object = object> implements ProxyHandler<object> {
  readonly depth: number;
  readonly scope: DraftScope;
  protected readonly base: Base;
  readonly parent: Draft | undefined;
  /** The base's key in the parent's base, wherever the command has moved it since. */
  readonly key: string | number;
  #isChanged = false;

  constructor(scope: DraftScope, base: object, parent: Draft | undefined, key: string | number) {
    this.scope = scope;
    this.base = base as Base;
    this.parent = parent;
    this.key = key;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
  }

  /**
   * Appends the patches for the writes to this part. The drafts of its fields add their own.
   * @throws {TypeError} if a written value is not JSON data
   */
  abstract addPatches(patches: Patch[], store?: typeof storedValue): void;
  abstract discardWrites(): void;
  abstract get(target: object, key: string | symbol): unknown;
  protected abstract owns(key: string | symbol): boolean;

  getOwnPropertyDescriptor(target: object, key: string | symbol): PropertyDescriptor | undefined {
    if (!this.owns(key)) return undefined;
    return { value: this.get(target, key), configurable: true, enumerable: true, writable: true };
  }

  defineProperty(): never {
    throw notPlain();
  }

  preventExtensions(): never {
    throw notPlain();
  }

  setPrototypeOf(): never {
    throw notPlain();
  }

  protected beforeWrite(): void {
    this.scope.checkWritable();
    if (this.#isChanged) return;
    this.#isChanged = true;
    this.scope.changed.push(this);
  }

  /** Whether writing `value` over `old`, a value of the base, needs no patch. */
  protected isSame(old: unknown, value: unknown): boolean {
    if (typeof value !== 'object' || value === null) return value === old;
    const draft = draftOf(value);
    return draft !== undefined && draft.base === old && draft.scope === this.scope;
  }

  /** Leads to the base in the state before the command. */
  path(): Path {
    const path: (string | number)[] = [];
    for (let at: Draft = this; at.parent !== undefined; at = at.parent) path.push(at.key);
    return path.reverse();
  }
}

/**
 * Returns what a snapshot would give back for a written value.
 * @throws {TypeError} unless it is JSON data of at most 100 levels
 */
export function storedValue(key: string | number, value: unknown): unknown {
  // JSON has no negative zero.
  if (Number.isFinite(value)) return value === 0 ? 0 : value;
  if (typeof value === 'boolean' || value === null) return value;
  if (typeof value === 'string' && value.length <= MAX_SHARED_STRING_LENGTH) return value;
  return JSON.parse(jsonText(`the state's field ${key}`, value));
}

export function invalidKey(key: string | symbol): TypeError {
  return new TypeError(`the state must be what JSON can hold, got the key ${String(key)}`);
}

function notPlain(): TypeError {
  return new TypeError('the state must stay plain data: change it only by assignment and delete');
}
