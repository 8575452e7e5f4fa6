/**
 * The records that make a resent write harmless. They are stored under reserved keys, which typed
 * views skip; docs/browser.md has the format.
 *
 * Invariant: a write whose number is at most `last` was applied, unless `refused` lists it or its
 * client has given up on it.
 */
import { concat, prefixEnd } from '@ds/internal';
import { ignoreResourceExhaustion, StorageError } from '../errors.ts';
import type { KeyValueStore, Operation } from '../key-value-store.ts';
import { LOW } from '../typed/reserved-keys.ts';
import type { WireError } from './protocol.ts';

/** A client resends no write that is older than this, so that receipts need not be kept forever. */
export const RESEND_LIMIT_MS: number = 12 * 60 * 60 * 1_000;
const RETENTION_MS = 2 * RESEND_LIMIT_MS;

/** The key of the store's id, and the prefix of the receipts' keys. */
const TABS_KEY = /* @__PURE__ */ Uint8Array.from([LOW, 0x74, 0x61, 0x62, 0x73, 0x2f]); // tabs/

const VERSION = 1;

interface Header {
  readonly version: number;
  readonly id: string;
}

export interface Receipt {
  /** The number of the client's last write. */
  last: number;
  /** The writes that failed, and whose errors the client may not have received. */
  refused: (readonly [number: number, error: WireError])[];
  /** How many of the store's operations were this client's. A stored receipt may lack the count. */
  operations?: number | undefined;
}

const encode = (value: unknown): Uint8Array => new TextEncoder().encode(JSON.stringify(value));
const decode = <T>(bytes: Uint8Array): T =>
  JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));

export function receiptKey(client: string): Uint8Array {
  return concat(TABS_KEY, new TextEncoder().encode(client));
}

export function readReceipt(store: KeyValueStore, key: Uint8Array): Receipt {
  const stored = store.get(key);
  if (stored === undefined) return { last: 0, refused: [] };
  const { last, refused, operations } = decode<Receipt>(stored);
  return { last, refused, operations };
}

export function putReceipt(key: Uint8Array, receipt: Receipt, atMs: number): Operation {
  return { type: 'put', key, value: encode({ ...receipt, atMs }) };
}

/** Deletes the expired receipts, and returns the store's id. A store without one gets `newId`. */
export async function prepareReceipts(
  store: KeyValueStore,
  newId: string,
  nowMs: number,
): Promise<string> {
  const stored = store.get(TABS_KEY);
  const header: Header = stored ? decode(stored) : { version: VERSION, id: newId };
  if (header.version !== VERSION) {
    const message = `the store's receipts have format version ${header.version}, but this release reads ${VERSION}; reload the page to get the release that wrote them`;
    throw new StorageError('STORAGE_FORMAT', message);
  }
  const batch: Operation[] = stored ? [] : [{ type: 'put', key: TABS_KEY, value: encode(header) }];
  for (const { key, value } of store.range({ gt: TABS_KEY, lt: prefixEnd(TABS_KEY) })) {
    const { atMs } = decode<{ atMs: number }>(value);
    if (nowMs - atMs > RETENTION_MS) batch.push({ type: 'delete', key });
  }
  // Not durable: a power loss also ends every client that knew the id.
  const written = batch.length > 0 ? store.write(batch, { useReserve: true }) : undefined;
  // A full store must still open. A later host then deletes the receipts.
  await (stored ? written?.catch(ignoreResourceExhaustion) : written);
  return header.id;
}
