/**
 * HTTP requests to the JSON gateway of one etcd member. The gateway encodes bytes as base64 and
 * 64-bit numbers as strings, and omits fields that are zero or empty.
 *
 * If the gateway refuses the client's certificate, this and all later requests use gRPC instead.
 */
import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { offAbort, onAbort } from '@ds/internal';
import { type Failure, GatewayError } from './failure.ts';
import { Grpc, type MemberCall } from './grpc.ts';

/** Certificates and keys in PEM format. */
export interface EtcdTls {
  /** The authority that signed the members' certificates. By default, those that Node trusts. */
  readonly ca?: string | Uint8Array | undefined;
  /** The client's certificate, for `--client-cert-auth`. */
  readonly cert?: string | Uint8Array | undefined;
  /** The private key of `cert`. */
  readonly key?: string | Uint8Array | undefined;
  /** The name to verify in a member's certificate, if it is not the endpoint's host. */
  readonly servername?: string | undefined;
}

const MAX_SOCKETS = 256;

export class Gateway {
  readonly origin: string;
  /**
   * Rises whenever a connection ends, after which another process may be listening. A cancelled call
   * ends its connection too, so the next handshake notices if its member hangs.
   */
  disconnects = 0;
  readonly #request: typeof httpRequest;
  readonly #maxResponseBytes: number;
  readonly #calls: HttpAgent;
  /** Unbounded and separate, because each watch occupies a connection. */
  readonly #streams: HttpAgent;
  readonly #observed = new WeakSet<object>();
  /** Undefined without a client certificate. */
  readonly #grpc: Grpc | undefined;
  #usesGrpc = false;
  readonly #onDisconnect = (): void => {
    this.disconnects += 1;
  };

  constructor(endpoint: string, tls: EtcdTls | undefined, maxResponseBytes: number) {
    this.#maxResponseBytes = maxResponseBytes;
    this.origin = new URL(endpoint).origin;
    const isSecure = this.origin.startsWith('https:');
    const Agent = isSecure ? HttpsAgent : HttpAgent;
    this.#request = isSecure ? httpsRequest : httpRequest;
    this.#calls = new Agent({ ...(tls as object), keepAlive: true, maxSockets: MAX_SOCKETS });
    this.#streams = new Agent({ ...(tls as object) });
    const onDisconnect = this.#onDisconnect;
    if (tls?.cert)
      this.#grpc = new Grpc({ origin: this.origin, tls, maxResponseBytes, onDisconnect });
  }

  async call<T>(call: MemberCall): Promise<T> {
    if (!this.#usesGrpc) {
      const response = await this.#send(this.#calls, call);
      const text = await this.#text(response);
      // etcd refuses the certificate in plain text, before the request reaches the gateway.
      const isRefused = response.statusCode === 400 && !text.startsWith('{');
      if (!isRefused || this.#grpc === undefined) return this.#parse<T>(text, response);
      this.#usesGrpc = true;
    }
    return this.#grpc!.call<T>(call);
  }

  /** The socket is read only as fast as the caller consumes the messages. */
  async *stream<T>(call: MemberCall): AsyncGenerator<T> {
    if (this.#usesGrpc) yield* this.#grpc!.stream<T>(call);
    else yield* this.#lines<T>(call);
  }

  async *#lines<T>(call: MemberCall): AsyncGenerator<T> {
    const response = await this.#send(this.#streams, call);
    let line = '';
    for await (const chunk of this.#chunks(response)) {
      const [rest, ...further] = chunk.split('\n');
      line += rest;
      if (line.length > this.#maxResponseBytes) throw this.#oversized();
      for (const next of further) {
        if (line !== '') yield this.#parse<{ result: T }>(line, response).result;
        line = next;
      }
    }
    throw new GatewayError('lost', `${this.origin} ended the stream`);
  }

  close(): void {
    this.#calls.destroy();
    this.#streams.destroy();
    this.#grpc?.close();
  }

  #send(agent: HttpAgent, { path, body, token, signal }: MemberCall): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => {
      let isConnected = false;
      const fail = (cause: unknown): void => {
        const isUntrusted = Boolean((request.socket as TLSSocket | null)?.authorizationError);
        const failure = isConnected ? 'lost' : isUntrusted ? 'untrusted' : 'unsent';
        reject(this.#error(failure, cause));
      };
      if (signal.aborted) throw this.#error('unsent', signal.reason);
      const headers = {
        'content-type': 'application/json',
        // A member without a leader then fails calls and ends watches, instead of waiting.
        'grpc-metadata-hasleader': 'true',
        ...(token === undefined ? {} : { authorization: token }),
      };
      const request = this.#request(
        this.origin + path,
        { method: 'POST', agent, headers },
        resolve,
      );
      const abort = (): void => {
        fail(signal.reason);
        request.destroy();
      };
      onAbort(signal, abort);
      request.on('close', () => offAbort(signal, abort));
      request.on('error', fail);
      request.on('socket', (socket) => {
        isConnected = !socket.connecting;
        if (agent === this.#calls && !this.#observed.has(socket)) {
          this.#observed.add(socket);
          // The agent destroys an idle socket that the peer has ended, which then emits only 'close'.
          for (const event of ['end', 'error', 'close']) socket.once(event, this.#onDisconnect);
        }
        if (isConnected) return;
        socket.once('encrypted' in socket ? 'secureConnect' : 'connect', () => {
          isConnected = true;
        });
      });
      request.end(JSON.stringify(body));
    });
  }

  async *#chunks(response: IncomingMessage): AsyncGenerator<string> {
    try {
      yield* response.setEncoding('utf8');
    } catch (cause) {
      throw this.#error('lost', cause);
    }
  }

  async #text(response: IncomingMessage): Promise<string> {
    let text = '';
    for await (const chunk of this.#chunks(response)) {
      text += chunk;
      if (text.length > this.#maxResponseBytes) throw this.#oversized();
    }
    return text;
  }

  #parse<T>(text: string, { statusCode = 0 }: IncomingMessage): T {
    type Fault = { code?: unknown; grpc_code?: unknown; message?: unknown };
    let json: (Fault & { error?: Fault | string; header?: object; result?: object }) | null = null;
    let cause: unknown;
    try {
      json = JSON.parse(text);
    } catch (error) {
      cause = error;
    }
    if (statusCode === 200 && (json?.header || json?.result)) return json as T;
    // A stream nests its error, and names the code differently before etcd 3.6.
    const fault = typeof json?.error === 'object' ? json.error : json;
    const code = fault?.grpc_code ?? fault?.code;
    if (typeof code === 'number') throw new GatewayError(code, `${this.origin}: ${fault?.message}`);
    const message = `${this.origin} answered HTTP ${statusCode} ${JSON.stringify(text.slice(0, 200))}, which is not a response of etcd's JSON gateway`;
    // A proxy answers 5xx when it loses the member.
    throw new GatewayError(statusCode >= 500 ? 'lost' : 'foreign', message, cause);
  }

  #oversized(): GatewayError {
    return new GatewayError(
      'oversized',
      `${this.origin} sent over ${this.#maxResponseBytes} bytes`,
    );
  }

  #error(failure: Failure, cause: unknown): GatewayError {
    const { message, code } = (cause ?? {}) as Partial<Error & { code: string }>;
    return new GatewayError(failure, `${this.origin}: ${message || code || 'aborted'}`, cause);
  }
}
