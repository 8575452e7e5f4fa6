/** The client of a journal that another process serves. */

import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  argument,
  CLOCK,
  callable,
  checkOptions,
  name,
  orAborted,
  positive,
  required,
  Shutdown,
  type ShutdownOptions,
  TRANSPORT,
} from '@ds/internal';
import { type NodeId, Requests, type Transport, TransportError } from '@ds/transport';
import { closed, JournalError } from '../errors.ts';
import type {
  Appended,
  AppendOptions,
  CheckpointUpdate,
  DeleteStreamOptions,
  Journal,
  ReadOptions,
  Retention,
  StreamWrite,
} from '../journal.ts';
import { type Page, Pages } from '../pages.ts';
import {
  checkAppendOptions,
  checkCheckpointUpdate,
  checkDeletion,
  checkReadOptions,
  checkRetention,
  checkWrites,
  shortWord,
  streamName,
} from '../validate.ts';
import {
  decodeError,
  decodeJournalRecord,
  decodeRequest,
  decodeResponse,
  encodeWrites,
  type PageMessage,
  REQUESTS,
  type Request,
  type Response,
} from './messages.ts';

/** Options of {@link connectJournal}. */
export interface ConnectJournalOptions {
  /** A transport that reaches the server. */
  readonly transport: Transport;
  /** The peer that serves the journal. */
  readonly to: NodeId;
  /** Timeout of a request, including the wait for a connection. @default 15_000 */
  readonly timeoutMs?: number | undefined;
  /** The transport channel, which must be equal on the server and its clients. @default 'journal' */
  readonly name?: string | undefined;
  /** Drives timeouts. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1), for the ids of requests. @default Math.random */
  readonly random?: (() => number) | undefined;
}

/**
 * Connects to a journal that a peer serves with `serveJournal`. It supports everything except
 * `with`, because a function cannot be sent.
 *
 * @example
 * ```ts
 * serveJournal({ journal, transport }); // in the process that has the store
 * const remote = connectJournal({ transport: other, to: transport.self });
 * ```
 */
export function connectJournal(options: ConnectJournalOptions): Journal<never> {
  const given = checkOptions('connectJournal', options, {
    transport: required(TRANSPORT),
    to: required(name),
    name,
    timeoutMs: positive,
    clock: CLOCK,
    random: callable,
  });
  return new RemoteJournal(given);
}

class RemoteJournal implements Journal<never> {
  readonly store = null;
  readonly #to: NodeId;
  readonly #timeoutMs: number;
  readonly #requests: Requests<Request, Response>;
  readonly #shutdown: Shutdown;
  readonly #readers = new Set<Pages>();
  readonly #inFlight = new Set<Promise<unknown>>();
  #lastReader = 0;
  #closed = false;

  constructor({
    transport,
    to,
    timeoutMs = 15_000,
    name = REQUESTS,
    clock = recoveringClock(),
    random = Math.random,
  }: ConnectJournalOptions) {
    this.#to = to;
    this.#shutdown = new Shutdown({ clock, error: closed });
    this.#timeoutMs = timeoutMs;
    this.#requests = new Requests({
      transport,
      clock,
      random,
      name,
      decodeRequest,
      decodeResponse,
    });
  }

  async append(writes: readonly StreamWrite[], options?: AppendOptions<never>): Promise<Appended> {
    const signal = withoutFunction(options);
    checkWrites(writes);
    const answer = this.#write(['append', encodeWrites(writes)], signal);
    const [position, versions, added] = (await answer) as [number, readonly number[], number];
    return { position, versions, added };
  }

  read(options?: ReadOptions): AsyncIterable<Page> {
    const { signal, ...rest } = checkReadOptions(options);
    this.#checkOpen();
    return { [Symbol.asyncIterator]: () => this.#open(rest, signal) };
  }

  async head(stream: string): Promise<number> {
    argument('head: the stream', stream, streamName);
    return (await this.#call(['head', stream])) as number;
  }

  async deleteStream(stream: string, options?: DeleteStreamOptions): Promise<void> {
    const throughPosition = checkDeletion(stream, options);
    await this.#write([
      'deleteStream',
      stream,
      ...(throughPosition === undefined ? [] : [{ throughPosition }]),
    ]);
  }

  async retain(stream: string, retention: Retention): Promise<number> {
    argument('retain: the stream', stream, streamName);
    return (await this.#write(['retain', stream, checkRetention(retention)])) as number;
  }

  async checkpoint(consumer: string): Promise<number> {
    argument('checkpoint: the consumer', consumer, shortWord);
    return (await this.#call(['checkpoint', consumer])) as number;
  }

  async moveCheckpoint(
    consumer: string,
    update: CheckpointUpdate,
    options?: AppendOptions<never>,
  ): Promise<void> {
    argument('moveCheckpoint: the consumer', consumer, shortWord);
    const checked = checkCheckpointUpdate(update);
    const signal = withoutFunction(options);
    await this.#write(['moveCheckpoint', consumer, checked], signal);
  }

  /** Closes this client. The served journal stays open. */
  close(options: ShutdownOptions = {}): Promise<void> {
    return this.#shutdown.close(options, async () => {
      this.#closed = true;
      for (const reader of this.#readers) reader.end(closed());
      await this.#shutdown.wait(Promise.allSettled(this.#inFlight));
      this.#requests.close();
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #open(options: ReadOptions, signal: AbortSignal | undefined): Pages {
    const id = this.#lastReader++;
    let isOpen = false;
    const next = async (ending: AbortSignal): Promise<Page | undefined> => {
      for (;;) {
        // Long poll: an idle server responds well before the request times out.
        const waitMs = this.#timeoutMs / 3;
        const request: Request = isOpen ? ['next', id, waitMs] : ['read', id, options, waitMs];
        isOpen = true;
        const message = (await this.#request(request, ending)) as PageMessage;
        if (message === 'end') return undefined;
        if (message !== 'later') return message.map(decodeJournalRecord);
      }
    };
    const pages: Pages = new Pages(next, signal, () => {
      if (!this.#readers.delete(pages) || !isOpen) return;
      // If this request is lost with the connection, the server ends the reader anyway. So
      // `close` does not wait for the answer.
      this.#request(['end', id]).catch(() => {});
    });
    this.#readers.add(pages);
    if (this.#closed) pages.end(closed());
    return pages;
  }

  #write(request: Request, signal?: AbortSignal): Promise<unknown> {
    return this.#shutdown.track(orAborted(this.#call(request), signal));
  }

  async #call(request: Request): Promise<unknown> {
    this.#checkOpen();
    return this.#track(this.#request(request));
  }

  /** Registers an in-flight request, for which `close` waits. */
  #track<T>(promise: Promise<T>): Promise<T> {
    this.#inFlight.add(promise);
    const ended = (): void => void this.#inFlight.delete(promise);
    promise.then(ended, ended);
    return promise;
  }

  async #request(request: Request, signal?: AbortSignal): Promise<unknown> {
    const options = { timeoutMs: this.#timeoutMs, wait: true, signal };
    const response = await this.#requests.request(this.#to, request, options).catch(explain);
    if (response[0] === 'thrown') throw decodeError(response);
    return response[1];
  }

  #checkOpen(): void {
    if (this.#closed) throw closed();
  }
}

function withoutFunction(options: AppendOptions<never> | undefined): AbortSignal | undefined {
  const { with: run, signal } = checkAppendOptions(options);
  signal?.throwIfAborted();
  if (run === undefined) return signal;
  throw new TypeError(
    'with is not supported by a remote journal; use it in the process that has the store',
  );
}

const NOT_SENT = new Set(['REQUEST_UNREACHABLE', 'REQUEST_SATURATED', 'REQUEST_REFUSED']);

function explain(cause: unknown): never {
  if (!(cause instanceof TransportError)) throw cause;
  if (cause.code === 'TRANSPORT_MESSAGE_TOO_LARGE') {
    throw new RangeError(`append: ${cause.message}; split the append`, { cause });
  }
  const isOutcomeUnknown = !NOT_SENT.has(cause.code);
  const message = isOutcomeUnknown
    ? 'the journal did not respond, so the outcome is unknown; read it to find out'
    : 'the journal is unreachable, so nothing has changed; retry later';
  throw new JournalError('JOURNAL_FAILED', message, { cause, isOutcomeUnknown });
}
