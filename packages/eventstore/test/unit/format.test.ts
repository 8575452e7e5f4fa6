import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { openEventStore } from '../../src/index.ts';
import { details, order, place, sales } from './shop.ts';

/** Dumps the store, with the binary part of each key in hexadecimal. */
function contentOf(store: MemoryStore): string[] {
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
  const hex = (bytes: Uint8Array) =>
    Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');
  return Array.from(store.range({ prefix: Uint8Array.of(0xff, 0x65) }), ({ key, value }) => {
    const isOfModel = key[2] === 3 || key[2] === 4;
    const head = isOfModel ? 7 : 3;
    return `${hex(key.subarray(0, head))} ${text(key.subarray(head))}: ${text(value)}`;
  });
}

it('writes the documented layout (docs/format.md)', async () => {
  const store = new MemoryStore();
  const events = await openEventStore({ store, projections: [details, sales] });
  const { position } = await events.execute(order, '17', place(40));
  await events.model(sales, { after: position });
  await events.snapshot(order, '17');
  expect(contentOf(store).map((line) => line.replace(/"\d+-\d+"/, '"..."'))).toEqual([
    'ff 65 01 order/17: {"state":"placed","version":1,"position":1,"by":"...","revision":0,"isRequested":true}',
    'ff 65 02 order-details: 1',
    'ff 65 02 sales-per-day: 2',
    'ff 65 03 00 00 00 01 : 1',
    'ff 65 03 00 00 00 02 : 1',
    'ff 65 04 00 00 00 01 17: {"total":40,"isCancelled":false}',
    'ff 65 04 00 00 00 02 monday: 40',
    'ff 65 06 order-details: ["order"]',
    'ff 65 06 sales-per-day: ["order"]',
    'ff 65 07 order-details: "..."',
    'ff 65 07 sales-per-day: "..."',
  ]);
  await events.close();
});
