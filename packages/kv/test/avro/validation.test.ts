import { sweepValidation } from '@ds/internal/sweep';
import { MemoryStore } from '@ds/storage/memory';
import * as avro from '../../src/avro.ts';
import { openKv } from '../../src/index.ts';

/** A class instance, so that the sweep replaces the object as a whole and not member by member. */
const whole = <T extends object>(value: T): T => Object.assign(new (class Whole {})(), value);
const subject = async () => ({
  registry: whole(await openKv({ store: new MemoryStore() })),
  subject: 'user',
  prefix: 'schemas/',
  signal: new AbortController().signal,
});
const options = async () => ({ ...(await subject()), schema: 'int' });

sweepValidation(avro, {
  openAvroCodec: {
    args: async () => [
      {
        ...(await options()),
        compatibility: 'full',
        maxBytes: 100,
        longs: 'bigint',
        logicalTypes: true,
      },
    ],
    close: (codec: avro.AvroCodec) => codec.close(),
  },
  avroKv: {
    args: async () => [(await subject()).registry, await avro.openAvroCodec(await options())],
  },
  listSchemas: { args: async () => [await subject()] },
  checkCompatibility: { args: () => [{ reader: 'long', writer: 'int' }] },
  canonicalForm: { args: () => ['int'] },
  fingerprint: { args: () => ['int'] },
  AvroError: 'constructed only by the codec',
});
