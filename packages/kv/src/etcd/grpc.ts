/**
 * gRPC calls to one etcd member over HTTP/2 and TLS, with the interface of its JSON gateway.
 *
 * Once authentication is enabled, the gateway refuses every client whose certificate has a common
 * name. gRPC accepts it, and takes that name as the user if there is no token.
 */
import { Buffer } from 'node:buffer';
import { type ClientHttp2Session, connect, type IncomingHttpHeaders } from 'node:http2';
import { offAbort, onAbort } from '@ds/internal';
import { type Failure, GatewayError } from './failure.ts';
import { decode, encode, METHODS } from './protobuf.ts';

/** A message is preceded by a compression flag and its length. */
const PREFIX_BYTES = 5;

/** A request, in the terms of the JSON gateway. */
export interface MemberCall {
  readonly path: string;
  readonly body: object;
  readonly token: string | undefined;
  readonly signal: AbortSignal;
}

export interface GrpcOptions {
  readonly origin: string;
  readonly tls: object;
  readonly maxResponseBytes: number;
  /** Called when the connection has ended. Another process may then be listening. */
  onDisconnect(): void;
}

interface Connection {
  readonly session: ClientHttp2Session;
  isEstablished: boolean;
  isUntrusted: boolean;
  /** The number of calls in flight, which keep the process alive. */
  calls: number;
}

export class Grpc {
  readonly #options: GrpcOptions;
  #connection: Connection | undefined;

  constructor(options: GrpcOptions) {
    this.#options = options;
  }

  async call<T>(call: MemberCall): Promise<T> {
    let response: T | undefined;
    for await (const message of this.stream<T>(call)) response = message;
    if (response === undefined) throw this.#error('lost', new Error('the response is empty'));
    return response;
  }

  /** The stream is read only as fast as the caller consumes its messages. */
  async *stream<T>({ path, body, token, signal }: MemberCall): AsyncGenerator<T> {
    if (signal.aborted) throw this.#error('unsent', signal.reason);
    const { name, request, response } = METHODS[path]!;
    const connection = this.#connect();
    const stream = connection.session.request({
      ':method': 'POST',
      ':path': `/etcdserverpb.${name}`,
      'content-type': 'application/grpc',
      te: 'trailers',
      hasleader: 'true',
      ...(token !== undefined && { token }),
    });
    // A call that fails before its first message has its status in the headers.
    const outcome: IncomingHttpHeaders = {};
    for (const event of ['response', 'trailers'])
      stream.on(event, (h) => Object.assign(outcome, h));
    const abort = (): void => {
      // A connection that has gone silent would fail the calls that follow, too.
      if ((signal.reason as Error | undefined)?.name === 'TimeoutError') this.#retire(connection);
      stream.destroy(new Error('aborted', { cause: signal.reason }));
    };
    onAbort(signal, abort);
    if (connection.calls++ === 0) connection.session.ref();
    try {
      const payload = encode(request, body);
      const prefix = Buffer.alloc(PREFIX_BYTES);
      prefix.writeUInt32BE(payload.length, 1);
      // etcd keeps a watch open after the client has finished sending.
      stream.end(Buffer.concat([prefix, payload]));
      for await (const message of this.#messages(stream)) yield decode(response, message) as T;
    } catch (cause) {
      if (cause instanceof GatewayError) throw cause;
      const before = connection.isUntrusted ? 'untrusted' : 'unsent';
      throw this.#error(connection.isEstablished ? 'lost' : before, cause);
    } finally {
      offAbort(signal, abort);
      stream.destroy();
      if (--connection.calls === 0) connection.session.unref();
    }
    const { 'grpc-status': status, 'grpc-message': message = 'the stream has no status' } = outcome;
    if (status !== '0') throw this.#error(status ? Number(status) : 'lost', { message });
  }

  close(): void {
    this.#connection?.session.destroy();
  }

  async *#messages(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    let parts: Buffer[] = [];
    let length = 0;
    let needed = PREFIX_BYTES;
    for await (const chunk of chunks) {
      parts.push(chunk);
      length += chunk.length;
      while (length >= needed) {
        const bytes = parts.length === 1 ? parts[0]! : Buffer.concat(parts);
        parts = [bytes];
        needed = PREFIX_BYTES + bytes.readUInt32BE(1);
        if (needed > this.#options.maxResponseBytes)
          throw this.#error('oversized', { message: `a response has ${needed} bytes` });
        if (length < needed) break;
        yield bytes.subarray(PREFIX_BYTES, needed);
        [parts, length, needed] = [[bytes.subarray(needed)], length - needed, PREFIX_BYTES];
      }
    }
  }

  #connect(): Connection {
    const current = this.#connection;
    if (current && !current.session.closed && !current.session.destroyed) return current;
    const session = connect(this.#options.origin, this.#options.tls);
    const connection = { session, isEstablished: false, isUntrusted: false, calls: 0 };
    session.on('connect', () => {
      connection.isEstablished = true;
    });
    // The streams report the error.
    session.on('error', ({ code }: { code?: string }) => {
      connection.isUntrusted = /CERT|SIGNATURE/.test(code ?? '');
    });
    session.on('close', () => this.#options.onDisconnect());
    this.#connection = connection;
    return connection;
  }

  /** Lets the other calls on a connection finish, and makes a new one for later calls. */
  #retire({ session, isEstablished }: Connection): void {
    if (isEstablished) session.close();
    else session.destroy();
  }

  #error(failure: Failure, cause: unknown): GatewayError {
    const { message = 'aborted' } = (cause ?? {}) as Partial<Error>;
    return new GatewayError(failure, `${this.#options.origin}: ${message}`, cause);
  }
}
