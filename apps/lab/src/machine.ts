/** What the nodes of several scenarios need: a disk, retries, and a view of asynchronous state. */
import { type Clock, sleep } from '@ds/clock';
import type { NodeEnvironment } from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';

const RETRY_MS = 200;
const POLL_MS = 20;
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

export const bytesOf = (text: string): Uint8Array => encoder.encode(text);
export const textOf = (bytes: Uint8Array): string => decoder.decode(bytes);

/**
 * Opens a store on the node's simulated disk, which loses unsynced data in a crash. It is a B+tree
 * because that adds less to the page's size than the LSM tree does.
 */
export function openStore(
  { fileSystem }: Pick<NodeEnvironment, 'fileSystem'>,
  directory = 'data',
): Promise<KeyValueStore> {
  return openBtreeStore({ fileSystem, directory, logPreallocateBytes: 16_384, extentBytes: 0 });
}

export async function save(store: KeyValueStore, key: string, value: Uint8Array): Promise<void> {
  await store.write([{ type: 'put', key: bytesOf(key), value }], { durable: true });
}

/** Whether a full or failing disk caused the error. */
export function isDiskError(error: unknown): boolean {
  const { code, message, cause } = Object(error) as Record<string, unknown>;
  if (code === 'STORAGE_IO' || code === 'STORAGE_FULL') return true;
  // A stopped Raft node reports the simulated disk's error only as text.
  if (code === 'RAFT_FAILED' && `${message}`.includes('the device failed')) return true;
  return cause !== undefined && isDiskError(cause);
}

/** Returns the code of an error that faults can cause, and throws any other error. */
export function codeOf(error: unknown): string {
  const { code } = Object(error) as { code?: unknown };
  const pattern = /^(KV|PAXOS|TXN|SHARD|REQUEST)_(?!CORRUPT|FAILED|UNSUPPORTED|FOREIGN|DATA_LOSS)/;
  if (typeof code === 'string' && (pattern.test(code) || isDiskError(error))) return code;
  throw error;
}

/** Resolves with `undefined` if a fault made the call fail. */
export function unlessFault<T>(call: Promise<T>): Promise<T | undefined> {
  return call.catch((error: unknown) => void codeOf(error));
}

/** Repeats `attempt` while faults make it fail. */
export async function persist<T>(clock: Clock, attempt: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      codeOf(error);
    }
    await sleep(clock, RETRY_MS);
  }
}

/** Repeats a local read, because a view must be synchronous. Returns a getter of the last result. */
export function poll<T>(clock: Clock, read: () => Promise<T>): () => T | undefined {
  let latest: T | undefined;
  const refresh = async (): Promise<void> => {
    latest = (await unlessFault(read())) ?? latest;
    clock.setTimer(POLL_MS, refresh);
  };
  clock.setTimer(0, refresh);
  return () => latest;
}
