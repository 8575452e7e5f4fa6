/**
 * Serves watches as server-sent events: the current keys, then every change in log order. No
 * history is kept, so a reconnecting client receives the current keys again and infers deletions.
 *
 * Invariants: no change is missed between the initial state and the stream. A slow consumer, or one
 * on a partitioned node, is disconnected rather than skipped. Nothing is written to an ended
 * response, because that error would crash the process.
 * Cost: one page of entries at a time initially, then one message per change.
 */
import type { ServerResponse } from 'node:http';
import { type Clock, sleep, type Timer } from '@ds/clock';
import { KvError } from '../errors.ts';
import { deletionToJson, entryToJson } from '../formats/json-codec.ts';
import { type KvEntry, MAX_PAGE_ENTRIES, readPage } from '../formats/scan.ts';
import type { KvNode } from '../node/kv-node.ts';

const MAX_WATCHERS = 1_000;
/** Send buffer limit per client, in addition to one page of the initial state. */
const MAX_UNREAD_BYTES = 8 * 1024 * 1024;
/** Send buffer limit for all clients. Above it, the slowest is disconnected. */
const MAX_ALL_UNREAD_BYTES = 64 * 1024 * 1024;
/** Limit on the changes buffered for a client while it receives the initial state. */
const MAX_EARLY_BYTES = 64 * 1024 * 1024;
/** A client that reads nothing for this long is disconnected. */
const IDLE_TIMEOUT_MS = 60_000;
/** Proxies close idle connections, often after a minute. */
const HEARTBEAT_INTERVAL_MS = 15_000;
const HEADERS = { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' };
const ANY_KEY = Uint8Array.of(0);

/** A change to a key; `value` is absent for a deletion. */
type MapChange = Pick<KvEntry, 'key' | 'version'> & { readonly value?: Uint8Array | undefined };

export class WatchSender {
  readonly #node: KvNode;
  readonly #clock: Clock;
  /** Each client's buffered bytes, as of the last write to it. */
  readonly #watchers = new Map<ServerResponse, number>();
  #unreadBytes = 0;

  constructor(node: KvNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Resolves when the client disconnects or this node closes. */
  async send(response: ServerResponse, prefix: Uint8Array): Promise<void> {
    if (this.#watchers.size >= MAX_WATCHERS) {
      throw new KvError('KV_OVERLOADED', `this node already serves ${MAX_WATCHERS} watches`);
    }
    this.#watchers.set(response, 0);
    const closed = new Promise<void>((resolve) => response.once('close', resolve));
    const early: MapChange[] = [];
    let earlyBytes = 0;
    /** The version of the initial state, once that has been sent. */
    let sent = 0;
    let isUpToDate = false;
    const unwatch = this.#node.parts.machine.watch((event) => {
      // A snapshot was installed: make the client reconnect and resynchronize.
      if (event.type === 'reset') {
        hangUp(response);
        return;
      }
      const { key } = event;
      const change: MapChange = event.type === 'put' ? { key, ...event.record } : event;
      if (isUpToDate) {
        // The initial state may include a change whose event arrives later.
        if (change.version > sent) this.#sendChange(response, change);
      } else {
        // Copy, so that the buffered change does not retain its entire batch.
        early.push({ ...change, key: copy(key), value: change.value && copy(change.value) });
        earlyBytes += change.key.length + (change.value?.length ?? 0);
        if (earlyBytes > MAX_EARLY_BYTES) response.destroy();
      }
    }, prefix);
    let heartbeat: Timer | undefined;
    const sendHeartbeat = async (): Promise<void> => {
      // A partitioned node sees no changes, which the client cannot tell from an idle store.
      if (!(await this.#reachesQuorum())) return hangUp(response);
      if (!isOpen(response)) return;
      send(response, ':\n\n');
      heartbeat = this.#clock.setTimer(HEARTBEAT_INTERVAL_MS, sendHeartbeat);
    };
    try {
      response.setTimeout(IDLE_TIMEOUT_MS, () => response.destroy());
      sent = await this.#sendAll(response, prefix);
      while (early.length > 0) {
        earlyBytes = 0;
        for (const change of early.splice(0)) {
          if (change.version > sent) this.#sendChange(response, change);
          await drained(response);
        }
      }
      isUpToDate = true;
      heartbeat = this.#clock.setTimer(HEARTBEAT_INTERVAL_MS, sendHeartbeat);
      await closed;
    } finally {
      heartbeat?.cancel();
      unwatch();
      this.#forget(response);
    }
  }

  /** Answers HEAD. Like a watch, it fails if this node has no quorum. */
  async sendHeaders(response: ServerResponse): Promise<void> {
    await this.#node.get(ANY_KEY);
    response.writeHead(200, HEADERS).end();
  }

  /** Ends all watches, so that their clients reconnect to another node. */
  close(): void {
    for (const response of this.#watchers.keys()) hangUp(response);
  }

  /** Checks with a linearizable read that this node is up to date. */
  async #reachesQuorum(): Promise<boolean> {
    try {
      await this.#node.get(ANY_KEY);
      return true;
    } catch (error) {
      // An overloaded node is not partitioned, and reconnects would add to its load.
      return error instanceof KvError && error.code === 'KV_OVERLOADED';
    }
  }

  #sendChange(response: ServerResponse, change: MapChange): void {
    write(response, change);
    this.#count(response);
    if (response.writableLength > MAX_UNREAD_BYTES) response.destroy();
  }

  /** Updates one client's buffered bytes, and recounts all only if the total seems too high. */
  #count(response: ServerResponse): void {
    const known = this.#watchers.get(response);
    if (known === undefined) return;
    this.#watchers.set(response, response.writableLength);
    this.#unreadBytes += response.writableLength - known;
    if (this.#unreadBytes <= MAX_ALL_UNREAD_BYTES) return;
    this.#unreadBytes = 0;
    let slowest = response;
    for (const other of this.#watchers.keys()) {
      this.#watchers.set(other, other.writableLength);
      this.#unreadBytes += other.writableLength;
      if (other.writableLength > slowest.writableLength) slowest = other;
    }
    if (this.#unreadBytes <= MAX_ALL_UNREAD_BYTES) return;
    this.#forget(slowest);
    slowest.destroy();
  }

  #forget(response: ServerResponse): void {
    this.#unreadBytes -= this.#watchers.get(response) ?? 0;
    this.#watchers.delete(response);
  }

  /** Sends the initial state and returns its version. */
  async #sendAll(response: ServerResponse, prefix: Uint8Array): Promise<number> {
    const snapshot = await this.#node.snapshot();
    try {
      response.writeHead(200, HEADERS);
      let after: Uint8Array | undefined;
      for (;;) {
        const page = readPage(snapshot, { prefix, after, limit: MAX_PAGE_ENTRIES });
        for (const entry of page.entries) write(response, entry);
        this.#count(response);
        await drained(response);
        if (!page.more || !isOpen(response)) break;
        await sleep(this.#clock, 0);
        after = page.entries.at(-1)!.key;
      }
      send(response, eventOf('current', { version: snapshot.index }));
      return snapshot.index;
    } finally {
      snapshot.release();
    }
  }
}

/** Ends a watch whose token was revoked, with a final `problem` event. */
export function revokeWatch(response: ServerResponse): void {
  const detail = 'the token was revoked: it was removed from the token file or changed';
  if (response.headersSent) {
    send(response, eventOf('problem', { code: 'KV_UNAUTHORIZED', detail }));
  }
  hangUp(response);
}

/** Before the headers are sent, only a reset makes an `EventSource` reconnect. */
function hangUp(response: ServerResponse): void {
  if (response.headersSent) response.end();
  else response.destroy();
}

function write(response: ServerResponse, { key, value, version }: MapChange): void {
  // Skip the encoding for a closed response.
  if (!isOpen(response)) return;
  if (value === undefined) send(response, eventOf('delete', deletionToJson(key, version)));
  else send(response, eventOf('put', entryToJson({ key, value, version })));
}

function copy(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes);
}

function eventOf(event: string, json: object): string {
  return `event: ${event}\ndata: ${JSON.stringify(json)}\n\n`;
}

function send(response: ServerResponse, text: string): void {
  if (isOpen(response)) response.write(text);
}

function isOpen(response: ServerResponse): boolean {
  return !response.writableEnded && !response.destroyed;
}

/** Waits until the response has drained or closed. */
async function drained(response: ServerResponse): Promise<void> {
  if (!response.writableNeedDrain) return;
  await new Promise<void>((resolve) => {
    const settle = (): void => {
      response.off('drain', settle).off('close', settle);
      resolve();
    };
    response.on('drain', settle).on('close', settle);
  });
}
