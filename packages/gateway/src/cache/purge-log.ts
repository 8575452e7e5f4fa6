/**
 * Carries purges to every gateway, also to one that is away, without a coordinator or a disk.
 *
 * 1. A gateway appends each purge that it applies, its own or a peer's, to a bounded log. It sends
 *    the log to every peer from the position that the peer last acknowledged. A purge therefore
 *    also arrives if the gateway that issued it never returns.
 * 2. A peer may have missed more than the log holds. The batch says so, and the peer then doubts
 *    all its responses: none is served again before the service has validated it.
 * 3. A restart loses the log. A gateway that meets a new process therefore doubts the responses
 *    that it requested before that process started.
 *
 * Invariant: once a gateway has had a complete batch from a peer, it trusts no response that was
 * requested before, and is selected by, a purge that this peer has applied in any of its processes.
 *
 * Cost: a purge crosses each link at most once in each direction, in batches.
 */
import type { Clock, Timer } from '@ds/clock';
import { Requests, type Transport } from '@ds/transport';
import { MAX_PURGE_LENGTH, type Purge } from './purge.ts';

export interface PurgeLogOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  /** The names of all gateways, including this one. */
  readonly gateways: () => readonly string[];
  readonly apply: (purge: Purge) => void;
  /** Responses requested up to this monotonic time may have missed a purge. */
  readonly doubt: (untilMs: number) => void;
  /** The number of purges that the log keeps at least. @default 10_000 */
  readonly capacity?: number;
}

interface Entry extends Purge {
  readonly id: string;
  /** Limits relaying, in case a copy returns after its id has left the log. */
  readonly hops: number;
}

interface Batch {
  readonly process: string;
  readonly uptimeMs: number;
  readonly hasGap: boolean;
  readonly entries: readonly Entry[];
}

interface Peer {
  /** The number of log entries that it has acknowledged. */
  acknowledged: number;
  /**
   * Whether to send the peer a batch even if it is empty, which tells it that this process exists.
   * Set for a new peer, on each new connection and after a failed send.
   */
  needsGreeting: boolean;
  isSending: boolean;
  retry: Timer | undefined;
  /** The id of its process that was last heard from. */
  process: string | undefined;
}

const BATCH_ENTRIES = 64;
const REQUEST_TIMEOUT_MS = 1_000;
const RETRY_MS = 250;
const KINDS: readonly unknown[] = ['url', 'path', 'prefix', 'tag'];

export class PurgeLog {
  readonly #options: PurgeLogOptions;
  readonly #requests: Requests<Batch, null>;
  readonly #process: string;
  readonly #startedAtMs: number;
  readonly #peers = new Map<string, Peer>();
  readonly #ids = new Set<string>();
  /** Callers that wait for acknowledgements. */
  readonly #watchers = new Set<() => void>();
  readonly #stopListening: () => void;
  #log: { readonly entry: Entry; readonly source: string | undefined }[] = [];
  /** The number of entries that have left the log. */
  #trimmed = 0;
  #isClosed = false;

  constructor(options: PurgeLogOptions) {
    const { transport, clock, random } = options;
    this.#options = options;
    this.#process = Math.floor(random() * 2 ** 52).toString(36);
    this.#startedAtMs = clock.monotonic();
    this.#requests = new Requests({
      transport,
      clock,
      random,
      name: 'gateway-purges/1',
      decodeRequest: decodeBatch,
      decodeResponse: () => null,
    });
    this.#requests.serve((from, batch) => this.#receive(from, batch));
    this.#stopListening = transport.onPeer(({ kind, peer }) => {
      if (kind !== 'up') return;
      this.#peer(peer).needsGreeting = true;
      void this.#send(peer);
    });
    this.#sendToAll();
  }

  /** Applies a purge here, and starts sending it. */
  append(purge: Purge): void {
    this.#accept({ ...purge, id: `${this.#process}-${this.#end}`, hops: 0 }, undefined);
    this.#sendToAll();
  }

  /** Waits until all peers have applied the log so far. Returns those that have not in time. */
  pendingAfter(timeoutMs: number): Promise<string[]> {
    const end = this.#end;
    const pending = (): string[] =>
      this.#others().filter((name) => this.#peer(name).acknowledged < end);
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        this.#watchers.delete(check);
        resolve(pending());
      };
      const check = (): void => {
        if (this.#isClosed || pending().length === 0) finish();
      };
      const timer = this.#options.clock.setTimer(timeoutMs, finish);
      this.#watchers.add(check);
      check();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#stopListening();
    this.#requests.close();
    for (const { retry } of this.#peers.values()) retry?.cancel();
    for (const check of this.#watchers) check();
  }

  get #end(): number {
    return this.#trimmed + this.#log.length;
  }

  #others(): string[] {
    const { gateways, transport } = this.#options;
    return gateways().filter((name) => name !== transport.self);
  }

  #peer(name: string): Peer {
    let peer = this.#peers.get(name);
    if (peer === undefined) {
      const current = this.#others();
      for (const known of this.#peers.keys()) {
        if (!current.includes(known) && !this.#isConnected(known)) this.#peers.delete(known);
      }
      peer = {
        acknowledged: 0,
        needsGreeting: true,
        isSending: false,
        retry: undefined,
        process: undefined,
      };
      this.#peers.set(name, peer);
    }
    return peer;
  }

  #isConnected(name: string): boolean {
    return [...this.#options.transport.peers()].includes(name);
  }

  #accept(entry: Entry, source: string | undefined): void {
    const { apply, capacity = 10_000 } = this.#options;
    if (this.#ids.has(entry.id)) return;
    apply(entry);
    this.#ids.add(entry.id);
    this.#log.push({ entry, source });
    if (this.#log.length < 2 * capacity) return;
    for (const old of this.#log.slice(0, capacity)) this.#ids.delete(old.entry.id);
    this.#log = this.#log.slice(capacity);
    this.#trimmed += capacity;
  }

  #receive(from: string, { process, uptimeMs, hasGap, entries }: Batch): null {
    const { clock, doubt } = this.#options;
    const peer = this.#peer(from);
    // The time in transit makes the start seem later, which errs on the safe side.
    if (hasGap) doubt(clock.monotonic());
    else if (peer.process !== process) doubt(clock.monotonic() - uptimeMs);
    peer.process = process;
    for (const entry of entries) this.#accept({ ...entry, hops: entry.hops + 1 }, from);
    this.#sendToAll();
    return null;
  }

  #sendToAll(): void {
    for (const name of this.#options.transport.peers()) void this.#send(name);
  }

  async #send(name: string): Promise<void> {
    const peer = this.#peer(name);
    if (peer.isSending || this.#isClosed) return;
    peer.isSending = true;
    peer.retry?.cancel();
    try {
      while (peer.needsGreeting || peer.acknowledged < this.#end) await this.#sendBatch(name, peer);
    } catch {
      // Callers learn of the failure from `pendingAfter`. A new connection resumes sending too.
      peer.needsGreeting = true;
      if (!this.#isClosed && this.#isConnected(name)) {
        peer.retry = this.#options.clock.setTimer(RETRY_MS, () => void this.#send(name));
      }
    } finally {
      peer.isSending = false;
    }
  }

  async #sendBatch(name: string, peer: Peer): Promise<void> {
    const { clock, gateways } = this.#options;
    const hasGap = peer.acknowledged < this.#trimmed;
    const start = Math.max(0, peer.acknowledged - this.#trimmed);
    const part = this.#log.slice(start, start + BATCH_ENTRIES);
    const end = this.#trimmed + start + part.length;
    const maxHops = gateways().length;
    const entries = part
      .filter(({ entry, source }) => source !== name && entry.hops < maxHops)
      .map(({ entry }) => entry);
    if (peer.needsGreeting || hasGap || entries.length > 0) {
      peer.needsGreeting = false;
      const uptimeMs = clock.monotonic() - this.#startedAtMs;
      const batch = { process: this.#process, uptimeMs, hasGap, entries };
      await this.#requests.request(name, batch, { timeoutMs: REQUEST_TIMEOUT_MS });
    }
    peer.acknowledged = end;
    for (const check of this.#watchers) check();
  }
}

/** @throws {TypeError} */
export function decodeBatch(plain: unknown): Batch {
  const { process, uptimeMs, hasGap, entries } = Object(plain) as Partial<Batch>;
  const isValid =
    isShortText(process) &&
    typeof uptimeMs === 'number' &&
    uptimeMs >= 0 &&
    typeof hasGap === 'boolean' &&
    Array.isArray(entries);
  if (!isValid) throw new TypeError('malformed batch of purges');
  return { process, uptimeMs, hasGap, entries: entries.map(decodeEntry) };
}

function decodeEntry(plain: unknown): Entry {
  const { id, hops, kind, value, hostname } = Object(plain) as Entry;
  const isValid =
    [id, value, hostname].every(isShortText) && Number.isSafeInteger(hops) && KINDS.includes(kind);
  if (!isValid) throw new TypeError('malformed purge');
  return { id, hops, kind, value, hostname };
}

function isShortText(value: unknown): value is string {
  return typeof value === 'string' && value.length <= MAX_PURGE_LENGTH;
}
