/** The test data of Apache Avro, from the directory that `DS_DATA` names. */
import { existsSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { isDataRequired } from '@ds/internal/outside-data';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  type AvroSchema,
  canonicalForm,
  checkCompatibility,
  fingerprint,
  openAvroCodec,
} from '../../src/avro.ts';
import { openKv } from '../../src/index.ts';

const DATA =
  process.env.DS_DATA ?? fileURLToPath(new URL('../../../../../shared/data', import.meta.url));
const isSkipped = !existsSync(`${DATA}/streams/avro`) && !isDataRequired;

const cases = <Case>(name: string): Case[] =>
  JSON.parse(readFileSync(`${DATA}/streams/avro/${name}.json`, 'utf8'));

interface Pair {
  readonly reader: AvroSchema;
  readonly writer: AvroSchema;
  readonly compatible: boolean;
  readonly at?: readonly string[];
}

describe.skipIf(isSkipped)('the known answers', () => {
  it('of canonical forms and fingerprints', () => {
    const all = cases<{ schema: string; canonical: string; fingerprint?: string }>('canonical');
    for (const { schema, canonical, fingerprint: expected } of all) {
      expect(canonicalForm(schema)).toBe(canonical);
      if (expected !== undefined) expect(fingerprint(schema)).toBe(BigInt(expected));
    }
    expect(all).toHaveLength(34);
  });

  it('of compatibility, and of the places at which it fails', () => {
    const all = cases<Pair>('compatibility');
    for (const { reader, writer, compatible, at } of all) {
      const paths = checkCompatibility({ reader, writer }).map(({ path }) => path);
      const pair = JSON.stringify({ reader, writer });
      expect(paths.length === 0, pair).toBe(compatible);
      if (at !== undefined) expect(at, pair).toEqual(expect.arrayContaining(paths));
    }
    expect(all).toHaveLength(131);
  });

  it('of payloads that must be rejected', async () => {
    await using registry = await openKv({ store: new MemoryStore() });
    const all = cases<{ name: string; schema: AvroSchema; hex: string }>('rejections');
    for (const { name: subject, schema, hex } of all) {
      await using codec = await openAvroCodec({ registry, subject, schema });
      const header = Buffer.from('c301'.padEnd(20, '0'), 'hex');
      header.writeBigInt64LE(fingerprint(schema), 2);
      const decode = () => codec.decode(Buffer.concat([header, Buffer.from(hex, 'hex')]));
      expect(decode, subject).toThrow(expect.objectContaining({ code: 'AVRO_MALFORMED' }));
    }
    expect(all).toHaveLength(9);
  });

  it('of a message that Java wrote', async () => {
    const schema = readFileSync(`${DATA}/avro-single-object/test_schema.avsc`, 'utf8');
    const message = readFileSync(`${DATA}/avro-single-object/test_message.bin`);
    await using registry = await openKv({ store: new MemoryStore() });
    await using codec = await openAvroCodec({ registry, subject: 'test', schema });
    const value = { id: 42, name: 'Bill', tags: ['dog_lover', 'cat_hater'] };
    expect(codec.decode(message)).toEqual(value);
    expect(Buffer.from(codec.encode(value))).toEqual(message);
  });
});
