import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { annotationOf, layoutOf, partRanges, runsOf } from '../../src/s3/server/layout.ts';
import { Nodes, openInMemory } from '../subjects.ts';

const checksum = { algorithm: 'crc32', value: 'AAAAAA==-3' };

it('the annotation of format 1 is written and read', () => {
  const golden =
    '{"s3":1,"checksum":{"algorithm":"crc32","value":"AAAAAA==-3"},"parts":[[5,2],[1,1]],"partChecksums":["AQ==","Ag==","Aw=="]}';
  const layout = { checksum, parts: runsOf([5, 5, 1]), partChecksums: ['AQ==', 'Ag==', 'Aw=='] };
  expect(annotationOf(layout)).toBe(golden);
  expect(partRanges(layoutOf({ annotation: golden, size: 11 }))?.[2]).toEqual({
    start: 10,
    end: 11,
  });
});

it('a layout that does not fit loses its part checksums first, and then its parts', () => {
  const stored = (sizes: number[]): string[] => {
    const partChecksums = sizes.map(() => 'AAAAAA==');
    return Object.keys(
      JSON.parse(annotationOf({ checksum, parts: runsOf(sizes), partChecksums })!),
    );
  };
  expect(stored(Array(10_000).fill(5))).toEqual(['s3', 'checksum', 'parts']);
  expect(stored([...Array(10_000).keys()])).toEqual(['s3', 'checksum']);
});

it('the parts of any annotation cover the object exactly, or are ignored', async () => {
  const runs = fc.array(fc.tuple(fc.nat(3), fc.constantFrom(0, 1, 2, 2 ** 40)), { maxLength: 3 });
  const record = fc.record({
    s3: fc.nat(1),
    parts: fc.oneof(runs, fc.jsonValue({ depthSize: 'medium' })),
  });
  const annotation = fc.oneof(
    fc.string(),
    record.map((each) => JSON.stringify(each)),
  );
  const property = fc.property(annotation, fc.nat(4), (text, size) => {
    const ranges = partRanges(layoutOf({ annotation: text, size })) ?? [{ start: 0, end: size }];
    expect(ranges.at(-1)?.end ?? 0).toBe(size);
  });
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

it('an annotation is taken after the body, belongs to one version, and is copied', async () => {
  await using nodes = await Nodes.open(['a1'], { replicas: 1 });
  await using directory = await openInMemory();
  for (const store of [directory, nodes.at('a1')]) {
    let annotation = 'early';
    const body = function* () {
      yield 'content';
      annotation = 'late';
    };
    await store.put('k', body(), { annotation: () => annotation });
    await store.copy('k', 'copy');
    await expect(store.put('k', 'x', { annotation: () => '\n' })).rejects.toThrow('ASCII');
    expect((await store.get('k'))?.annotation).toBe('late');
    await store.put('k', 'content');
    expect((await store.head('k'))?.annotation).toBeUndefined();
    expect((await store.head('copy'))?.annotation).toBe('late');
  }
});
