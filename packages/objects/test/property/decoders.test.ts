/** Every decoder either returns what was encoded or rejects its input, and listings match a model. */
import { MemoryFileSystem } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { listed, pattern } from '../../src/conformance/context.ts';
import { readBlocks, readFooter, writeBlocks } from '../../src/files/block-file.ts';
import { decodeRequest } from '../../src/replicated/protocol.ts';
import { decodeAwsChunked } from '../../src/s3/server/aws-chunked.ts';
import { checksumFor } from '../../src/s3/server/checksums.ts';
import { childrenOf, parseXml, textOf, xmlRoot } from '../../src/s3/xml.ts';
import { openInMemory } from '../subjects.ts';

const RUNS = { seed: 1, numRuns: 50 };

it('any range of a block file has the bytes that were written', async () => {
  const position = fc
    .tuple(fc.nat(2), fc.integer({ min: -2, max: 2 }))
    .map(([block, by]) => Math.max(0, block * 65_536 + by));
  await fc.assert(
    fc.property(position, position, position, (one, two, three) => {
      const positions: [number, number, number] = [one, two, three];
      const [start, end, size] = positions.sort((a, b) => a - b);
      const file = new MemoryFileSystem().open('file', { mode: 'create' });
      writeBlocks(file, 0, pattern(size), { size });
      expect(readFooter(file)).toEqual({ size });
      if (start === end) return;
      expect(
        Buffer.compare(readBlocks(file, size, start, end), pattern(size).subarray(start, end)),
      ).toBe(0);
    }),
    RUNS,
  );
});

it('arbitrary bytes are a corrupt block file', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 80 }), fc.nat(30), (tail, kept) => {
      const file = new MemoryFileSystem().open('file', { mode: 'create' });
      writeBlocks(file, 0, pattern(5), { size: 5 });
      file.truncate(kept);
      file.write(kept, tail);
      expect(() => readFooter(file)).toThrow(/is corrupt/);
    }),
    RUNS,
  );
});

it('a data node accepts only requests whose names are ids and whose ranges are bounded', async () => {
  const name = `${'a'.repeat(32)}-00000000-0`;
  const piece = { size: 3, offset: 0, data: pattern(3), crc: 0, forward: [] };
  const valid = { type: 'write', store: 's', name, transfer: 'b'.repeat(32), ...piece };
  expect(decodeRequest(valid)).toBe(valid);
  const read = { type: 'read', store: 's', name, start: 0, end: 2 ** 30 };
  const changes = [
    { name: `../${name}` },
    { offset: 1 },
    { size: 2 },
    { size: 2 ** 40 },
    { type: 'toString' },
    read,
  ];
  for (const change of changes)
    expect(() => decodeRequest({ ...valid, ...change })).toThrow(TypeError);
  await fc.assert(
    fc.property(
      fc.constantFrom('type', 'name', 'transfer', 'data'),
      fc.jsonValue({ depthSize: 'medium' }),
      (field, value) => {
        expect(() => decodeRequest({ ...valid, [field]: value })).toThrow(/malformed/);
      },
    ),
    RUNS,
  );
});

it('any text survives XML as text', async () => {
  const text = fc.string({
    unit: fc.constantFrom(
      '<',
      '>',
      '&',
      '"',
      '\r',
      '&amp;',
      '</Key>',
      '😀',
      'a',
      ' ',
      '\x01',
      '\u2028',
      '\ufffd',
    ),
  });
  await fc.assert(
    fc.property(fc.array(text), (keys) => {
      const root = parseXml(xmlRoot('Delete', { Object: keys.map((Key) => ({ Key })) }));
      expect(childrenOf(root, 'Object').map((item) => textOf(item, 'Key'))).toEqual(keys);
    }),
    RUNS,
  );
});

it.each([
  '<Delete><Key>a<!-- b -->&lt;</Key></Delete>',
  '<Delete><Key><![CDATA[a<]]></Key></Delete>',
  '<s3:Delete xmlns:s3="urn:s3"><s3:Key>a&#x3c;</s3:Key></s3:Delete>',
  ' \n<?xml version="1.0"?>\n <Delete><Owner><Key>b</Key></Owner><Key>a&lt;</Key></Delete>',
])('%s has the key a<', (xml) => expect(textOf(parseXml(xml), 'Key')).toBe('a<'));

it.each([
  ['is cut short', '<List><Key>a</Key>', /unclosed/],
  ['defines an entity', '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>', /entity not found/],
  ['has too many tags', `<a>${'<b/>'.repeat(200_000)}</a>`, /200000 tags/],
])('a document that %s is rejected', (_, xml, cause) => expect(() => parseXml(xml)).toThrow(cause));

it('an aws-chunked body decodes however it is split, and never when it is cut short', async () => {
  const decode = async (wire: Buffer, step: number): Promise<[string, string | undefined]> => {
    async function* pieces(): AsyncGenerator<Uint8Array> {
      for (let at = 0; at < wire.length; at += step) yield wire.subarray(at, at + step);
    }
    const trailers = new Map<string, string>();
    let data = '';
    for await (const piece of decodeAwsChunked(pieces(), trailers)) data += Buffer.from(piece);
    return [data, trailers.get('sum')];
  };
  const chunk = fc.string({ unit: fc.constantFrom('0', '\r\n', 'x'), minLength: 1 });
  await fc.assert(
    fc.property(
      fc.array(chunk),
      fc.integer({ min: 1, max: 9 }),
      fc.nat(),
      async (chunks, step, cut) => {
        const body = `${chunks.map((each) => `${each.length.toString(16)}\r\n${each}\r\n`).join('')}0\r\n`;
        expect(await decode(Buffer.from(`${body}Sum: 7\r\n\r\n`), step)).toEqual([
          chunks.join(''),
          '7',
        ]);
        const short = Buffer.from(body.slice(0, cut % body.length));
        await expect(decode(short, step)).rejects.toMatchObject({ code: 'IncompleteBody' });
      },
    ),
    RUNS,
  );
});

it.each([
  ['crc32', 'cbf43926'],
  ['crc32c', 'e3069283'],
  ['crc64nvme', 'ae8b14860a799888'],
])('%s has its standard check value', (name, expected) => {
  const checksum = checksumFor(`x-amz-checksum-${name}`);
  for (const piece of ['1234', '56789']) checksum.update(Buffer.from(piece));
  expect(checksum.digest().toString('hex')).toBe(expected);
});

it('a paged listing equals the sorted and rolled-up keys', async () => {
  const text = (minLength: number, maxLength: number) =>
    fc.string({ unit: fc.constantFrom('a', '/', '-', '\ufffd', '😀'), minLength, maxLength });
  const query = fc.record({
    prefix: text(0, 1),
    delimiter: text(0, 2),
    after: text(0, 3),
    limit: fc.integer({ min: 1, max: 4 }),
  });
  const compare = (a: string, b: string): number => Buffer.compare(Buffer.from(a), Buffer.from(b));
  await fc.assert(
    fc.property(fc.uniqueArray(text(1, 4), { minLength: 8 }), query, async (keys, options) => {
      const { prefix, delimiter, after } = options;
      await using store = await openInMemory();
      await Promise.all(keys.map((key) => store.put(key, '')));
      const expected = { keys: new Set<string>(), prefixes: new Set<string>() };
      for (const key of keys.filter((each) => each.startsWith(prefix)).sort(compare)) {
        const at = delimiter ? key.indexOf(delimiter, prefix.length) : -1;
        const name = at < 0 ? key : key.slice(0, at + delimiter.length);
        if (compare(name, after) > 0) expected[at < 0 ? 'keys' : 'prefixes'].add(name);
      }
      expect(await listed(store, options)).toEqual({
        keys: [...expected.keys],
        prefixes: [...expected.prefixes],
      });
    }),
    RUNS,
  );
});
