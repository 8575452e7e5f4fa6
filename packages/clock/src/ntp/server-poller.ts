/**
 * Takes samples from one server, and obeys its kiss-of-death replies (RFC 5905, section 7.4).
 *
 * Invariant: after `DENY` or `RSTR` the server gets no further request. After `RATE` it gets none
 * for a pause that doubles with each such reply, and from then on one request per measurement.
 */
import { backoffMs, orAborted } from '@ds/internal';
import type { Clock } from '../clock.ts';
import { ClockError } from '../errors.ts';
import { deadline, sleep } from '../wait.ts';
import type { Connect, Connection } from './connection.ts';
import { delayOf, lowestDelay, type Sample } from './offset-estimation.ts';
import { decodeResponse, encodeRequest, malformed } from './packet.ts';

const FIRST_PAUSE_MS = 64_000;
const MAX_PAUSE_MS = 4_096_000;

/** What a source knows about one of its servers. */
export interface NtpServerStatus {
  /** The server, as given in `servers`. */
  readonly server: string;
  /**
   * The outcome of the last measurement. A `falseticker` contradicted the other servers.
   * `rate-limited` and `denied` follow a kiss-of-death reply.
   */
  readonly state:
    | 'unknown'
    | 'ok'
    | 'falseticker'
    | 'unreachable'
    | 'unsynchronized'
    | 'malformed'
    | 'rate-limited'
    | 'denied';
  /** The number of malformed, stale or forged packets since the source was created. */
  readonly rejected: number;
  /** The error behind the state `unreachable` or `malformed`. */
  readonly cause: unknown;
}

export interface PollSettings {
  readonly clock: Clock;
  readonly random: () => number;
  readonly samples: number;
  readonly spacingMs: number;
  readonly timeoutMs: number;
}

export class ServerPoller {
  readonly #server: string;
  readonly #connect: Connect;
  readonly #settings: PollSettings;
  #state: NtpServerStatus['state'] = 'unknown';
  #cause: unknown;
  #rejected = 0;
  #rateKisses = 0;
  /** The monotonic time before which the server must get no request. */
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(server: string, connect: Connect, settings: PollSettings) {
    this.#server = server;
    this.#connect = connect;
    this.#settings = settings;
  }

  status(): NtpServerStatus {
    const cause = this.#cause;
    return { server: this.#server, state: this.#state, rejected: this.#rejected, cause };
  }

  markFalseticker(): void {
    this.#setState('falseticker');
  }

  /** Resolves with the best sample of a burst, if any. Rejects only when `signal` aborts. */
  async poll(signal: AbortSignal | undefined): Promise<Sample | undefined> {
    if (this.#isPaused()) return undefined;
    const connection = await this.#attempt(signal, (limit) =>
      this.#connect(limit, () => (this.#rejected += 1)),
    );
    if (connection === undefined) return undefined;

    const { clock, spacingMs } = this.#settings;
    const count = this.#rateKisses > 0 ? 1 : this.#settings.samples;
    const samples: Sample[] = [];
    try {
      for (let sent = 0; sent < count && !this.#isPaused(); sent += 1) {
        if (sent > 0) await sleep(clock, spacingMs, signal);
        const sample = await this.#attempt(signal, (limit) => this.#exchange(connection, limit));
        if (sample !== undefined) samples.push(sample);
      }
    } finally {
      connection.close();
    }
    if (samples.length > 0 && !this.#isPaused()) this.#setState('ok');
    return lowestDelay(samples);
  }

  async #exchange(connection: Connection, signal: AbortSignal): Promise<Sample | undefined> {
    // A concurrent measurement may have received a kiss-of-death while this one waited.
    if (this.#isPaused()) return undefined;
    const { clock, random } = this.#settings;
    const request = encodeRequest(random);
    const askedAtMs = clock.monotonic();
    const packet = await orAborted(connection.request(request, signal), signal);
    const heardAtMs = clock.monotonic();

    const response = decodeResponse(packet, request, clock.now());
    if (response.kind === 'time') {
      const sample = { ...response, askedAtMs, heardAtMs };
      // A negative delay would win the filter. The server's own error can explain a small one.
      if (delayOf(sample) < -2 * sample.errorMs) throw malformed('its delay is negative');
      return sample;
    }
    if (response.kind === 'kiss') this.#obey(response.code, heardAtMs);
    else this.#setState('unsynchronized');
    return undefined;
  }

  #obey(code: 'RATE' | 'DENY' | 'RSTR', nowMs: number): void {
    const isRate = code === 'RATE';
    const pauseMs = isRate
      ? backoffMs(this.#rateKisses++, FIRST_PAUSE_MS, MAX_PAUSE_MS)
      : Number.POSITIVE_INFINITY;
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs + pauseMs);
    this.#setState(isRate ? 'rate-limited' : 'denied');
  }

  /** Runs one step under the timeout. A failure becomes the server's state. */
  async #attempt<T>(
    signal: AbortSignal | undefined,
    step: (limit: AbortSignal) => Promise<T>,
  ): Promise<T | undefined> {
    signal?.throwIfAborted();
    const limit = deadline(this.#settings.clock, this.#settings.timeoutMs, signal);
    try {
      return await step(limit.signal);
    } catch (error) {
      signal?.throwIfAborted();
      const isMalformed = error instanceof ClockError && error.code === 'CLOCK_MALFORMED';
      if (isMalformed) this.#rejected += 1;
      this.#setState(isMalformed ? 'malformed' : 'unreachable', error);
      return undefined;
    } finally {
      limit[Symbol.dispose]();
    }
  }

  #setState(state: NtpServerStatus['state'], cause?: unknown): void {
    this.#state = state;
    this.#cause = cause;
  }

  #isPaused(): boolean {
    return this.#settings.clock.monotonic() < this.#pausedUntilMs;
  }
}
