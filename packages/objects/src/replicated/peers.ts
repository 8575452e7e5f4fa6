/**
 * Requests to data nodes, and a hint of which ones are healthy. The hint only orders attempts, so
 * that a node which has stopped responding costs one timeout and not one per chunk.
 */
import type { Clock } from '@ds/clock';
import { messageOf } from '@ds/internal';
import { Requests, type Transport } from '@ds/transport';
import { hasCode, ObjectsError } from '../errors.ts';
import {
  decodeRequest,
  decodeResponse,
  type Envelope,
  type Failure,
  type Request,
  type Response,
  type Responses,
} from './protocol.ts';

export interface PeersOptions {
  readonly transport: Transport;
  readonly channel: string;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timeoutMs: number;
}

export type Handler = (request: Request, signal: AbortSignal) => Promise<Response>;

/** Responses to the concurrent reads of one peer wait here while its connection is saturated. */
const MAX_HELD_BYTES = 64 * 2 ** 20;
/** For how many timeouts a node that missed one is tried last. */
const SUSPECT_TIMEOUTS = 3;

export class Peers {
  readonly self: string;
  readonly #options: PeersOptions;
  readonly #requests: Requests<Envelope, unknown>;
  readonly #suspectUntil = new Map<string, number>();
  #store = '';
  #local: Handler | undefined;

  constructor(options: PeersOptions) {
    const { transport, channel: name, clock, random } = options;
    this.self = transport.self;
    this.#options = options;
    this.#requests = new Requests<Envelope, unknown>({
      transport,
      name,
      clock,
      random,
      decodeRequest,
      // Validated in `call`, where the type of the request is known.
      decodeResponse: (plain) => plain,
      maxHeldBytes: MAX_HELD_BYTES,
    });
  }

  /** @param handle absent on a node that stores no chunks */
  start(store: string, handle: Handler | undefined): void {
    this.#store = store;
    this.#local = handle;
    if (handle === undefined) return;
    this.#requests.serve((from, request, { signal }) => {
      if (request.store === store) return handle(request, signal);
      const message = `${this.self} belongs to store ${store}, and ${from} to ${request.store}`;
      throw new ObjectsError('OBJECTS_FOREIGN', message);
    });
  }

  isHealthy(node: string): boolean {
    const isSuspect = (this.#suspectUntil.get(node) ?? -Infinity) > this.#options.clock.monotonic();
    return !isSuspect && this.#isConnected(node);
  }

  /** @param isLastResort waits for a disconnected node instead of failing immediately */
  async call<R extends Request>(
    node: string,
    request: R,
    signal: AbortSignal,
    isLastResort = false,
  ): Promise<Responses[R['type']]> {
    if (node === this.self && this.#local) {
      return this.#local(request, signal) as Promise<Responses[R['type']]>;
    }
    const { timeoutMs } = this.#options;
    // The timeout grows with the number of nodes that the request passes through. Each node then
    // times out before the one that called it, and can report which node failed.
    const hops = request.type === 'write' ? request.forward.length + 1 : 1;
    const wait = isLastResort || this.#isConnected(node);
    try {
      const envelope: Envelope = { ...request, store: this.#store };
      const options = { timeoutMs: hops * timeoutMs, signal, wait };
      const response = await this.#requests.request(node, envelope, options);
      this.#suspectUntil.delete(node);
      return decodeResponse<R['type']>(request.type, response);
    } catch (error) {
      if (hasCode(error, 'REQUEST_TIMED_OUT')) this.suspect(node);
      throw error;
    }
  }

  suspect(node: string): void {
    const { clock, timeoutMs } = this.#options;
    this.#suspectUntil.set(node, clock.monotonic() + SUSPECT_TIMEOUTS * timeoutMs);
  }

  close(): void {
    this.#requests.close();
  }

  #isConnected(node: string): boolean {
    return node === this.self || [...this.#options.transport.peers()].includes(node);
  }
}

export function failureOf(node: string, error: unknown): Failure {
  const { remoteCode, code } = error as { remoteCode?: string; code?: unknown };
  return { node, code: remoteCode ?? String(code), message: messageOf(error).slice(0, 500) };
}

export function describeFailures(failures: readonly Failure[]): string {
  return [...new Set(failures.map(({ node, message }) => `${node}: ${message}`))].join('; ');
}
