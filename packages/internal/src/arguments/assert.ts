/**
 * Minimal argument assertions, a tenth of the size of the validators, for packages with a bundle
 * size budget. The caller supplies the whole message. The condition is a plain expression, which
 * the JIT compiler can eliminate.
 */

/** @throws {TypeError} with `message` unless `condition` holds */
export function assertArgument(condition: unknown, message: string): asserts condition {
  if (!condition) throw new TypeError(message);
}

/** Rejects anything but an instance of the class `name`, which `method` identifies in any copy. */
export function assertInstance(value: unknown, name: string, method: string): void {
  assertArgument(
    typeof (value as Record<string, unknown>)?.[method] === 'function',
    `expected a ${name}`,
  );
}

/**
 * Rejects a non-object and unknown options.
 * @param names the valid options, separated by spaces
 * @throws {TypeError}
 */
export function checkNames(who: string, options: unknown, names: string): void {
  assertArgument(options && typeof options === 'object', `${who} takes an object with ${names}`);
  for (const name in options) {
    assertArgument(names.split(' ').includes(name), `${who} has no option '${name}'; use ${names}`);
  }
}

/** Describes an invalid value for an error message: a number by value, anything else by type. */
export function got(value: unknown): string {
  return `got ${typeof value === 'number' ? value : typeof value}`;
}

/** Rejects a value that is not iterable. */
export function checkList<T extends Iterable<unknown>>(list: T): T {
  assertArgument(
    typeof list?.[Symbol.iterator] === 'function',
    'expected an array or another iterable',
  );
  return list;
}

/** Rejects an object that lacks one of the space-separated function `names`. */
export function checkFunctions(who: string, given: unknown, names: string): void {
  for (const name of names.split(' ')) {
    const has = typeof (given as Record<string, unknown> | undefined)?.[name] === 'function';
    assertArgument(has, `${who} needs a function named '${name}'`);
  }
}
