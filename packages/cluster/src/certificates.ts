/**
 * TLS certificates of a member, given as PEM text or files. Files are reread when a connection is
 * opened, so replacing them rotates the certificate. Established connections are unaffected.
 *
 * The certificate authenticates the listening side. The dialing side authenticates with the cluster
 * key or a client token.
 *
 * Invariant: the certificate in use is complete and matches its key. While the files are partly
 * written or invalid, the previous ones stay in use.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Clock } from '@ds/clock';
import type { FileSystem } from '@ds/storage';

/** Each field is the path of a PEM file, or PEM text. */
export interface ClusterTls {
  /** This member's certificate. It must name the host of this member's address. */
  readonly cert: string;
  /** The certificate's private key. */
  readonly key: string;
  /** The CA that signed the members' certificates. @default Node's trust store */
  readonly ca?: string | undefined;
}

/** PEM text of each part. */
export type Pem = { readonly cert: string; readonly key: string; readonly ca?: string };

export interface CertificatesOptions {
  readonly tls: ClusterTls;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  /** This member's advertised address. */
  readonly address: string;
  readonly onProblem: (problem: string) => void;
}

/** Minimum interval between reads of the files. */
const FRESH_MS = 1_000;

export class Certificates {
  readonly #options: CertificatesOptions;
  #pem: Pem;
  #lookedMs: number;
  #problem = '';

  /** @throws {TypeError} if the certificate, key or CA is unusable */
  constructor(options: CertificatesOptions) {
    this.#options = options;
    this.#pem = this.#read();
    this.#lookedMs = options.clock.monotonic();
  }

  /** The current certificate, key and CA. */
  get pem(): Pem {
    const { clock, onProblem } = this.#options;
    if (clock.monotonic() - this.#lookedMs < FRESH_MS) return this.#pem;
    this.#lookedMs = clock.monotonic();
    try {
      this.#pem = this.#read();
      this.#problem = '';
    } catch (error) {
      const { message } = error as Error;
      // Report each distinct failure once, not on every connection.
      if (message !== this.#problem) onProblem(`${message}; the previous certificate stays in use`);
      this.#problem = message;
    }
    return this.#pem;
  }

  #read(): Pem {
    const { tls, fileSystem, clock, address } = this.#options;
    const cert = readPem(fileSystem, 'cert', tls.cert);
    const key = readPem(fileSystem, 'key', tls.key);
    const ca = tls.ca === undefined ? undefined : readPem(fileSystem, 'ca', tls.ca);
    const { hostname } = new URL(address);
    checkCertificate({ cert, key, ca }, hostname.replace(/[[\]]/g, ''), clock.now());
    return { cert, key, ...(ca !== undefined && { ca }) };
  }
}

/** @throws {TypeError} if the file is missing or is not PEM */
export function readPem(fileSystem: FileSystem, name: keyof ClusterTls, given: string): string {
  const isText = given.includes('-----BEGIN');
  const text = isText ? given : readFile(fileSystem, name, given);
  // A file that is being written may be truncated.
  const begun = text.match(/-----BEGIN /g)?.length ?? 0;
  const ended = text.match(/-----END [^-]+-----/g)?.length ?? 0;
  const kind = name === 'key' ? 'PRIVATE KEY' : 'CERTIFICATE';
  if (text.includes(`${kind}-----`) && begun === ended) return text;
  const what = isText ? 'the text' : `the file ${given}`;
  throw new TypeError(
    `tls.${name}: ${what} is not PEM: it must have a BEGIN ${kind} line and an END line`,
  );
}

function readFile(fileSystem: FileSystem, name: string, path: string): string {
  try {
    const file = fileSystem.open(path, { mode: 'read' });
    try {
      const bytes = new Uint8Array(file.size());
      file.read(0, bytes);
      // Strip the byte order mark that some editors add.
      return new TextDecoder('utf-8', { ignoreBOM: false }).decode(bytes);
    } finally {
      file.close();
    }
  } catch (cause) {
    const wanted = `tls.${name} must be a PEM file or PEM text`;
    // The supposed path may be the private key itself, so keep it out of errors and logs.
    if (name === 'key') throw new TypeError(`${wanted}: the file cannot be read`);
    throw new TypeError(`${wanted}: ${(cause as Error).message}`, { cause });
  }
}

function checkCertificate(
  { cert, key, ca }: { cert: string; key: string; ca: string | undefined },
  host: string,
  nowMs: number,
): void {
  const [own, ...signers] = certificatesIn('cert', cert) as [X509Certificate, ...X509Certificate[]];
  if (!own.checkPrivateKey(privateKeyIn(key))) {
    throw new TypeError('tls.key does not match tls.cert: pass a matching pair');
  }
  if (Date.parse(own.validTo) <= nowMs) {
    throw new TypeError(`tls.cert expired on ${own.validTo}: issue a new one`);
  }
  if (Date.parse(own.validFrom) > nowMs) {
    const when = `tls.cert is not valid before ${own.validFrom}`;
    throw new TypeError(`${when}: wait until then, or correct the system clock`);
  }
  const isIp = /^[\d.]+$|:/.test(host);
  if ((isIp ? own.checkIP(host) : own.checkHost(host)) === undefined) {
    const wanted = `subjectAltName=${isIp ? 'IP' : 'DNS'}:${host}`;
    const names = `tls.cert does not name ${host}, the host of this member's address`;
    throw new TypeError(`${names}: issue one with ${wanted}`);
  }
  if (ca === undefined) return;
  const known = [...signers, ...certificatesIn('ca', ca)];
  if (!known.some((one) => own.checkIssued(one) && own.verify(one.publicKey))) {
    throw new TypeError('tls.cert is not signed by tls.ca: other members would reject it');
  }
}

function certificatesIn(name: string, pem: string): X509Certificate[] {
  const texts = pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
  try {
    if (texts.length > 0) return texts.map((text) => new X509Certificate(text));
  } catch {
    // Reported below.
  }
  throw new TypeError(`tls.${name} contains no readable certificate: issue a new one`);
}

function privateKeyIn(pem: string): ReturnType<typeof createPrivateKey> {
  try {
    return createPrivateKey(pem);
  } catch (cause) {
    const text = 'tls.key contains no readable private key: pass one without a passphrase';
    throw new TypeError(text, { cause });
  }
}
