/**
 * Forwards calls to another node's backend, at most once, through a `CallChannel`.
 *
 * `KV_UNAVAILABLE` means that the call had no effect. A write that was sent and not answered fails
 * with `KV_UNCERTAIN`.
 *
 * While 4 MiB of writes to a node are unanswered, further writes wait on this side. If they were
 * sent, they would delay this node's log acknowledgements on the same connection, and an overloaded
 * leader would spend its time receiving writes that it must reject.
 */

import type { Clock } from '@ds/clock';
import { Waiters } from '@ds/internal';
import { CallChannel, type CallFailure, fitting } from '@ds/internal/calls';
import {
  Bookmark,
  type CheckedWrite,
  type Entry,
  type KvBackend,
  KvError,
  type Page,
  type PageRequest,
  type ReadCall,
  type Version,
  type WriteCall,
} from '@ds/kv';
import type { NodeId, Transport } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { overloaded } from './backpressure.ts';
import {
  type Call,
  decodeEntry,
  decodeError,
  decodeForwarding,
  decodeWrite,
  encodeEntry,
  encodeError,
  encodeWrite,
  FORWARDING_PROTOCOL,
  type Operation,
  type Outcome,
  type Result,
} from './forwarding-messages.ts';

export interface ForwardingOptions {
  readonly transport: Transport;
  readonly cluster: string;
  readonly clock: Clock;
  readonly random: () => number;
  /** A call without a result fails after this period. */
  readonly timeoutMs: number;
  /** Executes the calls of other nodes. Must enforce its own timeout, and should not forward again. */
  readonly serve: Pick<KvBackend, 'get' | 'range' | 'write'>;
  /** Called when a write that `from` forwarded has succeeded. */
  readonly onWritten?: ((from: NodeId) => void) | undefined;
  /** The prefix of the channel's name. @default 'ds.log' */
  readonly name?: string | undefined;
}

/** Room in a result for its bookmark and framing. */
const RESULT_BYTES = 4_224;
const MAX_CALLS = 16_384;
const WINDOW_BYTES = 4 * 2 ** 20;
const MAX_PAGE_ENTRIES = 10_000;

export class Forwarding {
  readonly #options: ForwardingOptions;
  readonly #channel: CallChannel<Call, Result>;
  /** The size of the unanswered writes to each node. */
  readonly #inFlightBytes = new Map<NodeId, number>();
  readonly #waiters: Waiters;
  #lastId = 0;
  #serving = 0;

  constructor(options: ForwardingOptions) {
    const { transport, cluster, clock, random, timeoutMs, name = 'ds.log' } = options;
    this.#options = options;
    this.#waiters = new Waiters(clock);
    this.#channel = new CallChannel({
      transport,
      clock,
      random,
      name: `${name}/forward`,
      decode: decodeForwarding,
      measure: measurePlain,
      identity: { protocol: FORWARDING_PROTOCOL, cluster },
      client: { maxPending: MAX_CALLS, tickMs: Math.min(100, timeoutMs / 4), errorOf },
      server: { serve: (from, call) => this.#serve(from, call), substitute },
    });
  }

  async get(to: NodeId, key: Uint8Array, call: ReadCall): Promise<Entry | undefined> {
    const [, entry] = await this.#call<'get'>(to, ['get', call.consistency, key], call);
    return entry === null ? undefined : decodeEntry(entry);
  }

  async range(to: NodeId, page: PageRequest, call: ReadCall): Promise<Page> {
    const { gte, lt = null, limit, reverse } = page;
    const operation: Operation = ['range', call.consistency, gte, lt, limit, reverse];
    const [, entries, more] = await this.#call<'range'>(to, operation, call);
    return { entries: entries.map(decodeEntry), more };
  }

  async write(to: NodeId, writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const { signal, ack } = call;
    let bytes = 0;
    for (const write of writes) {
      bytes += write.key.length + (write.type === 'put' ? write.value.length : 0);
    }
    signal?.throwIfAborted();
    if (!this.#reserve(to, bytes)) await this.#queue(to, bytes, signal);
    try {
      return (await this.#call<'write'>(to, ['write', ack, writes.map(encodeWrite)], call))[1];
    } catch (cause) {
      if (!signal?.aborted || cause !== signal.reason) throw cause;
      throw unanswered('the write was aborted', true, { cause });
    } finally {
      const remaining = this.#inFlightBytes.get(to)! - bytes;
      if (remaining > 0) this.#inFlightBytes.set(to, remaining);
      else this.#inFlightBytes.delete(to);
      if (remaining < WINDOW_BYTES) this.#waiters.wake();
    }
  }

  /** Fails the calls in progress: sent writes with `KV_UNCERTAIN`, the others with `KV_CLOSED`. */
  close(): void {
    this.#waiters.close(new KvError('KV_CLOSED', 'the store is closed'));
    this.#channel.close();
  }

  #reserve(to: NodeId, bytes: number): boolean {
    const inFlight = this.#inFlightBytes.get(to) ?? 0;
    if (inFlight >= WINDOW_BYTES) return false;
    this.#inFlightBytes.set(to, inFlight + bytes);
    return true;
  }

  /**
   * Waits for room among the unanswered writes to `to`. It gives up after a quarter of the timeout,
   * so that the caller retries, and notices if another node has become the leader.
   */
  async #queue(to: NodeId, bytes: number, signal: AbortSignal | undefined): Promise<void> {
    const { clock, timeoutMs } = this.#options;
    const deadline = clock.monotonic() + timeoutMs / 4;
    if (await this.#waiters.until(() => this.#reserve(to, bytes), { deadline, signal })) return;
    throw overloaded(to, this.#inFlightBytes.get(to) ?? 0);
  }

  async #call<Kind>(to: NodeId, operation: Operation, call: ReadCall | WriteCall) {
    const { clock, timeoutMs } = this.#options;
    const { signal, bookmark } = call;
    const fence = call.fence.map(({ key, version }): [Uint8Array, string] => [key, version]);
    const wire: Call = [++this.#lastId, operation, fence, bookmark?.toString() ?? null];
    const deadline = clock.monotonic() + timeoutMs;
    const [, outcome, text] = await this.#channel.call(to, wire, deadline, signal);
    try {
      if (outcome[0] !== 'error' && outcome[0] !== operation[0]) {
        throw new TypeError(`expected the result of a ${operation[0]}`);
      }
      if (text !== null) bookmark?.merge(new Bookmark(text));
    } catch (error) {
      throw unanswered(`the result is malformed (${(error as Error).message})`, isWrite(wire));
    }
    if (outcome[0] === 'error') throw decodeError(outcome);
    return outcome as Extract<Outcome, [Kind, ...unknown[]]>;
  }

  async #serve(from: NodeId, call: Call): Promise<Result> {
    const [id, operation, fences, text] = call;
    this.#serving += 1;
    try {
      if (this.#serving > MAX_CALLS) {
        throw unanswered(`${this.#options.transport.self} has ${MAX_CALLS} forwarded calls`, false);
      }
      const bookmark = text === null ? undefined : new Bookmark(text);
      const fence = fences.map(([key, version]) => ({ key, version }));
      const outcome = await this.#execute(operation, { fence, bookmark, signal: undefined });
      if (isWrite(call)) this.#options.onWritten?.(from);
      return [id, outcome, bookmark?.toString() ?? null];
    } catch (error) {
      return [id, encodeError(error, isWrite(call)), null];
    } finally {
      this.#serving -= 1;
    }
  }

  async #execute(operation: Operation, call: Omit<ReadCall, 'consistency'>): Promise<Outcome> {
    const { serve } = this.#options;
    if (operation[0] === 'write') {
      const writes = operation[2].map(decodeWrite);
      return ['write', await serve.write(writes, { ...call, ack: operation[1] })];
    }
    const read = { ...call, consistency: operation[1] };
    if (operation[0] === 'get') {
      const entry = await serve.get(operation[2], read);
      return ['get', entry === undefined ? null : encodeEntry(entry)];
    }
    const [, , gte, lt, limit, reverse] = operation;
    const request = { gte, lt: lt ?? undefined, limit: Math.min(limit, MAX_PAGE_ENTRIES), reverse };
    const page = await serve.range(request, read);
    const sized = page.entries
      .map(encodeEntry)
      .map((wire) => ({ wire, bytes: measurePlain(wire) }));
    const entries = fitting(sized, this.#channel.room - RESULT_BYTES);
    return ['range', entries, page.more || entries.length < sized.length];
  }
}

function isWrite([, operation]: Call): boolean {
  return operation[0] === 'write';
}

function errorOf({ code, message, wasSent }: CallFailure, call: Call): KvError {
  if (wasSent && isWrite(call)) return unanswered(message, true);
  if (code === 'TRANSPORT_CLOSED') return new KvError('KV_CLOSED', 'the store is closed');
  if (code === 'TRANSPORT_MESSAGE_TOO_LARGE') return new KvError('KV_TOO_LARGE', message);
  return code === 'REQUEST_REFUSED'
    ? new KvError('KV_REJECTED', message)
    : unanswered(message, false);
}

function substitute(call: Call, cause: unknown): Result {
  let error = cause ?? unanswered('the caller reads its results too slowly', isWrite(call));
  if (cause instanceof RangeError && !isWrite(call))
    error = new KvError('KV_TOO_LARGE', cause.message);
  return [call[0], encodeError(error, isWrite(call)), null];
}

function unanswered(cause: string, mayBeApplied: boolean, options?: ErrorOptions): KvError {
  return mayBeApplied
    ? new KvError(
        'KV_UNCERTAIN',
        `${cause}; the write may have been applied, so read it back`,
        options,
      )
    : new KvError('KV_UNAVAILABLE', `${cause}; the call had no effect and may be retried`);
}
