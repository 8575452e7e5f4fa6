/**
 * Makes every name a safe key of the objects that a command puts into the state.
 *
 * `(state.teams[team] ??= {})[user]` reads the literal itself, which no proxy can wrap. With the user
 * `__proto__`, it would return `Object.prototype` for the command to write to. So until the command
 * ends, an assigned object is changed in two ways, and so is every object in it:
 *
 * 1. It gets a prototype that has no names, and that sees each field that is added.
 * 2. Its fields become accessors, which see each value that replaces another.
 *
 * Both treat the values that they see in the same way. The objects keep their identity, so
 * `list.indexOf(literal)` works. They belong to the caller, and are restored when the command ends.
 * An object that is frozen, sealed or not extensible cannot be changed, and keeps its prototype.
 *
 * Cost: an accessor takes microseconds, so one large value could block the process for a second.
 * Its further objects are therefore changed only when they are read through their parents, and the
 * numbers, strings and booleans of a very wide object or array get no accessors.
 */
import { isPlainObject, PLAIN_PROTOTYPE } from '@ds/internal';
import { draftOf, objectToPrimitive } from './draft.ts';

/** The objects of one value that are changed immediately, because the caller may hold them. */
const MAX_EAGER_OBJECTS = 256;
/** An object or array with more fields is very wide. */
const MAX_WATCHED_SCALARS = 4_096;

export class AssignedObjects {
  /** The original prototype of each object. */
  readonly #prototypes = new Map<object, object | null>();
  readonly #accessors: [object: object, key: string, get: () => unknown][] = [];
  #isReleased = false;

  add(value: unknown): void {
    if (this.#isReleased || !this.#isNew(value)) return;
    // A list instead of recursion, because the depth is checked only when the command ends.
    const pending: unknown[] = [value];
    for (const object of pending) if (this.#isNew(object)) this.#guard(object, pending);
  }

  /** Adds the objects in its fields to `pending`, unless an accessor will see them. */
  #guard(object: object, pending: unknown[]): void {
    this.#prototypes.set(object, Object.getPrototypeOf(object));
    const keys = keysToWatch(object);
    const isGuarded = Reflect.setPrototypeOf(object, Array.isArray(object) ? ARRAY : OBJECT);
    if (isGuarded) owners.set(object, this);
    for (const key of keys) {
      const { value, writable, configurable } = Reflect.getOwnPropertyDescriptor(object, key)!;
      const isWatched = isGuarded && writable && configurable && this.watch(object, key, value);
      if (typeof value !== 'object') continue;
      if (!isWatched || pending.length < MAX_EAGER_OBJECTS) pending.push(value);
    }
  }

  /** Defines a field as an accessor. Returns false if the object takes no more fields. */
  watch(object: object, key: string, initial: unknown): boolean {
    let value = initial;
    const get = (): unknown => {
      this.add(value);
      return value;
    };
    const set = (next: unknown): void => {
      value = next;
      this.add(next);
    };
    this.#accessors.push([object, key, get]);
    return Reflect.defineProperty(object, key, { get, set, configurable: true, enumerable: true });
  }

  /** Restores the objects, with the values that they have now. */
  release(): void {
    this.#isReleased = true;
    for (const [object, prototype] of this.#prototypes) {
      owners.delete(object);
      Reflect.setPrototypeOf(object, prototype);
    }
    for (const [object, key, get] of this.#accessors) {
      // The command may have deleted or redefined the field.
      if (Reflect.getOwnPropertyDescriptor(object, key)?.get !== get) continue;
      Reflect.defineProperty(object, key, { value: get(), writable: true });
    }
  }

  /** An instance of a class is left alone. The command is refused if one stays in the state. */
  #isNew(value: unknown): value is object {
    if (typeof value !== 'object' || value === null || this.#prototypes.has(value)) return false;
    if (owners.has(value) || draftOf(value) !== undefined) return false;
    // Of all prototypes, only `Array.prototype` is an array itself, in every realm.
    return Array.isArray(value)
      ? Array.isArray(Object.getPrototypeOf(value))
      : isPlainObject(value);
  }
}

function keysToWatch(object: object): string[] {
  const isWatched = (value: unknown): boolean => typeof value === 'object' || value === undefined;
  if (Array.isArray(object) && object.length > MAX_WATCHED_SCALARS) {
    const keys: string[] = [];
    object.forEach((item, index) => void (isWatched(item) && keys.push(String(index))));
    return keys;
  }
  const keys = Object.keys(object);
  if (keys.length <= MAX_WATCHED_SCALARS) return keys;
  return keys.filter((key) => isWatched(Reflect.get(object, key)));
}

/** The objects that have one of the prototypes below. Empty between commands. */
const owners = /* @__PURE__ */ new Map<object, AssignedObjects>();

/** The `set` trap of a prototype, which is called for a field that `heir` does not have yet. */
function addField(_: object, key: string | symbol, value: unknown, heir: object): boolean {
  const owner = owners.get(heir);
  if (owner === undefined || typeof key !== 'string') {
    const field = { value, configurable: true, enumerable: true, writable: true };
    return Reflect.defineProperty(heir, key, field);
  }
  owner.add(value);
  return owner.watch(heir, key, value);
}

const METHODS: readonly (string | symbol)[] = [
  ...['hasOwnProperty', 'isPrototypeOf', 'propertyIsEnumerable'],
  ...['toString', 'toLocaleString', 'valueOf'],
];
/** `missed`: they are hidden, and the command has looked one up. */
let methods: 'hidden' | 'missed' | 'shown' = 'hidden';

/** It takes no field and inherits none, so its name as a key leads to nothing that the process shares. */
function sealed(original: () => unknown): unknown {
  const { method } = {
    method(this: unknown, ...args: unknown[]): unknown {
      return Reflect.apply(original, this, args);
    },
  };
  return Object.freeze(Object.setPrototypeOf(method, null));
}

function inherited(key: string | symbol): unknown {
  if (!METHODS.includes(key)) return undefined;
  if (methods === 'shown') return sealed(Reflect.get(Object.prototype, key));
  methods = 'missed';
  return undefined;
}

/**
 * Runs a command of `apply`, whose assigned objects lack methods such as `hasOwnProperty`. If it fails
 * for want of one, it runs again with them. A logged command may have used one when it first ran.
 */
export function withMethodsIfMissed<Result>(run: () => Result): Result {
  methods = 'hidden';
  try {
    return run();
  } catch (error) {
    if (methods === 'hidden' || !(error instanceof TypeError)) throw error;
    // Any other failure may come from a client's key that has such a name, and must stand.
    if (!error.message.includes('is not a function')) throw error;
    methods = 'shown';
    return run();
  } finally {
    methods = 'hidden';
  }
}

/** It hides the names of `Object.prototype`, but stays its heir, so that `instanceof Object` holds. */
const OBJECT: object = /* @__PURE__ */ new Proxy(
  {},
  {
    get: (_, key) => (key === Symbol.toPrimitive ? objectToPrimitive : inherited(key)),
    has: (_, key) => key === PLAIN_PROTOTYPE,
    set: addField,
  },
);

const ARRAY: object = /* @__PURE__ */ new Proxy([], {
  get: (array, key) => (key === '__proto__' ? undefined : Reflect.get(array, key)),
  has: (array, key) => key !== '__proto__' && key in array,
  set: addField,
});
