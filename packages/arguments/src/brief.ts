/**
 * Minimal argument assertions, a tenth of the size of the validators, for packages with a bundle
 * size budget. The caller supplies the whole message. The condition is a plain expression, which
 * the JIT compiler can eliminate.
 */

/** @throws {TypeError} with `message` unless `condition` holds */
export function insist(isRight: unknown, sentence: string): asserts isRight {
  if (!isRight) throw new TypeError(sentence);
}

/**
 * Rejects an instance of another class, including the same class from a second copy of the package.
 */
export function insistOnOwn(isOwn: boolean, name: string): void {
  insist(isOwn, `expected a ${name} from the same copy of the package`);
}

/**
 * Rejects a non-object and unknown options.
 * @param names the valid options, separated by spaces
 * @throws {TypeError}
 */
export function checkNames(who: string, options: unknown, names: string): void {
  insist(options && typeof options === 'object', `${who} takes an object with ${names}`);
  for (const name in options) {
    insist(names.split(' ').includes(name), `${who} has no option '${name}'; use ${names}`);
  }
}

/** Describes an invalid value for an error message: a number by value, anything else by type. */
export function got(value: unknown): string {
  return `got ${typeof value === 'number' ? value : typeof value}`;
}

/** Rejects a value that is not iterable. */
export function checkList<T extends Iterable<unknown>>(list: T): T {
  insist(typeof list?.[Symbol.iterator] === 'function', 'expected an array or another iterable');
  return list;
}

/** Rejects an object that lacks one of the space-separated function `names`. */
export function checkFunctions(who: string, given: unknown, names: string): void {
  for (const name of names.split(' ')) {
    const has = typeof (given as Record<string, unknown> | undefined)?.[name] === 'function';
    insist(has, `${who} needs a function named '${name}'`);
  }
}
