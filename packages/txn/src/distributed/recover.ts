/** Removes the intents, records and tombstones that dead coordinators left. */
import type { Entry, Version } from '@ds/kv';
import { isTransactionId } from '@ds/kv/internal';
import { ALL_KEYS, type Key, keyOfBytes } from '../keys.ts';
import type { Protocol } from './context.ts';
import { corrupt, DEFAULT_HOME, decode, isReserved, type RecordName, timeOfId } from './format.ts';
import { inParallel } from './store.ts';

/**
 * Scans the whole store once. It scans a second time if it finds an expired record that is stored
 * beside a user's key, because that record's intents may lie in the part already scanned.
 */
export async function recover(
  { store, records, intents, deletions, settings }: Protocol,
  retentionMs: number,
  signal: AbortSignal,
): Promise<{ intents: number; records: number }> {
  const beforeMs = settings.clock.now() - retentionMs;
  const expired: { name: RecordName; version: Version }[] = [];
  const tombstones = new Map<Key, Version>();
  let intentCount = 0;

  async function visitRecord({ key, value, version }: Entry): Promise<void> {
    const [, home, id] = /^(.*)r\/([^/]*)$/s.exec(keyOfBytes(key)) ?? [];
    if (!isTransactionId(id)) throw corrupt(key, 'the key is not that of a record');
    const name = { id, home: home! };
    if (decode(key, value).type !== 'committed') await intents.outcomeOf(name, signal);
    else if (timeOfId(id) <= beforeMs) expired.push({ name, version });
  }

  async function visitKey(entry: Entry): Promise<void> {
    const { type } = decode(entry.key, entry.value);
    if (type !== 'intent' && type !== 'tombstone') return;
    if (type === 'intent') intentCount += 1;
    const { value, version } = await intents.read(entry.key, signal, entry);
    if (value === undefined && version !== undefined)
      tombstones.set(keyOfBytes(entry.key), version);
  }

  function isAnchoredRecord(entry: Entry): boolean {
    const key = keyOfBytes(entry.key);
    return isReserved(key) && !key.startsWith(DEFAULT_HOME);
  }

  // List the records before scanning for intents. A transaction that is committed by then has
  // written all its intents, so the scan removes them all before its record is deleted.
  for (const home of [DEFAULT_HOME, ...store.pinnedPrefixes().values()]) {
    for await (const page of store.pages({ lower: `${home}r/`, upper: `${home}r0` }, signal))
      await inParallel(page, visitRecord);
  }
  const listedFirst = expired.length;
  for await (const page of store.pages(ALL_KEYS, signal))
    await inParallel(page, (each) => (isAnchoredRecord(each) ? visitRecord : visitKey)(each));
  if (expired.length > listedFirst) {
    for await (const page of store.pages(ALL_KEYS, signal)) await inParallel(page, visitKey);
  }
  await deletions.remove([...tombstones], signal);

  const horizons = new Map<Key, number>();
  for (const { id, home } of expired.map(({ name }) => name))
    horizons.set(home, Math.max(horizons.get(home) ?? 0, timeOfId(id) + 1));
  for (const [home, leastMs] of horizons) await records.raiseHorizon(home, leastMs, signal);
  await inParallel(expired, ({ name, version }) => records.remove(name, version, signal));
  return { intents: intentCount, records: expired.length };
}
