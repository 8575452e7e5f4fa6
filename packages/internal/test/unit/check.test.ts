import { describe, expect, it, vi } from 'vitest';
import {
  argument,
  arrayOf,
  bytes,
  callable,
  checkOperation,
  checkOptions,
  type Fields,
  flag,
  integer,
  invokeSafely,
  name,
  number,
  object,
  oneOf,
  positive,
  recordOf,
  rejectPromise,
  required,
  signal,
  syncFunction,
  text,
  unknownKey,
  type Validator,
} from '../../src/index.ts';

interface StoreOptions {
  readonly directory: string;
  readonly cacheBytes?: number;
  readonly mode?: 'fast' | 'safe';
}

const FIELDS: Fields<StoreOptions> = {
  directory: required(name),
  cacheBytes: integer(0),
  mode: oneOf('fast', 'safe'),
};

const refusal = (options: unknown): string => {
  try {
    checkOptions('openStore', options as StoreOptions, FIELDS);
    return 'taken';
  } catch (error) {
    return `${error}`;
  }
};

describe('options', () => {
  it.each([
    [{ directory: 'data' }, 'taken'],
    [{ directory: 'data', mode: undefined }, 'taken'],
    [
      { directory: 'data', cacheByte: 1 },
      "TypeError: openStore has no option 'cacheByte'; its options are directory, cacheBytes, mode",
    ],
    [{}, 'TypeError: openStore: directory must be a non-empty string, got undefined'],
    [undefined, 'TypeError: openStore: directory must be a non-empty string, got undefined'],
    ['data', 'TypeError: openStore takes its options as an object, got "data"'],
    [null, 'TypeError: openStore takes its options as an object, got null'],
    [
      { directory: 'data', cacheBytes: '12' },
      'TypeError: openStore: cacheBytes must be an integer of at least 0, got "12"',
    ],
    [
      { directory: 'data', cacheBytes: -1 },
      'RangeError: openStore: cacheBytes must be an integer of at least 0, got -1',
    ],
    [
      { directory: 'data', mode: 'quick' },
      'RangeError: openStore: mode must be "fast" or "safe", got "quick"',
    ],
    [
      { directory: 'data', constructor: 1 },
      "TypeError: openStore has no option 'constructor'; ".concat(
        'its options are directory, cacheBytes, mode',
      ),
    ],
  ])('%j: %s', (options, expected) => expect(refusal(options)).toBe(expected));
});

describe('kinds', () => {
  it.each([
    [text, ['', 'a'], [1, undefined, null]],
    [name, ['a'], ['']],
    [flag, [true, false], [0, 'true']],
    [bytes, [new Uint8Array(), Buffer.alloc(1)], [new Uint16Array(), [1], 'a']],
    [callable, [() => 1], [{}]],
    [signal, [new AbortController().signal], [new AbortController(), null, undefined]],
    [positive, [0.1], [0, Number.POSITIVE_INFINITY, Number.NaN, '1']],
    [number(0, 1), [0, 1], [1.1, Number.NaN]],
    [number(1), [1, 1e300], [Number.POSITIVE_INFINITY]],
    [integer(1), [1], [0, 1.5, 2 ** 60, 1n]],
    [oneOf(1, 2), [1], ['1', 3]],
    [object<Date>('a clock', 'getTime'), [new Date()], [{}, null]],
    [arrayOf(text), [[], ['a']], ['a', [1], { length: 0 }]],
    [recordOf(text), [{}, { a: 'b' }], [{ a: 1 }, ['a'], null, new Map([['a', 'b']])]],
  ])('$words', (kind: Validator, right, wrong) => {
    for (const value of right) expect(argument('it', value, kind)).toBe(value);
    for (const value of wrong) expect(() => argument('it', value, kind)).toThrow(kind.words);
  });
});

it('inherited options and getters are read and validated', () => {
  class Settings {
    get directory(): string {
      return 'd';
    }
  }
  const inherited = Object.create({ cacheBytes: 5 });
  const options: StoreOptions = Object.assign(inherited, { directory: 'd' });
  expect({ ...checkOptions('open', options, FIELDS) }).toEqual({ directory: 'd', cacheBytes: 5 });
  expect({ ...checkOptions('open', new Settings(), FIELDS) }).toEqual({ directory: 'd' });
  const wrong = Object.assign(Object.create({ cacheBytes: 'many' }), { directory: 'd' });
  expect(() => checkOptions('open', wrong, FIELDS)).toThrow('cacheBytes must be');
});

it('a class instance without any option is rejected', () => {
  const fields: Fields<{ readonly ttlMs?: number }> = { ttlMs: positive };
  const wrong = [Promise.resolve({ ttlMs: 5 }), new Map([['ttlMs', 5]]), new Date()];
  for (const options of wrong) {
    expect(() => checkOptions('open', options as never, fields)).toThrow(
      'its options as an object, got',
    );
  }
  expect(() => checkOptions('open', wrong[0] as never, fields)).toThrow('a promise: await it');
  expect(checkOptions('open', Object.create(null), fields)).toEqual({});
});

it('a string passed instead of bytes is not echoed, since it may be a secret', () => {
  const refused = (): unknown => argument('the key', 'my secret', bytes);
  expect(refused).toThrow('the key must be a Uint8Array, got a string');
});

it('unknownKey returns the unknown key', () => {
  const known = { type: true, key: true } as const;
  expect(unknownKey({ type: 'put', key: 1 }, known)).toBeUndefined();
  expect(unknownKey({ type: 'put', prefix: 1 }, known)).toBe('prefix');
  expect(unknownKey({ toString: 1 }, known)).toBe('toString');
});

it('a promise passed by mistake is marked as handled, and the error names the remedy', async () => {
  // Unless handled, each of these would be an unhandled rejection and fail the run.
  const late = (): Promise<never> => Promise.reject(new Error('unseen'));
  expect(() => checkOperation('run: the work', late())).toThrow('write () => in front of');
  expect(() => argument('the size', late(), positive)).toThrow('got a promise: await it');
  expect(() => rejectPromise(late(), 'too late')).toThrow('too late');
  await new Promise(setImmediate);
});

it('callbacks must be synchronous, while listeners may be async and may fail', async () => {
  expect(syncFunction.accepts(() => 1)).toBe(true);
  expect(syncFunction.accepts(async () => 1)).toBe(false);
  const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
  invokeSafely('onChange', () => Promise.reject(new Error('late')), 1);
  const fail = (): never => {
    throw new Error('synchronous failure');
  };
  invokeSafely('onChange', fail, 1);
  await vi.waitFor(() => expect(warn).toHaveBeenCalledTimes(2));
  warn.mockRestore();
});
