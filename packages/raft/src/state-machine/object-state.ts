/**
 * A replicated state that is one JSON object, which commands change in place.
 *
 * Two things could make members diverge or break a promise, and a draft prevents both. A draft is a
 * proxy of the state that records the first old value of each field that a command writes.
 *
 * 1. A command that throws halfway must have no effect. The recorded values are put back.
 * 2. A member that was restored from a snapshot must behave like one that ran every command. So after
 *    each command, the written fields are replaced by what JSON would return for them: no `Map`, no
 *    `undefined`, and no object that is shared between two fields.
 *
 * Invariant: between commands, the state equals the result of parsing its JSON text.
 * Cost: proportional to what a command reads and writes, not to the size of the state.
 */
import { jsonText } from '@ds/internal';

type Container = Record<string, unknown>;

/** The old value of a field that did not exist. */
const ABSENT = Symbol('absent');

/**
 * Calls `change` with a draft of `state`. If it throws, or writes what JSON cannot hold, the state is
 * left as it was. The draft must not be used afterwards.
 */
export function updateState<State extends object, Result>(
  state: State,
  change: (draft: State) => Result,
): Result {
  const draft = new Draft(undefined);
  try {
    const result = change(draft.of(state));
    draft.commit();
    return result;
  } catch (error) {
    draft.rollBack();
    throw error;
  }
}

/** Returns a view of `state` that rejects writes, which would reach only this member. */
export function readOnlyState<State extends object>(state: State): State {
  return new Draft('query must not change the state; propose a command instead').of(state);
}

class Draft implements ProxyHandler<Container> {
  readonly #proxies = new Map<object, object>();
  /** The objects that the command has assigned. They are drafts already, or have no past to undo. */
  readonly #assigned = new Set<unknown>();
  readonly #oldValues = new Map<Container, Map<string, unknown>>();
  /** Why writes are rejected, if they are. */
  #refusal: string | undefined;

  constructor(refusal: string | undefined) {
    this.#refusal = refusal;
  }

  of<Part extends object>(part: Part): Part {
    let proxy = this.#proxies.get(part);
    if (proxy === undefined) this.#proxies.set(part, (proxy = new Proxy(part as Container, this)));
    return proxy as Part;
  }

  get(target: Container, key: string): unknown {
    if (!Object.hasOwn(target, key)) return this.has(target, key) ? target[key] : undefined;
    const value = target[key];
    const isOldPart = typeof value === 'object' && value !== null && !this.#assigned.has(value);
    return isOldPart ? this.of(value) : value;
  }

  /**
   * An object inherits nothing. A key such as `constructor` may come from a client, and would lead to
   * a function that the whole process shares, and that no snapshot includes. An array has its methods.
   */
  has(target: Container, key: string): boolean {
    if (Object.hasOwn(target, key)) return true;
    return Array.isArray(target) && key !== '__proto__' && key in target;
  }

  set(target: Container, key: string, value: unknown): boolean {
    this.#record(target, key);
    if (Array.isArray(target) && key === 'length') {
      for (let i = Number(value); i < target.length; i += 1) this.#record(target, String(i));
    }
    if (typeof value === 'object') this.#assigned.add(value);
    assign(target, key, value);
    return true;
  }

  deleteProperty(target: Container, key: string): boolean {
    this.#record(target, key);
    return delete target[key];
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

  /** Checks every written field before it replaces any, so that a failure can still be rolled back. */
  commit(): void {
    this.#refusal = 'the state must not be changed after apply has returned';
    const copies: [target: Container, key: string, value: unknown][] = [];
    for (const [target, oldValues] of this.#oldValues) {
      const isArray = Array.isArray(target);
      if (isArray) checkNoHoles(target, oldValues.get('length') as number);
      for (const key of oldValues.keys()) {
        if (isArray && !(Number(key) < target.length)) continue;
        const value = Object.hasOwn(target, key) ? target[key] : undefined;
        // JSON omits an undefined field of an object, and cannot hold one in an array.
        if (value === undefined && !isArray) copies.push([target, key, ABSENT]);
        else copies.push([target, key, JSON.parse(jsonText(`the state's field ${key}`, value))]);
      }
    }
    for (const [target, key, value] of copies) assign(target, key, value);
  }

  rollBack(): void {
    this.#refusal = 'the state must not be changed after apply has thrown';
    for (const [target, oldValues] of this.#oldValues) {
      for (const [key, value] of oldValues) assign(target, key, value);
    }
  }

  #record(target: Container, key: string): void {
    if (this.#refusal !== undefined) throw new TypeError(this.#refusal);
    const isArray = Array.isArray(target);
    if (typeof key !== 'string' || (isArray && key !== 'length' && !/^(0|[1-9]\d*)$/.test(key))) {
      throw new TypeError(`the state must be what JSON can hold, got the key ${String(key)}`);
    }
    let oldValues = this.#oldValues.get(target);
    if (oldValues === undefined) {
      // A write beyond the end of an array changes its length too.
      oldValues = new Map(isArray ? [['length', target.length]] : []);
      this.#oldValues.set(target, oldValues);
    }
    if (!oldValues.has(key)) oldValues.set(key, Object.hasOwn(target, key) ? target[key] : ABSENT);
  }
}

function assign(target: Container, key: string, value: unknown): void {
  if (value === ABSENT) delete target[key];
  else if (key !== '__proto__') target[key] = value;
  // As in `JSON.parse`, it is an ordinary field.
  else Object.defineProperty(target, key, { value, ...ORDINARY });
}

const ORDINARY = { configurable: true, enumerable: true, writable: true } as const;

function checkNoHoles(array: readonly unknown[], oldLength: number): void {
  for (let i = oldLength; i < array.length; i += 1) {
    if (!(i in array))
      throw new TypeError(`an array of the state must have no holes, got one at ${i}`);
  }
}

function notPlain(): TypeError {
  return new TypeError('the state must stay plain data: change it only by assignment and delete');
}
