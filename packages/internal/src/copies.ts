/**
 * Checks and state that do not depend on which copy of a package, or which realm, made an object.
 *
 * One process has several copies of a package if it uses both `import` and `require`, or if a
 * bundler or dev server includes the package in several bundles. Under Jest, packages also run in a
 * realm of their own, so the errors, promises and clones that Node's modules create are not
 * instances of its `Error`, `Promise`, `Date` or `Map`.
 */

/**
 * Returns the value that all copies share under `name`, which the first one creates. The copies may
 * be of different releases, so a value whose shape changes needs a new name.
 */
export function sharedByCopies<T>(name: string, create: () => T): T {
  const host = globalThis as Record<symbol, T | undefined>;
  const key = Symbol.for(`@ds/${name}`);
  host[key] ??= create();
  return host[key];
}

/** Recognizes an instance of any copy of a class by some of its methods. */
export function hasMethods(value: unknown, ...names: string[]): boolean {
  return names.every((name) => typeof Object(value)[name] === 'function');
}

function hasTag(value: unknown, tag: string): boolean {
  return typeof value === 'object' && Object.prototype.toString.call(value) === tag;
}

/** `instanceof Error` for every realm. */
export function isError(value: unknown): value is Error {
  return (
    value instanceof Error ||
    hasTag(value, '[object Error]') ||
    hasTag(value, '[object DOMException]')
  );
}

/** `instanceof` a built-in subclass of `Error`, such as `TypeError`, for every realm. */
export function isErrorOf(value: unknown, kind: ErrorConstructor): value is Error {
  return value instanceof kind || (isError(value) && value.name === kind.name);
}

/** `instanceof Promise` for every realm. Other thenables are not promises. */
export function isPromise(value: unknown): value is Promise<unknown> {
  const given = value as Promise<unknown> | null | undefined;
  return typeof given?.then === 'function' && given[Symbol.toStringTag] === 'Promise';
}

/** `instanceof Date` for every realm. */
export function isDate(value: unknown): value is Date {
  return value instanceof Date || hasTag(value, '[object Date]');
}

/** `instanceof Map` for every realm. */
export function isMap(value: unknown): value is Map<unknown, unknown> {
  return value instanceof Map || hasTag(value, '[object Map]');
}

/** `instanceof Set` for every realm. */
export function isSet(value: unknown): value is Set<unknown> {
  return value instanceof Set || hasTag(value, '[object Set]');
}
