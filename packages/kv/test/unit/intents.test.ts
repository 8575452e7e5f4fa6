import { expect, it } from 'vitest';
import { committedEvents } from '../../src/intents.ts';
import { encodeStored, readThrough, recordKey } from '../../src/internal.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const id = `000000001000-${'1'.repeat(24)}`;
const [key, before, after] = [bytes('a'), bytes('old'), bytes('new')];
const intent = encodeStored({ type: 'intent', id, before, after });

it('a change stream keeps only the committed values of user keys', () => {
  const record = { key: recordKey({ id }), value: encodeStored({ type: 'committed' }) };
  const anchored = { ...record, key: recordKey({ id, anchor: key }) };
  const escaped = encodeStored({ type: 'value', value: intent });
  const events = committedEvents([
    { type: 'entry', key, value: intent },
    { type: 'entry', key, value: encodeStored({ type: 'intent', id, before: undefined, after }) },
    { type: 'entry', ...record },
    { type: 'current' },
    { type: 'commit', changes: [{ key, value: intent }, anchored] },
    { type: 'commit', changes: [{ key, value: after }, record] },
    { type: 'commit', changes: [{ key, value: escaped }] },
    { type: 'commit', changes: [{ key, value: encodeStored({ type: 'tombstone' }) }] },
  ]);
  expect(events).toEqual([
    { type: 'entry', key, value: before },
    { type: 'current' },
    { type: 'commit', changes: [{ key, value: after }] },
    { type: 'commit', changes: [{ key, value: intent }] },
    { type: 'commit', changes: [{ key, value: undefined }] },
  ]);
});

it('a missing record means aborted only while the intent exists', async () => {
  const first = { key, value: intent, version: '1' };
  const read = (now: typeof first) =>
    readThrough(
      first,
      async () => now,
      async () => undefined,
    );
  expect(await read(first)).toMatchObject({ value: before, side: 'before' });
  expect(await read({ key, value: after, version: '2' })).toMatchObject({
    value: after,
    version: '2',
  });
});
