/** Validators for common argument types. They are marked pure, so bundlers drop the unused ones. */
import type { Kind } from './check.ts';

export function kind<T>(
  words: string,
  accepts: (value: unknown) => boolean,
  type?: string,
): Kind<T> {
  return { words, accepts, type };
}

export const text: Kind<string> = /* @__PURE__ */ kind(
  'a string',
  (value) => typeof value === 'string',
  'string',
);

/** A non-empty string. */
export const name: Kind<string> = /* @__PURE__ */ kind(
  'a non-empty string',
  (value) => typeof value === 'string' && value !== '',
  'string',
);

/** A string that is stored as an identifier, and so must survive UTF-8 encoding unchanged. */
export function word(maxBytes: number): Kind<string> {
  return kind(
    `a well-formed string of 1 to ${maxBytes} bytes without a NUL character`,
    (value) =>
      typeof value === 'string' &&
      value !== '' &&
      fits(value, maxBytes) &&
      !value.includes('\0') &&
      value.isWellFormed(),
    'string',
  );
}

function fits(value: string, maxBytes: number): boolean {
  // A UTF-16 code unit takes at most 3 bytes in UTF-8.
  if (value.length * 3 <= maxBytes) return true;
  return value.length <= maxBytes && new TextEncoder().encode(value).length <= maxBytes;
}

export const flag: Kind<boolean> = /* @__PURE__ */ kind(
  'true or false',
  (value) => typeof value === 'boolean',
);

export const bytes: Kind<Uint8Array> = /* @__PURE__ */ kind(
  'a Uint8Array',
  (value) => value instanceof Uint8Array,
);

export const callable: Kind<(...args: never[]) => unknown> = /* @__PURE__ */ kind(
  'a function',
  (value) => typeof value === 'function',
);

/**
 * A callback whose result is needed synchronously. Async functions are rejected up front, because
 * their promise would be read as true or as NaN.
 */
export const answersAtOnce: Kind<(...args: never[]) => unknown> = /* @__PURE__ */ kind(
  'a synchronous function',
  (value) =>
    typeof value === 'function' && Object.prototype.toString.call(value) === '[object Function]',
);

/** Checked structurally, so that signals of other realms and of polyfills are accepted. */
export const signal: Kind<AbortSignal> = /* @__PURE__ */ kind('an AbortSignal', (value) => {
  const like = value as Partial<AbortSignal> | null;
  return typeof like?.aborted === 'boolean' && typeof like.addEventListener === 'function';
});

/** A finite number greater than 0. */
export const positive: Kind<number> = /* @__PURE__ */ kind(
  'a finite number greater than 0',
  (value) => typeof value === 'number' && value > 0 && value < Number.POSITIVE_INFINITY,
  'number',
);

/** A finite number from `least` to `most`. */
export function number(least: number, most: number = Number.MAX_VALUE): Kind<number> {
  const words = most === Number.MAX_VALUE ? `a finite number of at least ${least}` : undefined;
  return kind(
    words ?? `a number from ${least} to ${most}`,
    (value) => typeof value === 'number' && value >= least && value <= most,
    'number',
  );
}

/** A safe integer from `least` to `most`. */
export function wholeNumber(least: number, most: number = Number.MAX_SAFE_INTEGER): Kind<number> {
  const words =
    most === Number.MAX_SAFE_INTEGER
      ? `an integer of at least ${least}`
      : `an integer from ${least} to ${most}`;
  return kind(
    words,
    (value) =>
      Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most,
    'number',
  );
}

/** One of a few values, as in `oneOf('full', 'none')`. */
export function oneOf<T extends string | number | boolean>(...values: readonly T[]): Kind<T> {
  const words = values.map((value) => JSON.stringify(value)).join(' or ');
  return kind(words, (value) => values.includes(value as T), typeof values[0]);
}

/**
 * An object with these methods, as in `object<Clock>('a Clock', 'now', 'monotonic')`. The check is
 * structural, so third-party implementations of a port are accepted.
 */
export function object<T>(words: string, ...methods: readonly (keyof T & string)[]): Kind<T> {
  const list = methods.length > 0 ? ` with ${methods.map((each) => `${each}()`).join(', ')}` : '';
  return kind(`${words}${list}`, (value) => {
    if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return false;
    return methods.every((each) => typeof (value as Record<string, unknown>)[each] === 'function');
  });
}

export function arrayOf<T>(items: Kind<T>): Kind<readonly T[]> {
  return kind(
    `an array, each item ${items.words}`,
    (value) => Array.isArray(value) && value.every((item) => items.accepts(item)),
  );
}

/** A plain object whose values all pass one validator. */
export function recordOf<T>(values: Kind<T>): Kind<Readonly<Record<string, T>>> {
  return kind(`a plain object, each value ${values.words}`, (value) => {
    // A Map would otherwise pass as an empty object.
    const isPlain = Object.prototype.toString.call(value) === '[object Object]';
    return isPlain && Object.values(value as object).every((item) => values.accepts(item));
  });
}
