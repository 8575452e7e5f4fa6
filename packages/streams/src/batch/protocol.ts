/**
 * The requests between a coordinator and its workers, and between workers.
 *
 * Every request is idempotent, so it is simply sent again when no response arrives. `run` starts
 * an attempt unless it is known, and then waits briefly for its outcome: a long poll. A session's
 * id is chosen by the worker, so a request from before a restart finds no session.
 */
import type { Clock } from '@ds/clock';
import { argument, name as nonEmpty, positive, validator } from '@ds/internal';
import {
  absentOr,
  among,
  bytes,
  natural as count,
  list,
  matching,
  optional,
  record,
  type Shape,
  text,
  tuple,
  within,
} from '@ds/internal/calls';
import { ENCODING } from '@ds/internal/records';
import { Requests, type Transport, TransportError } from '@ds/transport';
import { FORMAT } from './dataset.ts';
import { BLOCKS_PER_READ, type Segment } from './segments.ts';
import type { Outcome, Task } from './task.ts';

export type Request =
  | { readonly kind: 'open'; readonly timeoutMs: number }
  | { readonly kind: 'renew' | 'close'; readonly session: string }
  | { readonly kind: 'run'; readonly task: Task }
  | { readonly kind: 'read'; readonly segment: Segment };

export type Response =
  | { readonly kind: 'opened'; readonly session: string; readonly slots: number }
  /** `gone`: the session has expired, or the worker has restarted. */
  | { readonly kind: 'ok' | 'gone' }
  | { readonly kind: 'running'; readonly rowsRead: number }
  | { readonly kind: 'blocks'; readonly blocks: readonly Uint8Array[] }
  | Outcome;

export const MAX_PARTITIONS = 4_096;
export const MAX_THREADS = 1_024;
/** A block and its envelope. */
const MIN_MESSAGE_BYTES = 40 * 1024;

/** Unknown fields are ignored, so that a later release can add some. */
function decoder<Message>(shapes: Readonly<Record<string, Shape>>): (plain: unknown) => Message {
  const hasKind = record({ kind: among(...Object.keys(shapes)) });
  return (plain) => {
    const { kind } = argument(
      'a message',
      plain,
      validator<{ kind: string }>('well-formed', hasKind),
    );
    return argument(`the message '${kind}'`, plain, validator('well-formed', shapes[kind]!));
  };
}

const name = nonEmpty.accepts;
const LOCATION = { worker: name, session: name, attempt: count };
const SEGMENTS = list(record({ ...LOCATION, first: count, count }));
const TASK = record({
  ...LOCATION,
  exportName: name,
  fingerprint: count,
  fileChecksum: optional(count),
  stage: count,
  partition: count,
  partitions: within(1, MAX_PARTITIONS),
  memoryBytes: within(1),
  split: optional(
    list(
      record({
        key: name,
        size: count,
        version: text,
        format: FORMAT.accepts,
        encoding: absentOr(ENCODING.accepts),
        start: count,
        end: count,
        rowGroups: optional(tuple(count, count)),
      }),
    ),
  ),
  runs: SEGMENTS,
  broadcasts: list(SEGMENTS),
});

export const decodeRequest: (plain: unknown) => Request = decoder({
  open: record({ timeoutMs: positive.accepts }),
  renew: record({ session: name }),
  close: record({ session: name }),
  run: record({ task: TASK }),
  read: record({
    segment: record({ ...LOCATION, first: count, count: within(1, BLOCKS_PER_READ) }),
  }),
});

export const decodeResponse: (plain: unknown) => Response = decoder({
  opened: record({ session: name, slots: within(1, MAX_THREADS) }),
  ok: record({}),
  gone: record({}),
  running: record({ rowsRead: count }),
  blocks: record({ blocks: list(bytes) }),
  done: record({
    runs: list(record({ partition: count, first: count, count })),
    digest: count,
    rowsRead: count,
    rowsSkipped: count,
    rowsWritten: count,
    bytes: count,
    spills: count,
    warnings: list(text),
  }),
  failed: record({
    code: optional(matching(/^STREAMS_[A-Z_]+$/)),
    message: text,
    stack: optional(text),
    lostSession: optional(name),
  }),
});

export interface EndpointOptions {
  readonly transport: Transport;
  readonly name: string;
  readonly clock: Clock;
  readonly random: () => number;
}

/**
 * The open endpoints, by transport and channel name. A node's worker and all runs that it
 * coordinates share one channel, so each endpoint is opened once and reference-counted.
 */
const endpoints = new WeakMap<Transport, Map<string, Endpoint>>();

export class Endpoint {
  readonly requests: Requests<Request, Response>;
  readonly #forget: () => void;
  #users = 0;

  /** The caller must `release` it. */
  static acquire(options: EndpointOptions): Endpoint {
    const { transport, name: channel } = options;
    if (transport.maxMessageBytes < MIN_MESSAGE_BYTES) {
      throw new RangeError(
        `the transport's maxMessageBytes must be at least ${MIN_MESSAGE_BYTES}, got ` +
          transport.maxMessageBytes,
      );
    }
    const byName = endpoints.get(transport) ?? new Map<string, Endpoint>();
    const endpoint = byName.get(channel) ?? new Endpoint(options, () => byName.delete(channel));
    endpoints.set(transport, byName.set(channel, endpoint));
    endpoint.#users += 1;
    return endpoint;
  }

  private constructor(options: EndpointOptions, forget: () => void) {
    // A merge requests the first blocks of all its runs together.
    const maxHeldBytes = 64 * 2 ** 20;
    this.requests = new Requests({ ...options, decodeRequest, decodeResponse, maxHeldBytes });
    this.#forget = forget;
  }

  /** Sends a request up to three times within `timeoutMs`. */
  async call(
    to: string,
    request: Request,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<Response> {
    const send = (share: number): Promise<Response> =>
      this.requests.request(to, request, { timeoutMs: timeoutMs * share, wait: true, signal });
    const retry = (share: number) => (error: unknown) => {
      const mayPass =
        error instanceof TransportError &&
        /TIMED_OUT|INTERRUPTED|UNREACHABLE|SATURATED/.test(error.code);
      return mayPass ? send(share) : Promise.reject(error);
    };
    return send(0.25).catch(retry(0.25)).catch(retry(0.5));
  }

  release(): void {
    this.#users -= 1;
    if (this.#users > 0) return;
    this.#forget();
    this.requests.close();
  }
}
