/**
 * Creates the HTTPS servers of a node and keeps them on its current certificate. The files are also
 * watched, so that a rotation or an unusable replacement is logged without waiting for a connection.
 *
 * Cost: one `stat` per file per second.
 */
import { readFileSync } from 'node:fs';
import { createServer, type Server, type ServerOptions } from 'node:https';
import type { TLSSocket } from 'node:tls';
import { type Clock, systemClock } from '@ds/clock';
import { whyNoSecretFile } from '@ds/internal/command';
import { Certificates, type Pem } from '@ds/transport-ws/internal';
import { UsageError } from '../errors.ts';
import { watchFiles } from './file-watch.ts';
import type { NodeLog } from './node-log.ts';

/** Paths of PEM files. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  /** The CA that signs the nodes' certificates. */
  readonly ca: string;
}

const HANDSHAKE_WITHIN_MS = 5_000;

export class Certificate {
  readonly #log: NodeLog;
  readonly #servers: Server[] = [];
  /** Each reason is logged once, so that unauthenticated peers cannot flood the log. */
  readonly #refused = new Set<string>();
  readonly #unwatch: () => void;
  readonly #certificates: Certificates;

  /** @throws {UsageError} if the files are unreadable or invalid. */
  constructor(files: CertificateFiles, log: NodeLog, clock: Clock = systemClock) {
    this.#log = log;
    const { cert, key, ca } = files;
    // Errors and the log quote the label, and `key` may be the PEM text of the private key.
    const keyLabel = whyNoSecretFile(key) === undefined ? `--cert-key ${key}` : '--cert-key';
    try {
      this.#certificates = new Certificates({
        tls: files,
        readFile: readFileSync,
        labels: { cert: `--cert ${cert}`, key: keyLabel, ca: `--ca ${ca}` },
        clock,
        onChange: (pem) => this.#rotate(cert, pem),
        onProblem: (problem) => log.say('problem', problem),
      });
    } catch (cause) {
      throw new UsageError((cause as Error).message, { cause });
    }
    this.#unwatch = watchFiles(Object.values(files), () => this.#certificates.reload());
  }

  /** The current certificate, key and CA. */
  get pem(): Pem {
    return this.#certificates.pem;
  }

  /**
   * Creates a server that follows certificate rotation. `asks` requires a node's client
   * certificate.
   */
  createServer(options: ServerOptions & { readonly asks?: boolean } = {}): Server {
    const { asks = false, ...others } = options;
    const limits = { handshakeTimeout: HANDSHAKE_WITHIN_MS, rejectUnauthorized: false };
    const server = createServer({ ...others, ...limits, ...this.pem, requestCert: asks });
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

  #rotate(file: string, pem: Pem): void {
    for (const server of this.#servers) server.setSecureContext(pem);
    this.#refused.clear();
    this.#log.say('certificate', `${file} was replaced: new connections use the new certificate`);
  }

  #refuse(why: string): void {
    if (this.#refused.has(why)) return;
    this.#refused.add(why);
    this.#log.say('refused', `rejected a connection: ${why}`);
  }
}
