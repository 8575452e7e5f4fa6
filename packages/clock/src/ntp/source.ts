/**
 * An NTP client that measures the time and never sets it. It polls all servers concurrently
 * (server-poller.ts), and combines their best samples into one interval (offset-estimation.ts).
 */
import {
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  integer,
  name,
  number,
  object,
  positive,
  required,
  signal,
} from '@ds/internal';
import type { TimeMeasurement } from '../bounded-clock.ts';
import type { Clock } from '../clock.ts';
import { ClockError } from '../errors.ts';
import { secureRandom, systemClock } from '../system.ts';
import { connectThrough, type NtpRequest } from './connection.ts';
import { intervalAt, overlap, type Sample, select } from './offset-estimation.ts';
import { type NtpServerStatus, ServerPoller } from './server-poller.ts';
import { connectOverUdp } from './udp-socket.ts';

/** The options of {@link ntpSource}. */
export interface NtpSourceOptions {
  /**
   * Distinct servers, as `host`, `host:port` or `[IPv6 address]:port`. With `request`, any names
   * that it understands. Three tolerate one wrong server. There is no default.
   */
  readonly servers: readonly string[];
  /** Carries packets to peers, for example over a transport or HTTP. @default UDP */
  readonly request?: NtpRequest | undefined;
  /**
   * How many servers may report a wrong time. Must be less than half of them. A measurement needs
   * a response from one server more than this.
   * @default the largest allowed number
   */
  readonly maxFalsetickers?: number | undefined;
  /** Requests per server and measurement, from 1 to 1,024. @default 4 */
  readonly samples?: number | undefined;
  /** The pause between those requests. Public servers limit faster clients. @default 2000 */
  readonly spacingMs?: number | undefined;
  /** How long to wait for each response, and for name resolution. @default 1000 */
  readonly timeoutMs?: number | undefined;
  /** Maximum drift of the local monotonic clock, in parts per million. @default 200 */
  readonly maxDriftPpm?: number | undefined;
  /** The local clock. A `BoundedClock` must use the same one. @default systemClock */
  readonly clock?: Clock | undefined;
  /**
   * Returns a number in [0, 1), for the nonce of each request. An attacker who can predict it can
   * forge responses, so replace it only in tests and simulations.
   * @default a number from `crypto.getRandomValues`
   */
  readonly random?: (() => number) | undefined;
}

/** The result of a measurement. `BoundedClock.synchronize` accepts it. */
export interface NtpEstimate extends TimeMeasurement {
  /** The amount to add to the local wall clock: positive if that clock is behind. */
  readonly offsetMs: number;
  /** The true offset is within this distance of `offsetMs`. */
  readonly errorMs: number;
}

/** Measures the time against a fixed set of servers. It holds no socket or timer while idle. */
export interface NtpSource {
  /** The local clock that the measurements refer to. */
  readonly clock: Clock;
  /**
   * Polls every server, which takes about `(samples - 1) * spacingMs`.
   * @throws {ClockError} `CLOCK_NO_QUORUM` if too few servers respond, or too many disagree
   */
  measure(options?: {
    /** Aborts the measurement. */
    readonly signal?: AbortSignal | undefined;
  }): Promise<NtpEstimate>;
  /** The state of each server, in the order of `servers`. */
  status(): readonly NtpServerStatus[];
}

const FIELDS: Fields<NtpSourceOptions> = {
  servers: required(arrayOf(name)),
  request: callable,
  maxFalsetickers: integer(0),
  samples: integer(1, 1024),
  spacingMs: number(0),
  timeoutMs: positive,
  maxDriftPpm: number(0, 999_999),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};

/**
 * Creates an NTP client. It sends nothing until `measure` is called.
 *
 * @example
 * ```ts
 * const source = ntpSource({ servers: ['ntp1.internal', 'ntp2.internal', 'ntp3.internal'] });
 * const { offsetMs, errorMs } = await source.measure();
 * ```
 */
export function ntpSource(options: NtpSourceOptions): NtpSource {
  const given = checkOptions('ntpSource', options, FIELDS);
  const { servers, request, clock = systemClock, random = secureRandom } = given;
  const { samples = 4, spacingMs = 2_000, timeoutMs = 1_000, maxDriftPpm = 200 } = given;
  const maxFalsetickers = checkFalsetickers(servers, given.maxFalsetickers);
  const pollers = servers.map((server) => {
    const connect = request ? connectThrough(request, server) : connectOverUdp(server);
    return new ServerPoller(server, connect, { clock, random, samples, spacingMs, timeoutMs });
  });
  const status = (): NtpServerStatus[] => pollers.map((poller) => poller.status());

  function combine(best: readonly (Sample | undefined)[]): NtpEstimate {
    const nowMs = clock.monotonic();
    const wallMs = clock.now();
    const intervals = best.map((sample) => sample && intervalAt(sample, nowMs, maxDriftPpm / 1e6));
    const usable = intervals.filter((interval) => interval !== undefined);
    const selected = select(usable, maxFalsetickers);
    if (selected === undefined) throw noQuorum(usable.length, maxFalsetickers, status());
    for (const [index, interval] of intervals.entries()) {
      if (interval && !overlap(interval, selected)) pollers[index]?.markFalseticker();
    }

    const { earliestMs, latestMs } = selected;
    // `Date.now()` rounds down to a whole millisecond, so the system's time is up to 1 ms later.
    const resolutionMs = clock === systemClock ? 1 : 0;
    const offsetMs = (earliestMs + latestMs) / 2 - (wallMs + resolutionMs / 2);
    const errorMs = (latestMs - earliestMs + resolutionMs) / 2;
    return { offsetMs, errorMs, earliestMs, latestMs, askedAtMs: nowMs, heardAtMs: nowMs };
  }

  return {
    clock,
    status,
    async measure(measureOptions) {
      const checked = checkOptions('measure', measureOptions, { signal });
      checked.signal?.throwIfAborted();
      return combine(await Promise.all(pollers.map((poller) => poller.poll(checked.signal))));
    },
  };
}

function checkFalsetickers(servers: readonly string[], wanted: number | undefined): number {
  if (servers.length === 0 || new Set(servers).size < servers.length) {
    throw new RangeError('ntpSource: servers must list at least one server, and each only once');
  }
  const minority = Math.floor((servers.length - 1) / 2);
  if (wanted !== undefined && wanted > minority) {
    throw new RangeError(
      `ntpSource: maxFalsetickers must be less than half of the ${servers.length} servers, got ${wanted}`,
    );
  }
  return wanted ?? minority;
}

function noQuorum(
  usable: number,
  maxFalsetickers: number,
  servers: readonly NtpServerStatus[],
): ClockError {
  const why =
    usable > maxFalsetickers
      ? `the time servers disagree, and more than ${maxFalsetickers} must be wrong`
      : `${usable} time servers gave a usable response, fewer than the required ${maxFalsetickers + 1}`;
  const states = servers.map(({ server, state }) => `${server}: ${state}`).join(', ');
  const cause = servers.find((server) => server.cause !== undefined)?.cause;
  const message = `${why} (${states}); check the servers, or add others`;
  return new ClockError('CLOCK_NO_QUORUM', message, { cause });
}
