import { expect, it } from 'vitest';
import { z } from 'zod';
import { findRepeatedTransform } from '../../src/stores/client/repeated-transform.ts';

it('a schema that throws on its own output takes a new input', async () => {
  const tags = z.preprocess((text: string) => text.split(','), z.array(z.string()));
  const validate = (value: unknown) => z.object({ tags })['~standard'].validate(value);
  const stored = { tags: ['a', 'b'] };
  expect(await findRepeatedTransform(validate, stored, { tags: 'a,b,c' })).toBeUndefined();
  await expect(findRepeatedTransform(validate, stored, stored)).rejects.toThrow(TypeError);
});

it('a revision counter and a derived field may change, and hide no conversion', async () => {
  const fields = { rev: z.number().transform((rev) => rev + 1), n: z.number(), last: z.number() };
  const find = (price: z.ZodType) => {
    const schema = z
      .object({ ...fields, change: z.number().optional(), price })
      .transform((row) => ({ ...row, last: row.n, change: row.n - row.last }));
    const stored = { rev: 1, n: 1, last: 1, change: 1, price: 200 };
    return findRepeatedTransform(schema['~standard'].validate, stored, { ...stored, n: 6 });
  };
  expect(await find(z.number())).toBeUndefined();
  const euros = z.number().default(1);
  expect(await find(euros.transform((price) => 100 * price))).toEqual(['price']);
});

it('an element that moves within an array is no new input', async () => {
  const item = z.object({ count: z.number(), price: z.number().transform((euros) => 100 * euros) });
  const stored = [200, 300].map((price) => ({ count: 1, price }));
  const find = (...given: object[]) =>
    findRepeatedTransform(z.array(item)['~standard'].validate, stored, given);
  expect(await find(stored[1]!)).toEqual(['0', 'price']);
  expect(await find({ count: 2, price: 300 })).toEqual(['0', 'price']);
  expect(await find({ count: 1, price: 4 }, ...stored)).toEqual(['1', 'price']);
  expect(await find({ count: 1, price: 4 })).toBeUndefined();
});

it('a moved value is no new input in another field, or in place of its own conversion', async () => {
  const items = z.array(z.object({ price: z.number().transform((euros) => 100 * euros) }));
  const { validate } = z.object({ cart: items, saved: items })['~standard'];
  const [dear, cheap] = [{ price: 10_000 }, { price: 100 }];
  const find = (cart: object[], saved: object[] = []) =>
    findRepeatedTransform(validate, { cart: [dear, cheap], saved: [] }, { cart, saved });
  expect(await find([cheap])).toEqual(['cart', '0', 'price']);
  expect(await find([], [dear])).toEqual(['saved', '0', 'price']);
  expect(await find([{ price: 100 }, { price: 1 }], [{ price: 4 }])).toBeUndefined();
});

it.for<[string, unknown, (value: never) => unknown]>([
  ['doubles 1, which is no counter', 1, (n: number) => 2 * n],
  ['multiplies by -3, and so adds 2 in two steps', 0.25, (n: number) => -3 * n],
  ['appends a digit', '1', (text: string) => `${text}1`],
  ['appends an element', ['a'], (list: string[]) => [...list, 'a']],
  ['drops an element', ['a', 'a', 'a'], (list: string[]) => list.slice(1)],
  ['wraps null', null, (inner: unknown) => ({ inner })],
  ['unwraps', { inner: null }, (outer: object | null) => Object(outer).inner],
  ['serializes', {}, (value: object) => JSON.stringify(value)],
])('a transform of the whole value is found if it %s', async ([, stored, transform]) => {
  const validate = (value: unknown) => ({ value: transform(value as never) });
  expect(await findRepeatedTransform(validate, stored, stored)).toEqual([]);
});
