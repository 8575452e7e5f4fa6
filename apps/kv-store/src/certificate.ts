/**
 * This node's TLS certificate, used both to accept and to dial connections. Its files are reloaded
 * when they change, so replacing them rotates the certificate. Established connections are
 * unaffected.
 *
 * Invariant: a certificate is used only with its matching key. While the files are mismatched or
 * partly written, the previous pair stays in use.
 * Cost: one `stat` per file per second.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, type Server, type ServerOptions } from 'node:https';
import { createSecureContext, type TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { type Clock, systemClock } from '@ds/clock';
import { UsageError } from './errors.ts';
import { watchFiles } from './file-watch.ts';
import type { NodeLog } from './node-log.ts';

/** Paths of PEM files. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  /** The CA that signs the nodes' certificates. */
  readonly ca: string;
}

type Pem = Record<keyof CertificateFiles, string>;

const HANDSHAKE_WITHIN_MS = 5_000;

export class Certificate {
  readonly #log: NodeLog;
  readonly #clock: Clock;
  readonly #servers: Server[] = [];
  /** Each reason is logged once, so that unauthenticated peers cannot flood the log. */
  readonly #refused = new Set<string>();
  readonly #unwatch: () => void;
  #pem: Pem;

  /** @throws {UsageError} if the files are unreadable or invalid. */
  constructor(files: CertificateFiles, log: NodeLog, clock: Clock = systemClock) {
    this.#log = log;
    this.#clock = clock;
    try {
      this.#pem = readPem(files, clock.now());
    } catch (cause) {
      throw new UsageError((cause as Error).message, { cause });
    }
    this.#unwatch = watchFiles(Object.values(files), () => this.#reload(files));
  }

  /** The current certificate, key and CA. */
  get pem(): Pem {
    return this.#pem;
  }

  /**
   * Creates a server that follows certificate rotation. `asks` requires a node's client
   * certificate.
   */
  createServer(options: ServerOptions & { readonly asks?: boolean } = {}): Server {
    const { asks = false, ...others } = options;
    const limits = { handshakeTimeout: HANDSHAKE_WITHIN_MS, rejectUnauthorized: false };
    const server = createServer({ ...others, ...limits, ...this.#pem, requestCert: asks });
    server.on('tlsClientError', ({ message, code }: NodeJS.ErrnoException) => {
      // TCP health checks, as from load balancers, disconnect without a handshake.
      if (code === 'ECONNRESET') return;
      const isPlain = message.includes('http request');
      this.#refuse(
        isPlain ? 'the peer does not use TLS: connect with https:// or wss://' : message,
      );
    });
    if (asks) {
      // Checked here because TLS would reject silently. No application data has been read yet.
      server.prependListener('secureConnection', (socket: TLSSocket) => {
        if (socket.authorized) return;
        this.#refuse(
          `the peer's certificate is not trusted by --ca (${socket.authorizationError})`,
        );
        socket.destroy();
      });
    }
    this.#servers.push(server);
    return server;
  }

  close(): void {
    this.#unwatch();
  }

  #reload(files: CertificateFiles): void {
    try {
      const pem = readPem(files, this.#clock.now());
      // One rotation changes several files, and each triggers a reload.
      if (isDeepStrictEqual(pem, this.#pem)) return;
      this.#pem = pem;
      for (const server of this.#servers) server.setSecureContext(this.#pem);
      this.#refused.clear();
      this.#log.say(
        'certificate',
        `${files.cert} was replaced: new connections use the new certificate`,
      );
    } catch (error) {
      const why = (error as Error).message;
      this.#log.say(
        'problem',
        `the new certificate is unusable, so the previous one stays in use: ${why}`,
      );
    }
  }

  #refuse(why: string): void {
    if (this.#refused.has(why)) return;
    this.#refused.add(why);
    this.#log.say('refused', `rejected a connection: ${why}`);
  }
}

function readPem({ cert, key, ca }: CertificateFiles, nowMs: number): Pem {
  const pem = { cert: readCompletePem(cert), key: readCompletePem(key), ca: readCompletePem(ca) };
  try {
    createSecureContext(pem);
  } catch (cause) {
    const why = (cause as Error).message;
    throw new Error(`${cert}, ${key} and ${ca} do not match: ${why}`, { cause });
  }
  // Otherwise the node would appear healthy while every peer rejects it.
  const { validFrom, validTo } = new X509Certificate(pem.cert);
  if (nowMs < Date.parse(validFrom) || nowMs >= Date.parse(validTo)) {
    const now = new Date(nowMs).toISOString();
    throw new Error(
      `${cert} is valid from ${validFrom} to ${validTo}, but the system time is ${now}`,
    );
  }
  return pem;
}

/**
 * Rejects an empty or truncated file, as seen during a write. TLS accepts some of these: without a
 * certificate no peer can connect, and without a CA it trusts all public ones.
 */
function readCompletePem(file: string): string {
  const text = readFileSync(file, 'utf8');
  const begun = text.match(/-----B/g)?.length ?? 0;
  const ended = text.match(/-----END [^-]+-----/g)?.length ?? 0;
  if (begun > 0 && begun === ended) return text;
  throw new Error(`${file} is not PEM, or is truncated`);
}
