import { readFileSync } from 'node:fs';
import type { StreamWrite } from '@ds/journal';
import { WriteSet } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { decode } from '../../src/format/codec.ts';
import {
  decodePayload,
  encodePayloads,
  MAX_PAYLOAD_BYTES,
  readBlock,
} from '../../src/format/outbox.ts';
import { Outbox } from '../../src/replica/outbox.ts';
import { readReceipt } from '../../src/replica/relay.ts';

const SEEDED = { seed: 78, numRuns: 100 };
const golden = JSON.parse(
  readFileSync(new URL('../golden/outbox-1.json', import.meta.url), 'utf8'),
);

it('reads the outbox and the receipt of format 1', () => {
  const engine = new WriteSet(new MemoryStore());
  const bytes = (hex: string) => new Uint8Array(Buffer.from(hex, 'hex'));
  for (const [key, value] of golden.engine) engine.put(bytes(key), bytes(value));
  const outbox = new Outbox();
  outbox.load(engine);
  const { end } = readReceipt(golden.receipt);
  expect([outbox.start, end, outbox.end]).toEqual([0, 1, 3]);
  const entries = [...outbox.entriesFrom(engine, 0)];
  expect(entries.map(({ timeMs }) => timeMs)).toEqual([1_000, 1_000, 2_000]);
  expect(entries.map(({ payload }) => decodePayload(payload))).toEqual<StreamWrite[]>([
    { stream: 'ds-inbox/mails', records: [{ type: 'jobs', data: { format: 1, jobs: [] } }] },
    { stream: 'ü', records: [{ type: 'message', id: '7', metadata: { key: 'k' }, data: 'é' }] },
    { stream: 'bytes', records: [{ type: 'message', data: Uint8Array.of(0, 255) }] },
  ]);
});

it('a trim keeps every entry from its offset on, however the entries fall into blocks', async () => {
  const entry = fc.record({ timeMs: fc.nat(1), bytes: fc.constantFrom(1, 40_000) });
  const commands = fc.array(fc.array(entry, { maxLength: 5 }), { maxLength: 5 });
  await fc.assert(
    fc.property(commands, fc.nat(25), (given, wanted) => {
      const engine = new WriteSet(new MemoryStore());
      const outbox = new Outbox();
      const all: number[][] = [];
      for (const command of given) {
        for (const { timeMs, bytes } of command) {
          outbox.append(engine, new Uint8Array(bytes).fill(all.length), timeMs);
          all.push([timeMs, bytes, all.length]);
        }
        outbox.save(engine);
      }
      const offset = Math.min(wanted, all.length);
      outbox.trim(engine, offset);
      const reopened = new Outbox();
      reopened.load(engine);
      expect(reopened.start).toBeLessThanOrEqual(offset);
      if (offset === all.length) expect([...engine.range()].length).toBe(1);
      for (const from of [reopened.start, offset]) {
        const read = [...reopened.entriesFrom(engine, from)];
        const seen = read.map(({ timeMs, payload }) => [timeMs, payload.length, payload[0]]);
        expect(seen).toEqual(all.slice(from));
      }
    }),
    SEEDED,
  );
});

it('leaves room in an append for the byte that the journal adds to each binary record', () => {
  const records = Array(63_000).fill({ type: 'message', data: new Uint8Array(4) });
  const payloads = encodePayloads({ stream: 's', records }, MAX_PAYLOAD_BYTES);
  const counts = payloads.map((payload) => decodePayload(payload).records.length);
  expect(counts.reduce((sum, count) => sum + count)).toBe(records.length);
  for (const [i, { length }] of payloads.entries())
    expect(length + counts[i]!).toBeLessThan(990_000);
});

it('a damaged block or payload decodes, or is rejected as malformed', async () => {
  const write = { stream: 's', records: [{ type: 't', id: 'i', data: [1] }] };
  const [payload] = encodePayloads(write, 1_000);
  await fc.assert(
    fc.property(fc.nat(payload!.length - 1), fc.nat(255), (at, byte) => {
      const damaged = payload!.with(at, byte);
      for (const read of [() => decodePayload(damaged), () => decode(readBlock, damaged)]) {
        try {
          read();
        } catch (error) {
          expect((error as Error).name).toMatch(/^(Range|Syntax)Error$/);
        }
      }
    }),
    SEEDED,
  );
});
