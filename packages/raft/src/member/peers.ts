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
  /** Resolves with true if the peer shows that it runs a release without this protocol. */
  readonly isOlder: (peer: NodeId, timeoutMs: number) => Promise<boolean>;
  readonly onReport: (report: Report) => void;
}

export class Peers {
  readonly #options: PeersOptions;
  readonly #requests: Requests<unknown, unknown>;
  readonly #unsubscribe: Unsubscribe;
  /** The last report of each peer since it connected. One that is `older` sends none. */
  readonly #heard = new Map<NodeId, Report | 'older'>();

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
    return heard === 'older' ? undefined : heard;
  }

  /** Whether a connected peer runs a release that does not check its state. */
  isOlder(peer: NodeId): boolean {
    return this.#heard.get(peer) === 'older';
  }

  /** Resolves with undefined if the peer does not answer. */
  async ask(
    peer: NodeId,
    request: PeerRequest,
    signal?: AbortSignal,
  ): Promise<PeerResponse | undefined> {
    const asking = this.#request(peer, request, signal);
    if (request.kind !== 'check' || this.reportOf(peer)) return asking;
    // A timeout proves nothing, because a message may have been lost.
    const probing = this.#options.isOlder(peer, this.#options.timeoutMs).then((isOlder) => {
      if (!isOlder || this.reportOf(peer)) return asking;
      this.#heard.set(peer, 'older');
      return undefined;
    });
    return Promise.race([asking, probing]);
  }

  async #request(
    peer: NodeId,
    request: PeerRequest,
    signal: AbortSignal | undefined,
  ): Promise<PeerResponse | undefined> {
    const options = { timeoutMs: this.#options.timeoutMs, signal };
    try {
      const answer = await this.#requests.request(peer, encodeMessage(request), options);
      const response = answer as PeerResponse;
      if (response.kind === 'checked') this.#hear(peer, response.report);
      return response;
    } catch (error) {
      if (!(error instanceof TransportError)) throw error;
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
