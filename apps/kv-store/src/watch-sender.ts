/**
 * Server-sent events about keys: first all that is there, then every change, in the order of the
 * log. No history is kept, so a client that was away gets all that is there again, and knows what
 * has gone.
 *
 * Invariants: no change is left out between the two parts. A client that reads too slowly loses its
 * connection instead of a change, and so does one whose node is cut off from the others. Nothing is
 * written after the end of an answer: the error would end the process.
 * Cost: a page of entries at a time at the beginning, then one message for each change.
 */
import type { ServerResponse } from 'node:http';
import { type Clock, sleep, type Timer } from '@ds/clock';
import { KvError } from './errors.ts';
import { deletionToJson, entryToJson } from './json-codec.ts';
import type { KvNode } from './kv-node.ts';
import { type KvEntry, MAX_PAGE_ENTRIES, readPage } from './scan.ts';

const MAX_WATCHERS = 1_000;
/** What may wait for one client, beside a page at the beginning. */
const MAX_UNREAD_BYTES = 8 * 1024 * 1024;
/** The same for all clients together: beyond it the one that is furthest behind goes. */
const MAX_ALL_UNREAD_BYTES = 64 * 1024 * 1024;
/** Changes that wait until a client has what was there before. Clients share them in memory. */
const MAX_EARLY_BYTES = 64 * 1024 * 1024;
/** A client that takes nothing for so long is gone. */
const IDLE_TIMEOUT_MS = 60_000;
/** Proxies close connections on which nothing is said, often after a minute. */
const HEARTBEAT_INTERVAL_MS = 15_000;
const ANY_KEY = Uint8Array.of(0);

/** A key that was written; without a value when it was deleted. */
type MapChange = Pick<KvEntry, 'key' | 'version'> & { readonly value?: Uint8Array | undefined };

export class WatchSender {
  readonly #node: KvNode;
  readonly #clock: Clock;
  /** With what waited for each client when it was last told something. */
  readonly #watchers = new Map<ServerResponse, number>();
  #unreadBytes = 0;

  constructor(node: KvNode, clock: Clock) {
    this.#node = node;
    this.#clock = clock;
  }

  /** Resolves when the client has gone, or this node closes. */
  async send(response: ServerResponse, prefix: Uint8Array): Promise<void> {
    if (this.#watchers.size >= MAX_WATCHERS) {
      throw new KvError('KV_OVERLOADED', `${MAX_WATCHERS} others watch already`);
    }
    this.#watchers.set(response, 0);
    const closed = new Promise<void>((resolve) => response.once('close', resolve));
    const early: MapChange[] = [];
    let earlyBytes = 0;
    /** The version up to which the client has all, once that has been sent. */
    let sent = 0;
    let isUpToDate = false;
    const unwatch = this.#node.parts.machine.watch((event) => {
      // A snapshot has come: the client connects again and gets what is there now.
      if (event.type === 'reset') {
        hangUp(response);
        return;
      }
      const { key } = event;
      const change: MapChange = event.type === 'put' ? { key, ...event.record } : event;
      if (isUpToDate) {
        // A snapshot may show a change a moment before it is told.
        if (change.version > sent) this.#sendChange(response, change);
      } else {
        // What is kept must not hold on to the batch that it is a part of.
        early.push({ ...change, key: copy(key), value: change.value && copy(change.value) });
        earlyBytes += change.key.length + (change.value?.length ?? 0);
        if (earlyBytes > MAX_EARLY_BYTES) response.destroy();
      }
    }, prefix);
    let heartbeat: Timer | undefined;
    const sendHeartbeat = async (): Promise<void> => {
      // A node that is cut off hears of no change, and its silence would look like none.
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

  /** Ends all of them; their clients connect again, to whoever is there. */
  close(): void {
    for (const response of this.#watchers.keys()) hangUp(response);
  }

  /** Whether this node has all that was acknowledged by now, as a read finds out. */
  async #reachesQuorum(): Promise<boolean> {
    try {
      await this.#node.get(ANY_KEY);
      return true;
    } catch (error) {
      // A node that has too much to do is not cut off: more who connect again would not help it.
      return error instanceof KvError && error.code === 'KV_OVERLOADED';
    }
  }

  #sendChange(response: ServerResponse, change: MapChange): void {
    write(response, change);
    this.#count(response);
    if (response.writableLength > MAX_UNREAD_BYTES) response.destroy();
  }

  /** What others have read meanwhile is counted only when the limit seems to be reached. */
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

  /** Sends what is there, and returns the version up to which this is all. */
  async #sendAll(response: ServerResponse, prefix: Uint8Array): Promise<number> {
    const snapshot = await this.#node.snapshot();
    try {
      response.writeHead(200, { 'Content-Type': 'text/event-stream', 'Cache-Control': 'no-store' });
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

/** Ends the watch of a client whose token was taken away, and says so. */
export function revokeWatch(response: ServerResponse): void {
  const detail = 'the token was taken out of the token file, or replaced there';
  if (response.headersSent) {
    send(response, eventOf('problem', { code: 'KV_UNAUTHORIZED', detail }));
  }
  hangUp(response);
}

/** Before the head has left, only a lost connection makes an `EventSource` connect again. */
function hangUp(response: ServerResponse): void {
  if (response.headersSent) response.end();
  else response.destroy();
}

function write(response: ServerResponse, { key, value, version }: MapChange): void {
  // Making text of it for nobody would take as long.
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

/** Waits until the client has taken what was written, or is gone. */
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
