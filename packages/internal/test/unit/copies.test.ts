import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { measureWireData } from '../../src/encoding/wire-data.ts';
import {
  CodedError,
  isDate,
  isError,
  isErrorOf,
  isMap,
  isPromise,
  isSet,
} from '../../src/index.ts';

const CHECKS = {
  'new RangeError()': isError,
  'Promise.resolve()': isPromise,
  'new Date(0)': isDate,
  'new Map()': isMap,
  'new Set()': isSet,
};

it.each(Object.entries(CHECKS))(
  '%s of another realm is recognized, and nothing else',
  (made, check) => {
    const sources = [...Object.keys(CHECKS), 'null', '1', '({})', '({ then() {} })'];
    expect(sources.filter((source) => check(runInNewContext(source)))).toEqual([made]);
  },
);

it('the kind of an error of another realm is recognized', () => {
  const error: unknown = runInNewContext('new TypeError()');
  expect([isErrorOf(error, TypeError), isErrorOf(error, RangeError)]).toEqual([true, false]);
});

it('plain objects of another realm are wire data, and its class instances are not', () => {
  expect(measureWireData(runInNewContext('({ a: [{}] })'))).toBe(measureWireData({ a: [{}] }));
  expect(() => measureWireData(runInNewContext('new (class A {})()'))).toThrow('an instance of A');
});

it('copies of an error class recognize each other after a bundler has renamed them', () => {
  const copy = (prefix: string) =>
    class extends CodedError<string> {
      protected static override readonly codePrefix = prefix;
      override readonly name = 'ShopError';
    };
  const [First, Second, Other] = [copy('SHOP_'), copy('SHOP_'), copy('BANK_')];
  class Narrower extends Second {}
  const error = new First('SHOP_CLOSED', 'closed');
  expect([Second, Other, Narrower].map((kind) => error instanceof kind)).toEqual([
    true,
    false,
    false,
  ]);
});
