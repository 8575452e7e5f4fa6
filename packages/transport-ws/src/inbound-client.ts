/**
 * A client at a node's door: the node's side of client-handshake.ts over a session.
 *
 * Invariants: a token is judged once, and good for as long as `until` says; what `authenticate`
 * answers after the connection has ended changes nothing; a client says nothing between its token
 * and its welcome.
 */
import { offAbort, onAbort } from '@ds/internal';
import type { NodeId, SendResult } from '@ds/transport';
import { mayBear, readHello, readToken, writeChallenge, writeWelcome } from './client-handshake.ts';
import type {
  ClientHandshakeSignal,
  ClientIdentity,
  ResolvedClientListenerOptions,
} from './client-listener-options.ts';
import { ProtocolError, type RefusalReason } from './close-reason.ts';
import type { FrameSocket } from './frame-socket.ts';
import { nodeCodec } from './node-codec.ts';
import { Session } from './session.ts';
import type { UpgradeRequest } from './upgrade-request.ts';

const MAX_IDENTITY_BYTES = 100;

export interface ClientHost {
  readonly options: ResolvedClientListenerOptions;
  /** The client has authenticated. Returns the reason to refuse it, or undefined. */
  admit(connection: ClientConnection): RefusalReason | undefined;
  established(connection: ClientConnection): void;
  ended(connection: ClientConnection): void;
  /** Its socket is closed. */
  gone(connection: ClientConnection): void;
  refused(reason: RefusalReason): void;
  /** `authenticate` has thrown. */
  failed(error: unknown): void;
  deliver(from: NodeId, channel: string, plain: unknown): void;
  drained(client: NodeId): void;
}

export class ClientConnection {
  /** Given by the host when it comes up. */
  incarnation = 0;
  readonly #host: ClientHost;
  readonly #session: Session;
  readonly #leaving: AbortController = new AbortController();
  readonly #opening: ClientHandshakeSignal;
  #onFrame: (frame: Uint8Array) => void;
  #name: NodeId = '';
  #instance = '';
  #identity = '';

  constructor(host: ClientHost, socket: FrameSocket, opening: UpgradeRequest) {
    this.#host = host;
    // `authenticate` may use its argument as a signal. A signal that was its own `signal` field
    // would be circular, and `JSON.stringify` would throw: hence two.
    const itself = new AbortController();
    this.#opening = Object.assign(itself.signal, opening, { signal: this.#leaving.signal });
    this.#onFrame = (hello) => this.#greet(hello);
    this.#session = new Session(
      socket,
      { ...host.options, codec: nodeCodec },
      {
        handshake: (frame) => this.#onFrame(frame),
        deliver: (channel, plain) => host.deliver(this.#name, channel, plain),
        drained: () => host.drained(this.#name),
        ended: () => {
          const reason = new Error('the client has left');
          this.#leaving.abort(reason);
          itself.abort(reason);
          host.ended(this);
        },
        gone: () => host.gone(this),
        refused: (reason) => host.refused(reason),
      },
    );
  }

  get name(): NodeId {
    return this.#name;
  }

  get instance(): string {
    return this.#instance;
  }

  get identity(): string {
    return this.#identity;
  }

  submit(channel: string, message: unknown, bytes: number): SendResult {
    return this.#session.submit(channel, message, bytes);
  }

  close(problem: string): void {
    this.#session.close(problem);
  }

  destroy(problem: string): void {
    this.#session.destroy(problem);
  }

  #greet(bytes: Uint8Array): void {
    const { self } = this.#host.options;
    const { name, instance } = readHello(bytes);
    if (name === self) throw new ProtocolError('self', 'the hello bears our own name');
    this.#name = name;
    this.#instance = instance;
    this.#session.send(writeChallenge(self));
    this.#onFrame = (frame) => {
      const token = readToken(frame);
      this.#onFrame = () => {
        throw new ProtocolError('bad-hello', 'traffic before WELCOME');
      };
      void this.#identify(token);
    };
  }

  async #identify(token: string): Promise<void> {
    let refusal: RefusalReason | undefined;
    try {
      const identity = await this.#host.options.authenticate(token, this.#opening);
      if (this.#ended()) return;
      refusal = identity === undefined ? 'wrong-token' : this.#claim(identity);
    } catch (error) {
      // After an error nobody is let in. If we aborted it ourselves, it is not an error of the
      // program.
      if (this.#ended()) return;
      this.#host.failed(error);
      refusal = 'wrong-token';
    }
    if (refusal !== undefined) this.#session.refuse(refusal, refusal);
    // Refused, or a listener that heard of the older connection's end has closed the door.
    if (this.#ended()) return;
    this.#session.authenticated();
    this.#session.send(writeWelcome());
    this.#session.up();
    this.#host.established(this);
  }

  #ended(): boolean {
    return this.#session.state === 'ended';
  }

  /** @throws {RangeError | TypeError} for an invalid identity: a mistake in `authenticate`. */
  #claim({ id, until }: ClientIdentity): RefusalReason | undefined {
    const fits = typeof id === 'string' && id.isWellFormed() && !id.includes('/');
    const bytes = fits ? Buffer.byteLength(id) : 0;
    if (bytes < 1 || bytes > MAX_IDENTITY_BYTES) {
      throw new RangeError(
        `an identity is a string of 1 to ${MAX_IDENTITY_BYTES} bytes without '/', got ${String(id)}`,
      );
    }
    if (until !== undefined && !(until instanceof AbortSignal)) {
      throw new TypeError(`until is an AbortSignal, got ${typeof until}`);
    }
    if (until?.aborted) return 'wrong-token';
    if (!mayBear(this.#name, id)) return 'wrong-name';
    this.#identity = id;
    const refusal = this.#host.admit(this);
    const expire = (): void => this.#session.refuse('wrong-token', 'its token is no longer good');
    onAbort(until, expire);
    onAbort(this.#leaving.signal, () => offAbort(until, expire));
    return refusal;
  }
}
