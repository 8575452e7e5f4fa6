/** Validators for common argument types. They are marked pure, so bundlers drop the unused ones. */
import type { Validator } from './check.ts';
import { isContextField } from './contexts.ts';

export function validator<T>(
  words: string,
  accepts: (value: unknown) => boolean,
  type?: string,
): Validator<T> {
  return { words, accepts, type };
}

/** For an option that a later step validates, or that may be any value. */
export const anything: Validator<never> = /* @__PURE__ */ validator('anything', () => true);

export const text: Validator<string> = /* @__PURE__ */ validator(
  'a string',
  (value) => typeof value === 'string',
  'string',
);

/** A non-empty string. */
export const name: Validator<string> = /* @__PURE__ */ validator(
  'a non-empty string',
  (value) => typeof value === 'string' && value !== '',
  'string',
);

/** A string that is stored as an identifier, and so must survive UTF-8 encoding unchanged. */
export function word(maxBytes: number): Validator<string> {
  return validator(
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

/** A string that matches `pattern`. */
export function matching(words: string, pattern: RegExp): Validator<string> {
  return validator(words, (value) => typeof value === 'string' && pattern.test(value), 'string');
}

export const flag: Validator<boolean> = /* @__PURE__ */ validator(
  'true or false',
  (value) => typeof value === 'boolean',
);

export const bytes: Validator<Uint8Array> = /* @__PURE__ */ validator(
  'a Uint8Array',
  (value) => value instanceof Uint8Array,
);

export const textOrBytes: Validator<string | Uint8Array> = /* @__PURE__ */ validator(
  'a string or a Uint8Array',
  (value) => typeof value === 'string' || value instanceof Uint8Array,
);

/** Excludes strings that would not survive UTF-8 encoding unchanged. */
export const wellFormedTextOrBytes: Validator<string | Uint8Array> = /* @__PURE__ */ validator(
  'a well-formed string or a Uint8Array',
  (value) => value instanceof Uint8Array || (typeof value === 'string' && value.isWellFormed()),
);

export const callable: Validator<(...args: never[]) => unknown> = /* @__PURE__ */ validator(
  'a function',
  (value) => typeof value === 'function',
);

/**
 * A callback whose result is needed synchronously. Async functions are rejected up front, because
 * their promise would be read as true or as NaN.
 */
export const syncFunction: Validator<(...args: never[]) => unknown> = /* @__PURE__ */ validator(
  'a synchronous function',
  (value) =>
    typeof value === 'function' && Object.prototype.toString.call(value) === '[object Function]',
);

/** Checked structurally, so that signals of other realms and of polyfills are accepted. */
export const signal: Validator<AbortSignal> = {
  words: 'an AbortSignal',
  accepts(value) {
    const like = value as Partial<AbortSignal> | null;
    return typeof like?.aborted === 'boolean' && typeof like.addEventListener === 'function';
  },
  isContextField,
};

/** A finite number greater than 0. */
export const positive: Validator<number> = /* @__PURE__ */ validator(
  'a finite number greater than 0',
  (value) => typeof value === 'number' && value > 0 && value < Number.POSITIVE_INFINITY,
  'number',
);

/** Includes NaN and the infinities. */
export const anyNumber: Validator<number> = /* @__PURE__ */ validator(
  'a number',
  (value) => typeof value === 'number',
  'number',
);

export const finite: Validator<number> = /* @__PURE__ */ validator(
  'a finite number',
  (value) => Number.isFinite(value),
  'number',
);

/** A finite number from `least` to `most`. */
export function number(least: number, most: number = Number.MAX_VALUE): Validator<number> {
  const words = most === Number.MAX_VALUE ? `a finite number of at least ${least}` : undefined;
  return validator(
    words ?? `a number from ${least} to ${most}`,
    (value) => typeof value === 'number' && value >= least && value <= most,
    'number',
  );
}

/** A safe integer from `least` to `most`. */
export function integer(least: number, most: number = Number.MAX_SAFE_INTEGER): Validator<number> {
  const words =
    most === Number.MAX_SAFE_INTEGER
      ? `an integer of at least ${least}`
      : `an integer from ${least} to ${most}`;
  return validator(
    words,
    (value) =>
      Number.isSafeInteger(value) && (value as number) >= least && (value as number) <= most,
    'number',
  );
}

/** One of a few values, as in `oneOf('full', 'none')`. */
export function oneOf<T extends string | number | boolean>(...values: readonly T[]): Validator<T> {
  const words = values.map((value) => JSON.stringify(value)).join(' or ');
  return validator(words, (value) => values.includes(value as T), typeof values[0]);
}

/**
 * An object with these methods, as in `object<Clock>('a Clock', 'now', 'monotonic')`. The check is
 * structural, so third-party implementations of a port are accepted.
 */
export function object<T>(words: string, ...methods: readonly (keyof T & string)[]): Validator<T> {
  const list = methods.length > 0 ? ` with ${methods.map((each) => `${each}()`).join(', ')}` : '';
  return validator(`${words}${list}`, (value) => {
    if (value === null || (typeof value !== 'object' && typeof value !== 'function')) return false;
    return methods.every((each) => typeof (value as Record<string, unknown>)[each] === 'function');
  });
}

/** An array whose items the caller validates. */
export const anyArray: Validator<readonly never[]> = /* @__PURE__ */ validator(
  'an array',
  Array.isArray,
);

export function arrayOf<T>(items: Validator<T>): Validator<readonly T[]> {
  return validator(
    `an array, each item ${items.words}`,
    (value) => Array.isArray(value) && value.every((item) => items.accepts(item)),
  );
}

/** A plain object whose values all pass one validator. */
export function recordOf<T>(values: Validator<T>): Validator<Readonly<Record<string, T>>> {
  return validator(`a plain object, each value ${values.words}`, (value) => {
    // A Map would otherwise pass as an empty object.
    const isPlain = Object.prototype.toString.call(value) === '[object Object]';
    return isPlain && Object.values(value as object).every((item) => values.accepts(item));
  });
}

/** A value that one of `kinds` accepts. Any other throws a `TypeError`. */
export function anyOf<T>(words: string, ...kinds: readonly Validator[]): Validator<T> {
  return validator(words, (value) => kinds.some((kind) => kind.accepts(value)));
}

/** The same requirement in other words. */
export function described<T>(words: string, kind: Validator<T>): Validator<T> {
  return { ...kind, words };
}
