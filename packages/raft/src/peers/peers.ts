/** A member's requests to the others about their states, and the last report of each. */
import type { Clock, Timer } from '@ds/clock';
import {
  type NodeId,
  type Requests,
  type Transport,
  TransportError,
  type Unsubscribe,
} from '@ds/transport';
import { openClientChannel } from '../clients/open-channel.ts';
import {
  decodePeerRequest,
  decodePeerResponse,
  encodeMessage,
  type PeerRequest,
  type PeerResponse,
  type Report,
} from './peer-protocol.ts';

export interface PeersOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: (() => number) | undefined;
  readonly name: string;
  /** Twice the election timeout. */
  readonly timeoutMs: number;
  readonly serve: (
    from: NodeId,
    request: PeerRequest,
    signal: AbortSignal,
  ) => PeerResponse | Promise<PeerResponse>;
  readonly onReport: (report: Report, peer: NodeId) => void;
}

/** Waits for `promise`, but at most `ms`. */
export async function within(clock: Clock, ms: number, promise: Promise<unknown>): Promise<void> {
  let timer: Timer | undefined;
  const due = new Promise<void>((resolve) => (timer = clock.setTimer(ms, resolve)));
  await Promise.race([promise, due]).finally(() => timer?.cancel());
}

export class Peers {
  readonly #options: PeersOptions;
  readonly #requests: Requests<unknown, unknown>;
  readonly #unsubscribe: Unsubscribe;
  /** The last report of each peer since it connected. */
  readonly #reports = new Map<NodeId, Report>();

  constructor(options: PeersOptions) {
    const { transport, clock, random, name, serve } = options;
    this.#options = options;
    const codecs = { decodeRequest: decodePeerRequest, decodeResponse: decodePeerResponse };
    this.#requests = openClientChannel('openRaftMember', {
      transport,
      clock,
      name,
      ...codecs,
      ...(random && { random }),
    });
    this.#requests.serve(async (from, body, { signal }) => {
      const request = body as PeerRequest;
      if (request.kind === 'check') this.#receiveReport(from, request.report);
      return encodeMessage(await serve(from, request, signal));
    });
    // It may return with other code, or another release.
    this.#unsubscribe = transport.onPeer(({ peer }) => void this.#reports.delete(peer));
  }

  reportOf(peer: NodeId): Report | undefined {
    return this.#reports.get(peer);
  }

  /** Resolves with undefined if the peer does not answer. */
  async ask(
    peer: NodeId,
    request: PeerRequest,
    signal?: AbortSignal,
    timeoutMs: number = this.#options.timeoutMs,
  ): Promise<PeerResponse | undefined> {
    const options = { timeoutMs, signal };
    try {
      const answer = await this.#requests.request(peer, encodeMessage(request), options);
      const response = answer as PeerResponse;
      if (response.kind === 'checked') this.#receiveReport(peer, response.report);
      return response;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      return undefined;
    }
  }

  #receiveReport(peer: NodeId, report: Report): void {
    this.#reports.set(peer, report);
    this.#options.onReport(report, peer);
  }

  close(): void {
    this.#unsubscribe();
    this.#requests.close();
  }
}
