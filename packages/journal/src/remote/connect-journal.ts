/** The far side: a journal whose records lie with a peer. */

import { type Clock, systemClock } from '@ds/clock';
import { argument, checkOptions, name, object, orAborted, positive, required } from '@ds/internal';
import { type NodeId, Requests, type Transport, TransportError } from '@ds/transport';
import { closed, JournalError } from '../errors.ts';
import type {
  Appended,
  AppendOptions,
  CheckpointUpdate,
  Journal,
  ReadOptions,
  Retention,
  StreamWrite,
} from '../journal.ts';
import { type Page, Pages } from '../pages.ts';
import {
  checkAppendOptions,
  checkCheckpointUpdate,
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

export interface ConnectJournalOptions {
  readonly transport: Transport;
  /** The peer that serves the journal. */
  readonly to: NodeId;
  /** How long to wait for an answer, and for the connection before it. @default 15_000 */
  readonly timeoutMs?: number | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

/**
 * The journal that a peer serves by `serveJournal`. All works as it does there, but for `with`: its
 * function cannot travel.
 */
export function connectJournal(options: ConnectJournalOptions): Journal<never> {
  const given = checkOptions('connectJournal', options, {
    transport: required(object<Transport>('a Transport', 'channel', 'onPeer')),
    to: required(name),
    timeoutMs: positive,
    clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  });
  return new RemoteJournal(given);
}

class RemoteJournal implements Journal<never> {
  readonly store = null;
  readonly #to: NodeId;
  readonly #timeoutMs: number;
  readonly #requests: Requests<Request, Response>;
  readonly #readers = new Set<Pages>();
  readonly #inFlight = new Set<Promise<unknown>>();
  #lastReader = 0;
  #closed = false;

  constructor({ transport, to, timeoutMs = 15_000, clock = systemClock }: ConnectJournalOptions) {
    this.#to = to;
    this.#timeoutMs = timeoutMs;
    const name = REQUESTS;
    this.#requests = new Requests({ transport, clock, name, decodeRequest, decodeResponse });
  }

  async append(writes: readonly StreamWrite[], options?: AppendOptions<never>): Promise<Appended> {
    const signal = withoutFunction(options);
    checkWrites(writes);
    const answer = this.#call(['append', encodeWrites(writes)]);
    const [position, versions, added] = (await orAborted(answer, signal)) as [
      number,
      readonly number[],
      number,
    ];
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

  async deleteStream(stream: string): Promise<void> {
    argument('deleteStream: the stream', stream, streamName);
    await this.#call(['deleteStream', stream]);
  }

  async retain(stream: string, retention: Retention): Promise<number> {
    argument('retain: the stream', stream, streamName);
    return (await this.#call(['retain', stream, checkRetention(retention)])) as number;
  }

  async checkpoint(follower: string): Promise<number> {
    argument('checkpoint: the follower', follower, shortWord);
    return (await this.#call(['checkpoint', follower])) as number;
  }

  async moveCheckpoint(
    follower: string,
    progress: CheckpointUpdate,
    options?: AppendOptions<never>,
  ): Promise<void> {
    argument('moveCheckpoint: the follower', follower, shortWord);
    const checked = checkCheckpointUpdate(progress);
    const signal = withoutFunction(options);
    await orAborted(this.#call(['moveCheckpoint', follower, checked]), signal);
  }

  /** The journal itself stays open where it is. */
  async close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      for (const reader of this.#readers) reader.end(closed());
    }
    await Promise.allSettled(this.#inFlight);
    this.#requests.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #open(options: ReadOptions, signal: AbortSignal | undefined): Pages {
    const id = this.#lastReader++;
    let isOpen = false;
    const next = async (ending: AbortSignal): Promise<Page | undefined> => {
      for (;;) {
        // Where nothing comes the answer says so, long before it would be missed.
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
      // When it is lost with the connection, the reader ends there as well.
      this.#track(this.#request(['end', id])).catch(() => {});
    });
    this.#readers.add(pages);
    if (this.#closed) pages.end(closed());
    return pages;
  }

  async #call(request: Request): Promise<unknown> {
    this.#checkOpen();
    return this.#track(this.#request(request));
  }

  /** Closing waits for it. */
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
  throw new TypeError('with works only in the process that has the journal: its data is there');
}

const NOT_SENT = new Set(['REQUEST_UNREACHABLE', 'REQUEST_SATURATED', 'REQUEST_REFUSED']);

function explain(cause: unknown): never {
  if (!(cause instanceof TransportError)) throw cause;
  if (cause.code === 'TRANSPORT_MESSAGE_TOO_LARGE') {
    throw new RangeError(`append: ${cause.message}; append less at once`, { cause });
  }
  const message = NOT_SENT.has(cause.code)
    ? 'the journal could not be reached, so nothing has changed; try again'
    : 'the journal did not answer, and whether it has done it shows when you read it';
  throw new JournalError('JOURNAL_FAILED', message, { cause });
}
