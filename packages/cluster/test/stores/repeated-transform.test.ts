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
  return found?.kind === 'repeated' ? found.path : undefined;
}

/** What `unchangedFields: 'keep'` stores. Throws the path of a refused field. */
function kept(stored: unknown, given: unknown, output: unknown): unknown {
  return keepingUnchanged({ stored, given, originals: new Map() }, output, (path) => {
    throw new Error(`refused ${path.join('.')}`);
  });
}

const toCents = (prices: number[]) => prices.map((euros) => 100 * euros);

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
  expect(kept(update.stored, update.given, ['a', 'b', 'c'])).toEqual(['a', 'b', 'c']);
  expect(await findRepeatedTransform(sort, update)).toBeUndefined();
  expect(kept(update.stored, update.stored, ['c', 'b'])).toEqual(['b', 'c']);
});

it.for<[string, unknown, (value: never) => unknown]>([
  ['doubles 1, which is no counter', 1, (n: number) => 2 * n],
  ['multiplies by -3, and so adds 2 in two steps', 0.25, (n: number) => -3 * n],
  ['appends a digit', '1', (text: string) => `${text}1`],
  ['appends an element', ['a'], (list: string[]) => [...list, 'a']],
  ['drops an element', ['a', 'a', 'a'], (list: string[]) => list.slice(1)],
  ['wraps null', null, (inner: unknown) => ({ inner })],
  ['wraps a text', 'a', (inner: unknown) => ({ inner })],
  ['unwraps', { inner: null }, (outer: object | null) => Object(outer).inner],
  ['serializes', { n: 1 }, (value: object) => JSON.stringify(value)],
  ['splits a text, and throws on the list', 'a,b', (text: string) => text.split(',')],
])('a transform of the whole value is found if it %s', async ([, stored, transform]) => {
  const validate = (value: unknown) => ({ value: transform(value as never) });
  expect(await refused(validate, stored, stored)).toEqual([]);
});

it('an element that moves within an array is no new input', async () => {
  const item = z.object({ count: z.number(), price: z.number().transform((euros) => 100 * euros) });
  const stored = [200, 300].map((price) => ({ count: 1, price }));
  const find = (...given: object[]) => refused(z.array(item)['~standard'].validate, stored, given);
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
    refused(validate, { cart: [dear, cheap], saved: [] }, { cart, saved });
  expect(await find([cheap])).toEqual(['cart', '0', 'price']);
  expect(await find([], [dear])).toEqual(['saved', '0', 'price']);
  expect(await find([{ price: 100 }, { price: 1 }], [{ price: 4 }])).toBeUndefined();
});

it.each<[string, number[], number[], string | undefined]>([
  ['drops the first', [200, 300], [300], 'repeated'],
  ['drops 100 euros before 1 euro', [10_000, 100], [100], 'repeated'],
  ['prepends an equal price', [100], [1, 100], 'repeated'],
  ['changes 100 euros to 1, and leaves 1 euro alone', [100, 10_000], [100, 1], 'repeated'],
  ['converts two of three back', [100, 10_000, 300], [1, 100, 300], 'repeated'],
  ['converts 1 and 100 euros back, and adds a price', [100, 10_000], [1, 100, 4], 'ambiguous'],
  ['adds a price that the schema removes', [200], [200, 0], 'ambiguous'],
  ['converts 1 and 100 euros back', [100, 10_000], [1, 100], undefined],
  ['converts the rest back', [200, 300], [3, 0], undefined],
])('no stored price is converted in silence if the callback %s', async (_, stored, given, kind) => {
  const validate = (prices: unknown) => ({ value: toCents(prices as number[]).filter(Boolean) });
  const found = await findRepeatedTransform(validate, { stored, given, originals: new Map() });
  expect(found?.kind).toBe(kind);
});

it.each<[string, (prices: number[]) => number[]]>([
  ['converts', toCents],
  ['converts and sorts', (prices) => toCents(prices).sort((a, b) => a - b)],
  ['converts and filters', (prices) => toCents(prices).filter((cents) => cents < 20_000)],
])("'keep' keeps a whole array or takes new input, under a schema that %s", (_, parse) => {
  const stored = { prices: [100, 10_000] };
  const change = (...prices: number[]) => kept(stored, { prices }, { prices: parse(prices) });
  expect(change(100, 10_000)).toEqual(stored);
  expect(() => change(1, 100)).toThrow('refused prices.1');
  expect(change(300, 4)).toEqual({ prices: parse([300, 4]) });
  for (const prices of [[10_000], [100, 1], [100, 10_000, 4]]) {
    expect(() => change(...prices)).toThrow('refused prices.0');
  }
});

it("'keep' mixes no fields of elements that the schema sorts", () => {
  const lines = (prices: object) =>
    Object.entries(prices).map(([name, price]) => ({ name, price }));
  const stored = lines({ tea: 300 });
  const sorted = lines({ jam: 200, tea: 300 });
  expect(kept(stored, lines({ tea: 3, jam: 2 }), sorted)).toEqual(sorted);
  const twice = lines({ jam: 200, tea: 30_000 });
  expect(() => kept(stored, lines({ tea: 300, jam: 2 }), twice)).toThrow('refused 0.price');
});

it("'keep' refuses a moved copy, and lets an absent field get its default", () => {
  const a = { price: 200 };
  expect(() => kept({ a }, { b: { ...a } }, { b: { price: 20_000 } })).toThrow('refused b.price');
  expect(kept(a, { ...a, n: undefined }, { price: 20_000, n: 1 })).toEqual({ ...a, n: 1 });
});

it('a schema that sorts does not hide the conversion of a stored price', async () => {
  const sort = (prices: unknown) => ({ value: toCents(prices as number[]).sort((a, b) => a - b) });
  const update = { stored: [300], given: [300, 2], originals: new Map() };
  expect(await findRepeatedTransform(sort, update)).toEqual({ path: ['0'], kind: 'ambiguous' });
});

const inCents = z.number().transform((price) => 100 * price);
const lowercase = z.string().toLowerCase();
const meter = z
  .object({ n: z.number(), last: z.number().default(0), change: z.number().optional() })
  .transform(({ n, last }) => ({ n, last: n, change: n - last }));
const cyclic = { toJSON: () => 'now', self: {} };
cyclic.self = cyclic;

it.each<[string, z.ZodRawShape, object, object, string | undefined]>([
  ['an invalid value', { a: inCents, b: inCents }, { a: 200 }, { b: 'x' }, undefined],
  ['a field that the schema strips', {}, { a: 1 }, {}, undefined],
  ['a stored value that is normalized', { a: lowercase }, { a: 'A' }, {}, 'idempotent a'],
  ['a bigint as input', { a: z.coerce.string(), b: inCents }, { b: 200 }, { a: 1n }, 'repeated b'],
  ['a cycle behind toJSON', { a: z.any(), b: inCents }, { b: 200 }, { a: cyclic }, 'repeated b'],
  [
    'a nested field that is derived',
    { a: meter },
    { a: { n: 1, last: 1, change: 1 } },
    { a: { n: 6, last: 1, change: 1 } },
    undefined,
  ],
  [
    'a stored array that is reversed',
    { a: z.array(z.string()).transform((list) => list.toReversed()) },
    { a: ['x', 'y'] },
    {},
    'repeated a.0',
  ],
  [
    'a changed array that is reversed',
    { a: z.array(z.string()).transform((list) => list.toReversed()) },
    { a: ['x', 'y'] },
    { a: ['x', 'y', 'z'] },
    undefined,
  ],
  [
    'a stored price after one that equals the default',
    { a: z.array(z.object({ price: z.number().default(200).pipe(inCents) })) },
    { a: [{ price: 200 }, { price: 300 }] },
    {},
    'repeated a.1.price',
  ],
  [
    'a doubtful price before a normalized field',
    { a: z.array(inCents), b: lowercase },
    { a: [100, 10_000], b: 'B' },
    { a: [1, 100, 4] },
    'ambiguous a.1',
  ],
])('an update is classified correctly with %s', async (_, shape, stored, changed, expected) => {
  const update = { stored, given: { ...stored, ...changed }, originals: new Map() };
  const found = await findRepeatedTransform(z.object(shape)['~standard'].validate, update);
  expect(found && `${found.kind} ${found.path.join('.')}`).toBe(expected);
});

it("'keep' keeps a stored text or array that the schema would wrap in an object", () => {
  for (const stored of ['a', ['a']]) expect(kept(stored, stored, { stored })).toEqual(stored);
});
