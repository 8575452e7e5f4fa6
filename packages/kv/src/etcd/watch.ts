/**
 * Lists a prefix at one revision, and then follows etcd's watch stream from that revision. After a
 * lost connection the stream resumes on any member. If etcd has compacted the revision by then, the
 * watcher gets `reset` and a new listing.
 */
import { sleep, systemClock } from '@ds/clock';
import { eitherSignal, orAborted, runPolling } from '@ds/internal';
import { prefixEnd, successor } from '../bytes.ts';
import { KvError } from '../errors.ts';
import type { Change } from '../kv.ts';
import { GatewayError, Status } from './failure.ts';
import { type Keyspace, type KeyValue, MAX_KEY_BYTES } from './keyspace.ts';
import type { Header, Link, Members } from './members.ts';

interface WatchResponse {
  readonly header?: Header;
  readonly canceled?: boolean;
  readonly compact_revision?: string;
  readonly events?: readonly { readonly type?: 'PUT' | 'DELETE'; readonly kv: KeyValue }[];
}

export interface WatchSource {
  readonly members: Members;
  readonly keyspace: Keyspace;
  readonly timeoutMs: number;
}

const ENTRIES_PER_PAGE = 1_000;
const RETRY_DELAY_MS = 100;

export async function* watch(
  source: WatchSource,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  for (;;) {
    try {
      yield* follow(source, prefix, signal);
    } catch (error) {
      // The revision of the listing was compacted.
      if (!(error instanceof GatewayError && error.failure === Status.outOfRange)) throw error;
    }
    yield { type: 'reset' };
  }
}

/** Returns when changes may have been missed. */
async function* follow(
  source: WatchSource,
  prefix: Uint8Array,
  signal: AbortSignal,
): AsyncGenerator<Change> {
  const { members, keyspace } = source;
  const lt = prefixEnd(prefix);
  const call = { fence: [], bookmark: undefined, signal };
  const list = (gte: Uint8Array, limit: number, revision?: string) =>
    retry(() => keyspace.range({ gte, lt, limit, reverse: false }, call, revision), signal);

  let page = await list(prefix, ENTRIES_PER_PAGE);
  for (;;) {
    const next = page.more ? successor(page.entries.at(-1)!.key) : undefined;
    for (const entry of page.entries) yield { type: 'put', ...entry };
    if (next === undefined) break;
    page = await list(next, ENTRIES_PER_PAGE, page.revision);
  }
  yield { type: 'current' };

  let seen = BigInt(page.revision);
  for (;;) {
    const ended = new AbortController();
    const ending = eitherSignal(signal, ended.signal);
    try {
      const link = await orAborted(members.link(), signal);
      monitor(source, link, ending).catch((error: unknown) => ended.abort(error));
      // Start at the last revision seen, not after it, and skip that revision's events below.
      // Compaction at revision R drops the deletes of R, but etcd still accepts a watch that starts
      // at R, which would silently miss them.
      const body = { create_request: { ...keyspace.span(prefix, lt), start_revision: `${seen}` } };
      const start = seen;
      const call = { path: '/v3/watch', body, token: link.token, signal: ending };
      const stream = link.gateway.stream<WatchResponse>(call);
      for await (const { header, canceled, compact_revision = '0', events = [] } of stream) {
        if (compact_revision !== '0') return;
        if (canceled) break;
        members.checkCluster(link.gateway, header);
        // A response holds whole revisions.
        for (const { type, kv } of events) {
          if (BigInt(kv.mod_revision) <= start) continue;
          seen = BigInt(kv.mod_revision);
          const entry = keyspace.entryOf(kv);
          if (entry.key.length > MAX_KEY_BYTES) continue;
          yield type === 'DELETE' ? { type: 'delete', key: entry.key } : { type: 'put', ...entry };
        }
      }
    } catch (error) {
      if (!(error instanceof GatewayError)) throw error;
      if (error.failure === 'oversized') return;
    } finally {
      ended.abort();
    }
    await sleep(systemClock, RETRY_DELAY_MS, signal);
    // etcd does not say why it cancelled a watch, so make a read. The read renews the token, finds
    // a working member, or reports missing permissions. If it returns a lower revision than was
    // already seen, the cluster was restored, and the watcher needs a reset.
    if (BigInt((await list(prefix, 1)).revision) < seen) return;
  }
}

/**
 * Probes the member periodically beside a watch stream. Rejects when the member stops answering,
 * which an idle stream does not reveal, or when the user has lost access. If the token expires, it
 * is renewed only for the probes, because etcd checks a stream's token only at the start.
 * Restarting a quiet stream instead would ask for an old revision, which may have been compacted.
 */
async function monitor(source: WatchSource, first: Link, signal: AbortSignal): Promise<never> {
  let link = first;
  for (;;) {
    await sleep(systemClock, source.timeoutMs, signal);
    link = await runPolling(() => source.members.probeRenewing(link, signal));
  }
}

/** A watch outlasts restarts and elections. */
async function retry<T>(read: () => Promise<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof KvError && error.code === 'KV_UNAVAILABLE')) throw error;
    }
    await sleep(systemClock, RETRY_DELAY_MS, signal);
  }
}
