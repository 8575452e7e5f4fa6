/** A member's requests to the others about their states, and what it has heard from each. */
import type { Clock } from '@ds/clock';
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
  readonly onReport: (report: Report) => void;
}

export class Peers {
  readonly #options: PeersOptions;
  readonly #requests: Requests<unknown, unknown>;
  readonly #unsubscribe: Unsubscribe;
  /** The last report of each peer since it connected. `silent`: it has sent none, as one of 0.7.0 would. */
  readonly #heard = new Map<NodeId, Report | 'silent'>();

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
      if (request.kind === 'check') this.#hear(from, request.report);
      return encodeMessage(await serve(from, request, signal));
    });
    // It may return with other code, or another release.
    this.#unsubscribe = transport.onPeer(({ peer }) => void this.#heard.delete(peer));
  }

  reportOf(peer: NodeId): Report | undefined {
    const heard = this.#heard.get(peer);
    return heard === 'silent' ? undefined : heard;
  }

  /** Whether a connected peer seems to run a release that does not check its state. */
  isSilent(peer: NodeId): boolean {
    return this.#heard.get(peer) === 'silent';
  }

  /** Resolves with undefined if the peer does not answer. */
  async ask(
    peer: NodeId,
    request: PeerRequest,
    signal?: AbortSignal,
  ): Promise<PeerResponse | undefined> {
    const { timeoutMs } = this.#options;
    try {
      const response = (await this.#requests.request(peer, encodeMessage(request), {
        timeoutMs,
        signal,
      })) as PeerResponse;
      if (response.kind === 'checked') this.#hear(peer, response.report);
      return response;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
      if (error.code === 'REQUEST_TIMED_OUT' && !this.#heard.has(peer))
        this.#heard.set(peer, 'silent');
      return undefined;
    }
  }

  #hear(peer: NodeId, report: Report): void {
    this.#heard.set(peer, report);
    this.#options.onReport(report);
  }

  close(): void {
    this.#unsubscribe();
    this.#requests.close();
  }
}
