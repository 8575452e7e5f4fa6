/**
 * One node-to-node connection: runs handshake.ts over a `Session`.
 *
 * Its {@link ConnectionHost} (peering.ts) decides whether an authenticated peer is admitted, and
 * which older connection it replaces.
 *
 * Invariant: `peer` is either the authenticated remote id or the id that this node dialled.
 */

import { nodeCodec } from '@ds/internal/node-codec';
import type { NodeId, SendResult } from '@ds/transport';
import {
  type Authenticated,
  DialerHandshake,
  type HandshakeOptions,
  ListenerHandshake,
} from '../authentication/handshake.ts';
import { ProtocolError, type RefusalReason } from '../connection/close-reason.ts';
import type { Ending } from '../connection/connection-errors.ts';
import type { FrameSocket } from '../connection/frame-socket.ts';
import { Session } from '../connection/session.ts';
import type { ResolvedOptions } from './options.ts';

export interface ConnectionHost {
  readonly options: ResolvedOptions;
  /** Returns the session id of the last connection to `peer` that this node lost. */
  lostSession(peer: NodeId): string;
  /** The verdict of the option `accept`. */
  accepts(peer: NodeId): boolean | Promise<boolean>;
  /** Decides whether to admit an accepted dialer. Returns a reason to reject, or undefined. */
  admit(connection: PeerConnection, proof: Authenticated): RefusalReason | undefined;
  established(connection: PeerConnection): void;
  ended(connection: PeerConnection, ending: Ending): void;
  /** Called when the connection's socket has closed. */
  gone(connection: PeerConnection): void;
  /** Called when this node closes the connection because of the peer's behaviour. */
  refused(reason: RefusalReason, connection: PeerConnection): void;
  acceptsViews(channel: string): boolean;
  deliver(from: NodeId, channel: string, plain: unknown): void;
  drained(peer: NodeId): void;
}

export class PeerConnection {
  /** True for an outbound connection. */
  readonly dialled: boolean;
  /** Assigned by the host when the connection is established. */
  incarnation = 0;
  upSinceMs = 0;
  readonly #host: ConnectionHost;
  readonly #session: Session;
  #onFrame: (frame: Uint8Array) => void;
  #peer: NodeId;
  #peerInstance = '';
  #proof = '';

  /** `peer` is the dialled node, or undefined for an inbound connection. */
  constructor(
    host: ConnectionHost,
    socket: FrameSocket,
    handshake: HandshakeOptions,
    peer: NodeId | undefined,
  ) {
    this.#host = host;
    this.dialled = peer !== undefined;
    this.#peer = peer ?? '';
    const dialer = peer === undefined ? undefined : new DialerHandshake({ ...handshake, peer });
    this.#onFrame = dialer ? this.#dial(dialer) : this.#answer(new ListenerHandshake(handshake));
    this.#session = new Session(
      socket,
      { ...host.options, codec: nodeCodec, acceptsViews: (channel) => host.acceptsViews(channel) },
      {
        opened: () => {
          if (dialer) this.#session.send(dialer.hello());
        },
        handshake: (frame) => this.#onFrame(frame),
        deliver: (channel, plain) => host.deliver(this.#peer, channel, plain),
        drained: () => host.drained(this.#peer),
        ended: (ending) => host.ended(this, ending),
        gone: () => host.gone(this),
        refused: (reason) => host.refused(reason, this),
      },
    );
  }

  get state(): Session['state'] {
    return this.#session.state;
  }

  /** The remote node id. Empty until an inbound connection has authenticated. */
  get peer(): NodeId {
    return this.#peer;
  }

  get peerInstance(): string {
    return this.#peerInstance;
  }

  /** The session id, which is the listener's proof and thus the same on both sides. */
  get session(): string {
    return this.#proof;
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    return this.#session.submit(channel, message, bytes);
  }

  flush(): void {
    this.#session.flush();
  }

  close(problem: string): void {
    this.#session.close(problem);
  }

  destroy(problem: string): void {
    this.#session.destroy(problem);
  }

  #dial(handshake: DialerHandshake): (frame: Uint8Array) => void {
    return (challenge) => {
      const lostSession = this.#host.lostSession(this.#peer);
      this.#session.send(handshake.challenged(challenge, lostSession));
      this.#onFrame = (accept) => {
        handshake.accepted(accept);
        this.#peerInstance = handshake.peerInstance;
        this.#proof = handshake.session;
        this.#session.authenticated();
        this.#session.send(new Uint8Array(0));
        this.#up();
      };
    };
  }

  #answer(handshake: ListenerHandshake): (frame: Uint8Array) => void {
    return (hello) => {
      this.#session.send(handshake.greeted(hello));
      this.#onFrame = (proof) => {
        const authenticated = handshake.proved(proof);
        this.#peer = authenticated.peer;
        this.#peerInstance = authenticated.peerInstance;
        this.#proof = authenticated.session;
        // The dialer sends nothing until it has the answer. The handshake's timeout bounds the wait.
        this.#onFrame = () => {
          throw new ProtocolError('bad-hello', 'traffic before ACCEPT');
        };
        const verdict = this.#host.accepts(authenticated.peer);
        if (typeof verdict === 'boolean') this.#admit(authenticated, verdict);
        else void verdict.then((isAccepted) => this.#admit(authenticated, isAccepted));
      };
    };
  }

  #admit(authenticated: Authenticated, isAccepted: boolean): void {
    if (this.#session.state === 'ended') return;
    const refusal = isAccepted ? this.#host.admit(this, authenticated) : 'not-accepted';
    if (refusal !== undefined) this.#session.refuse(refusal, refusal);
    if (this.state === 'ended') return;
    this.#session.authenticated();
    this.#session.send(authenticated.accept);
    this.#onFrame = (ready) => {
      if (ready.length > 0) throw new ProtocolError('bad-hello', 'traffic before READY');
      this.#up();
    };
  }

  #up(): void {
    this.#session.up();
    this.#host.established(this);
  }
}
