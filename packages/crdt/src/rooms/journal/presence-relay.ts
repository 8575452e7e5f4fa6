/**
 * Shares presence between servers, as soft state. A server publishes the users of each room that
 * changed, at most five times a second, and repeats all its rooms once per heartbeat interval. That
 * repairs lost signals. The users of a server that stays silent for three intervals are dropped.
 *
 * A server also repeats all its rooms when it discovers another one, so that the users of a
 * newly started server need not wait for the next heartbeat.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Presence } from '../presence.ts';
import type { People, Signal } from './signals.ts';

const MIN_INTERVAL_MS = 200;
const HEARTBEATS_TO_LIVE = 3;
/** In UTF-16 code units of JSON, each of which takes up to three bytes. */
const MAX_SIGNAL_LENGTH = 2 ** 16;

type PresenceSignal = Signal & { readonly type: 'presence' };

export interface PresenceRelayOptions {
  readonly clock: Clock;
  readonly heartbeatIntervalMs: number;
  send(signal: PresenceSignal): Promise<void>;
  /** Called when the result of `othersIn(room)` may have changed. */
  changed(room: string): void;
  /** Called once per outage. */
  failed(error: unknown): void;
}

export class PresenceRelay {
  readonly #options: PresenceRelayOptions;
  readonly #own: Map<string, People> = new Map();
  readonly #unsent: Set<string> = new Set();
  /** By room, then by server, with the server that sent last last. */
  readonly #others: Map<string, Map<string, { people: People; expiresAtMs: number }>> = new Map();
  /** When each known server will be forgotten. */
  readonly #servers: Map<string, number> = new Map();
  #heartbeat: Timer | undefined;
  #pause: Timer | undefined;
  #sending: Promise<void> | undefined;
  #isFailing = false;
  #isClosed = false;

  constructor(options: PresenceRelayOptions) {
    this.#options = options;
  }

  /** Sets this server's users in a room. */
  publish(room: string, people: People): void {
    if (people.length > 0) this.#own.set(room, people);
    else if (!this.#own.delete(room)) return;
    this.#unsent.add(room);
    this.#schedule();
  }

  /** A user who has moved between servers is shown as the one that sent last has them. */
  othersIn(room: string): ReadonlyMap<string, Presence> {
    return new Map([...(this.#others.get(room)?.values() ?? [])].flatMap(({ people }) => people));
  }

  receive(server: string, { rooms, ttlMs }: PresenceSignal): void {
    const expiresAtMs = this.#options.clock.monotonic() + ttlMs;
    if (!this.#servers.has(server)) this.#repeatAll();
    this.#servers.set(server, expiresAtMs);
    for (const [room, people] of rooms) this.#set(room, server, people, expiresAtMs);
    this.#schedule();
  }

  /** Sends the last changes, so that the users of a server that shuts down disappear promptly. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#heartbeat?.cancel();
    this.#pause?.cancel();
    await this.#sending;
    await this.#send();
  }

  #set(room: string, server: string, people: People, expiresAtMs: number): void {
    const servers = this.#others.get(room) ?? new Map();
    servers.delete(server);
    if (people.length > 0) servers.set(server, { people, expiresAtMs });
    if (servers.size > 0) this.#others.set(room, servers);
    else this.#others.delete(room);
    this.#options.changed(room);
  }

  #repeatAll(): void {
    for (const room of this.#own.keys()) this.#unsent.add(room);
  }

  #schedule(): void {
    if (this.#isClosed) return;
    const { clock, heartbeatIntervalMs } = this.#options;
    if (this.#own.size + this.#servers.size > 0) {
      this.#heartbeat ??= clock.setTimer(heartbeatIntervalMs, () => this.#beat());
    }
    if (this.#unsent.size === 0 || this.#sending !== undefined) return;
    this.#pause ??= clock.setTimer(MIN_INTERVAL_MS, () => {
      this.#pause = undefined;
      this.#sending = this.#send().then(() => {
        this.#sending = undefined;
        this.#schedule();
      });
    });
  }

  #beat(): void {
    this.#heartbeat = undefined;
    const nowMs = this.#options.clock.monotonic();
    for (const [room, servers] of this.#others) {
      for (const [server, { expiresAtMs }] of servers) {
        if (expiresAtMs <= nowMs) this.#set(room, server, [], 0);
      }
    }
    for (const [server, expiresAtMs] of this.#servers) {
      if (expiresAtMs <= nowMs) this.#servers.delete(server);
    }
    this.#repeatAll();
    this.#schedule();
  }

  async #send(): Promise<void> {
    const { heartbeatIntervalMs, send, failed } = this.#options;
    const ttlMs = HEARTBEATS_TO_LIVE * heartbeatIntervalMs;
    const batches = this.#batches();
    this.#unsent.clear();
    try {
      for (const rooms of batches) await send({ type: 'presence', rooms, ttlMs });
      this.#isFailing = false;
    } catch (error) {
      // The next heartbeat repeats the users who are here, and those who left expire.
      if (!this.#isFailing) failed(error);
      this.#isFailing = true;
    }
  }

  #batches(): PresenceSignal['rooms'][] {
    const batches: [string, People][][] = [];
    let length = Number.POSITIVE_INFINITY;
    for (const room of this.#unsent) {
      const entry: [string, People] = [room, this.#own.get(room) ?? []];
      const added = JSON.stringify(entry).length;
      if (length + added > MAX_SIGNAL_LENGTH) {
        batches.push([]);
        length = 0;
      }
      batches.at(-1)?.push(entry);
      length += added;
    }
    return batches;
  }
}
