/**
 * The demo's wrapper around the public `KvClient`. The demo has no privileged access to the nodes.
 */
import { KvClient } from '../client/http-client.ts';
import type { SourceRecord } from './data-set.ts';
import type { BatchWriter } from './importer.ts';

/** Covers a hanging node; a killed one resets the connection immediately. */
const ATTEMPT_WITHIN_MS = 3_000;
/** How long a majority may be down before a client reports an error and continues. */
const CALL_WITHIN_MS = 60_000;
const PAGE_RECORDS = 1_000;
/** An election takes under a second, so a long backoff would inflate the failover time. */
const BACKOFF = { initialMs: 10, maxMs: 100 };

export interface Store extends BatchWriter {
  put(key: string, value: string, signal: AbortSignal): Promise<void>;
  /** Linearizable. */
  get(key: string, signal: AbortSignal): Promise<string | undefined>;
  /** The number of retried requests. */
  readonly retries: number;
  /** The log index of the latest acknowledged write, which is its version. */
  readonly lastIndex: number;
  /** Replaces the endpoints. */
  follow(urls: readonly string[]): void;
  close(): Promise<void>;
}

/** Opens a client with its own session. It tries node `first` before the others. */
export function openStore(urls: readonly string[], first = 0): Store {
  const at = first % urls.length;
  const client = new KvClient({
    endpoints: [...urls.slice(at), ...urls.slice(0, at)],
    attemptTimeoutMs: ATTEMPT_WITHIN_MS,
    timeoutMs: CALL_WITHIN_MS,
    backoff: BACKOFF,
  });
  let lastIndex = 0;
  const acknowledged = ({ version }: { version: number }): void => {
    lastIndex = Math.max(lastIndex, version);
  };
  return {
    get lastIndex() {
      return lastIndex;
    },
    get retries() {
      return client.counters.retries;
    },
    async put(key, value, signal) {
      acknowledged(await client.put(key, value, { signal }));
    },
    async get(key, signal) {
      const found = await client.get(key, { signal });
      return found?.value.toString('utf8');
    },
    async batch(records, signal) {
      const operations = records.map(({ key, value }) => ({
        type: 'put' as const,
        key: Buffer.from(key),
        value: Buffer.from(value),
      }));
      acknowledged(await client.batch(operations, { signal }));
    },
    follow: (nodes) => client.useEndpoints(nodes),
    close: () => client.close(),
  };
}

/** Scans one node's local state under `prefix`, with stale reads. */
export async function* scanNode(
  url: string,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<SourceRecord, void, undefined> {
  await using client = new KvClient({
    endpoints: [url],
    discover: false,
    timeoutMs: CALL_WITHIN_MS,
  });
  const options = { prefix, consistency: 'stale', pageSize: PAGE_RECORDS, signal } as const;
  for await (const { key, value } of client.scan(options)) {
    yield { key: text(key), value: text(value) };
  }
}

function text(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('utf8');
}
