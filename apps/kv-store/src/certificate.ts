/**
 * This node's certificate: what clients and other nodes see when they connect, and what it shows
 * when it dials them. Its files are read again when they change, so a certificate is replaced by
 * replacing its files; connections that are up stay as they are.
 *
 * Invariant: a certificate counts only with the private key that belongs to it. Where one of the
 * files is new and the other is not yet, or not all of it, the former pair stays in use.
 * Cost: a look at the files every second.
 */
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, type Server, type ServerOptions } from 'node:https';
import { createSecureContext, type TLSSocket } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { type Clock, systemClock } from '@ds/clock';
import { watchFiles } from './file-watch.ts';
import type { NodeLog } from './node-log.ts';
import { UsageError } from './server-options.ts';

/** Where they are, all in PEM. */
export interface CertificateFiles {
  readonly cert: string;
  readonly key: string;
  /** Who signs the certificates of the nodes. */
  readonly ca: string;
}

type Pem = Record<keyof CertificateFiles, string>;

const HANDSHAKE_WITHIN_MS = 5_000;

export class Certificate {
  readonly #log: NodeLog;
  readonly #clock: Clock;
  readonly #servers: Server[] = [];
  /** Each reason once: strangers may come as often as they like. */
  readonly #refused = new Set<string>();
  readonly #unwatch: () => void;
  #pem: Pem;

  /** @throws {UsageError} what the file system or TLS has against the files. */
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

  /** What to show and to trust now. */
  get pem(): Pem {
    return this.#pem;
  }

  /** A server that shows this certificate, and the next. With `asks`, only nodes get in. */
  createServer(options: ServerOptions & { readonly asks?: boolean } = {}): Server {
    const { asks = false, ...others } = options;
    const limits = { handshakeTimeout: HANDSHAKE_WITHIN_MS, rejectUnauthorized: false };
    const server = createServer({ ...others, ...limits, ...this.#pem, requestCert: asks });
    server.on('tlsClientError', ({ message, code }: NodeJS.ErrnoException) => {
      // Whoever only looks whether somebody listens here, as load balancers do, hangs up.
      if (code === 'ECONNRESET') return;
      const isPlain = message.includes('http request');
      this.#refuse(isPlain ? 'it speaks no TLS: this node is at https:// and wss://' : message);
    });
    if (asks) {
      // Checked here, since TLS would refuse without a word. Nothing has been read by then.
      server.prependListener('secureConnection', (socket: TLSSocket) => {
        if (socket.authorized) return;
        this.#refuse(`its certificate is not of our nodes (${socket.authorizationError})`);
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
      // One certificate is several files, each of which is noticed.
      if (isDeepStrictEqual(pem, this.#pem)) return;
      this.#pem = pem;
      for (const server of this.#servers) server.setSecureContext(this.#pem);
      this.#refused.clear();
      this.#log.say('certificate', `${files.cert} was replaced: new connections see the new one`);
    } catch (error) {
      const why = (error as Error).message;
      this.#log.say('problem', `the new certificate cannot be used, the former one stays: ${why}`);
    }
  }

  #refuse(why: string): void {
    if (this.#refused.has(why)) return;
    this.#refused.add(why);
    this.#log.say('refused', `refused a connection: ${why}`);
  }
}

function readPem({ cert, key, ca }: CertificateFiles, nowMs: number): Pem {
  const pem = { cert: readCompletePem(cert), key: readCompletePem(key), ca: readCompletePem(ca) };
  try {
    createSecureContext(pem);
  } catch (cause) {
    const why = (cause as Error).message;
    throw new Error(`${cert}, ${key} and ${ca} do not go together: ${why}`, { cause });
  }
  // Everybody would refuse it, and the node would look as if it worked.
  const { validFrom, validTo } = new X509Certificate(pem.cert);
  if (nowMs < Date.parse(validFrom) || nowMs >= Date.parse(validTo)) {
    const now = new Date(nowMs).toISOString();
    throw new Error(`${cert} is valid from ${validFrom} to ${validTo}, and here it is ${now}`);
  }
  return pem;
}

/**
 * A file that somebody is writing may be empty yet, or end in the middle. TLS takes some of these:
 * without a certificate nobody can connect, and without an authority it trusts all public ones.
 */
function readCompletePem(file: string): string {
  const text = readFileSync(file, 'utf8');
  const begun = text.match(/-----B/g)?.length ?? 0;
  const ended = text.match(/-----END [^-]+-----/g)?.length ?? 0;
  if (begun > 0 && begun === ended) return text;
  throw new Error(`${file} is not PEM, or not all of it`);
}
