import { expect, it } from 'vitest';
import { z } from 'zod';
import {
  findRepeatedTransform,
  keepingUnchanged,
} from '../../src/stores/client/repeated-transform.ts';

/** The path of the field for which an update that returns only new objects is refused. */
async function refused(
  validate: Parameters<typeof findRepeatedTransform>[0],
  stored: unknown,
  given: unknown,
) {
  const found = await findRepeatedTransform(validate, { stored, given, originals: new Map() });
  return found?.isIdempotent ? undefined : found?.path;
}

it('a schema that throws on its own output takes a new input', async () => {
  const tags = z.preprocess((text: string) => text.split(','), z.array(z.string()));
  const validate = (value: unknown) => z.object({ tags })['~standard'].validate(value);
  const stored = { tags: ['a', 'b'] };
  expect(await refused(validate, stored, { tags: 'a,b,c' })).toBeUndefined();
  await expect(refused(validate, stored, stored)).rejects.toThrow(TypeError);
});

it('a revision counter and a derived field may change, and hide no conversion', async () => {
  const fields = { rev: z.number().transform((rev) => rev + 1), n: z.number(), last: z.number() };
  const find = (price: z.ZodType) => {
    const schema = z
      .object({ ...fields, change: z.number().optional(), price })
      .transform((row) => ({ ...row, last: row.n, change: row.n - row.last }));
    const stored = { rev: 1, n: 1, last: 1, change: 1, price: 200 };
    return refused(schema['~standard'].validate, stored, { ...stored, n: 6 });
  };
  expect(await find(z.number())).toBeUndefined();
  const euros = z.number().default(1);
  expect(await find(euros.transform((price) => 100 * price))).toEqual(['price']);
});

it('a schema that sorts a changed array transforms none of its elements', async () => {
  const update = { stored: ['b', 'c'], given: ['b', 'c', 'a'], originals: new Map() };
  const sort = (tags: unknown) => ({ value: [...(tags as string[])].sort() });
  expect(keepingUnchanged(update, ['a', 'b', 'c'])).toEqual(['a', 'b', 'c']);
  expect(await findRepeatedTransform(sort, update)).toBeUndefined();
  expect(keepingUnchanged({ ...update, given: ['b', 'c'] }, ['c', 'b'])).toEqual(['b', 'c']);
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
  expect(await refused(validate, stored, stored)).toEqual([]);
});
