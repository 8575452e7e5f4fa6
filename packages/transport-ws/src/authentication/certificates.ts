/**
 * A node's TLS certificate, given as PEM text or files. Files are reread when a connection is
 * opened, so replacing them rotates the certificate. Established connections are unaffected.
 *
 * Invariant: the certificate in use is complete and matches its key. While the files are partly
 * written or invalid, the previous ones stay in use.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { type Clock, systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  name,
  number,
  object,
  oneOf,
  required,
  text,
  validator,
} from '@ds/internal';

/** PEM text of each part. */
export type Pem = {
  /** The certificate chain. */
  readonly cert: string;
  /** The certificate's private key. */
  readonly key: string;
  /** The CA certificates to trust, if any were given. */
  readonly ca?: string;
};

const UNREADABLE = 'contains no readable certificate: issue a new one';

type ReadFile = (path: string) => Uint8Array;

/** Options of {@link Certificates}. */
export interface CertificatesOptions {
  /** The certificate, its private key and the CA: each the path of a PEM file, or PEM text. */
  readonly tls: {
    /** The certificate chain. */
    readonly cert: string;
    /** The certificate's private key. */
    readonly key: string;
    /** The CA certificates to trust. */
    readonly ca?: string | undefined;
  };
  /** Returns a file's bytes, as `readFileSync` of node:fs does. */
  readonly readFile: ReadFile;
  /** If set, the certificate must name this host and be signed by `tls.ca`, if that is given. */
  readonly host?: string | undefined;
  /** How errors refer to each part. @default `tls.cert`, `tls.key` and `tls.ca` */
  readonly labels?: Readonly<Record<keyof Pem, string>> | undefined;
  /** The time for validity checks. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Called after a rotation. */
  readonly onChange?: ((pem: Pem) => void) | undefined;
  /** Called once for each distinct reason why replaced files are unusable. */
  readonly onProblem: (problem: string) => void;
}

const FIELDS: Fields<CertificatesOptions> = {
  tls: required(
    validator('{ cert, key, ca }, each a PEM file or PEM text', (value) => {
      const { cert, key, ca = '', ...others } = (value ?? {}) as Partial<Pem>;
      const isKnown = Object.values(others).every((other) => other === undefined);
      return isKnown && [cert, key, ca].every((part) => typeof part === 'string');
    }),
  ),
  readFile: required(callable),
  host: name,
  labels: validator('{ cert, key, ca }, each a string', (value) =>
    Object.keys(LABELS).every((part) =>
      name.accepts((value as Record<string, unknown> | null)?.[part]),
    ),
  ),
  clock: object<Clock>('a Clock', 'now', 'monotonic'),
  onChange: callable,
  onProblem: required(callable),
};

const LABELS = { cert: 'tls.cert', key: 'tls.key', ca: 'tls.ca' } as const;

/** Minimum interval between reads of the files. */
const FRESH_MS = 1_000;

/**
 * Validates a TLS certificate and follows its rotation. While the files are truncated, mismatched
 * or expired, the previous certificate stays in use.
 *
 * @example
 * ```ts
 * const certificates = new Certificates({
 *   tls: { cert: 'node.crt', key: 'node.key' },
 *   readFile: readFileSync,
 *   onProblem: console.warn,
 * });
 * const listen = { port: 7300, tls: () => certificates.pem };
 * ```
 */
export class Certificates {
  readonly #options: CertificatesOptions;
  readonly #clock: Clock;
  #pem: Pem;
  #readAtMs = 0;
  #problem = '';

  /** @throws {TypeError} if the certificate, key or CA is unusable */
  constructor(options: CertificatesOptions) {
    this.#options = checkOptions('Certificates', options, FIELDS);
    this.#clock = options.clock ?? systemClock;
    this.#pem = this.#check(this.#read());
  }

  /** The current certificate, key and CA. Rereads the files at most once per second. */
  get pem(): Pem {
    if (this.#clock.monotonic() - this.#readAtMs >= FRESH_MS) this.reload();
    return this.#pem;
  }

  /** Rereads the files now. */
  reload(): void {
    const former = this.#pem;
    try {
      this.#pem = this.#check(this.#read());
      this.#problem = '';
    } catch (error) {
      const { message } = error as Error;
      if (message === this.#problem) return;
      this.#problem = message;
      this.#options.onProblem(`${message}; the previous certificate stays in use`);
    }
    if (!isDeepStrictEqual(this.#pem, former)) this.#options.onChange?.(this.#pem);
  }

  #read(): Pem {
    const { tls, readFile, labels = LABELS } = this.#options;
    this.#readAtMs = this.#clock.monotonic();
    return {
      cert: readPem(readFile, 'cert', tls.cert, labels.cert),
      key: readPem(readFile, 'key', tls.key, labels.key),
      ...(tls.ca !== undefined && { ca: readPem(readFile, 'ca', tls.ca, labels.ca) }),
    };
  }

  #check(pem: Pem): Pem {
    const { host, labels = LABELS } = this.#options;
    const { cert, key, ca } = labels;
    const own = parse(() => new X509Certificate(pem.cert), `${cert} ${UNREADABLE}`);
    const locked = `${key} contains no readable private key: pass one without a passphrase`;
    if (!own.checkPrivateKey(parse(() => createPrivateKey(pem.key), locked))) {
      throw new TypeError(`${key} does not match ${cert}: pass a matching pair`);
    }
    // Otherwise the node would appear healthy while every peer rejects it.
    const nowMs = this.#clock.now();
    if (Date.parse(own.validTo) <= nowMs) {
      throw new TypeError(`${cert} expired on ${own.validTo}: issue a new one`);
    }
    if (Date.parse(own.validFrom) > nowMs) {
      const when = `${cert} is not valid before ${own.validFrom}`;
      throw new TypeError(`${when}: wait until then, or correct the system clock`);
    }
    // OpenSSL has further requirements, such as a minimum key size.
    parse(() => createSecureContext(pem), `${cert} is rejected by OpenSSL: issue a new one`);
    const authorities = parseAuthorities(pem.ca ?? '', ca);
    checkAuthorities(authorities, nowMs, ca);
    if (host === undefined) return pem;
    const isIp = /^[\d.]+$|:/.test(host);
    if ((isIp ? own.checkIP(host) : own.checkHost(host)) === undefined) {
      const wanted = `subjectAltName=${isIp ? 'IP' : 'DNS'}:${host}`;
      const names = `${cert} does not name ${host}, the host of this member's address`;
      throw new TypeError(`${names}: issue one with ${wanted}`);
    }
    if (pem.ca === undefined) return pem;
    const chain = certificatesIn(pem.cert).slice(1);
    const signers = [...chain.map((one) => new X509Certificate(one)), ...authorities];
    const issuersOf = (issued: X509Certificate): X509Certificate[] =>
      signers.filter((one) => issued.checkIssued(one) && issued.verify(one.publicKey));
    const issuers = issuersOf(own);
    if (issuers.length === 0) {
      throw new TypeError(`${cert} is not signed by ${ca}: other members would reject it`);
    }
    // A bundle may hold valid CAs beside the expired one that this certificate depends on.
    checkAuthorities(issuers, nowMs, `the issuer of ${cert}`);
    checkAuthorities(issuers.flatMap(issuersOf), nowMs, ca);
    return pem;
  }
}

/** node:tls silently ignores a damaged CA, and then rejects every peer. */
function parseAuthorities(pem: string, label: string): X509Certificate[] {
  const read = (): X509Certificate[] => certificatesIn(pem).map((one) => new X509Certificate(one));
  return parse(read, `${label} ${UNREADABLE}`);
}

/** Requires that one of the CAs, if there are any, is valid now. */
function checkAuthorities(all: readonly X509Certificate[], nowMs: number, label: string): void {
  const isExpired = (one: X509Certificate): boolean => Date.parse(one.validTo) <= nowMs;
  const isEarly = (one: X509Certificate): boolean => Date.parse(one.validFrom) > nowMs;
  const [first] = all;
  if (first === undefined || all.some((one) => !isExpired(one) && !isEarly(one))) return;
  const named = `${label} (${first.subject.replaceAll('\n', ', ')})`;
  throw new TypeError(
    isExpired(first)
      ? `${named} expired on ${first.validTo}: renew the CA, or replace it and its certificates`
      : `${named} is not valid before ${first.validFrom}: wait, or correct the system clock`,
  );
}

/**
 * Returns `given` if it is PEM text, or else the content of the file that it names. Rejects an
 * empty or truncated file, as seen while the file is being written. An empty CA would make TLS
 * trust all public CAs.
 * @param nowMs if given, one certificate in the file must be valid at this time
 * @throws {TypeError} if the file is missing or is not PEM
 */
export function readPem(
  readFile: ReadFile,
  part: keyof Pem,
  given: string,
  label?: string,
  nowMs?: number,
): string {
  argument('readPem: readFile', readFile, callable);
  argument('readPem: the part', part, oneOf('cert', 'key', 'ca'));
  argument('readPem: the file or text', given, text);
  const shown = argument('readPem: the label', label ?? LABELS[part], name);
  const isText = given.includes('-----BEGIN');
  const pem = isText ? given : readText(readFile, part, given, shown);
  const begun = pem.match(/-----B/g)?.length ?? 0;
  const ended = pem.match(/-----END [^-]+-----/g)?.length ?? 0;
  const kind = part === 'key' ? 'PRIVATE KEY' : 'CERTIFICATE';
  if (!pem.includes(`${kind}-----`) || begun !== ended) {
    const what = isText ? 'the text' : `the file ${given}`;
    throw new TypeError(
      `${shown}: ${what} is not PEM: it must have a BEGIN ${kind} line and an END line`,
    );
  }
  if (nowMs === undefined) return pem;
  argument('readPem: nowMs', nowMs, number(0));
  checkAuthorities(parseAuthorities(pem, shown), nowMs, shown);
  return pem;
}

function readText(readFile: ReadFile, part: keyof Pem, path: string, label: string): string {
  try {
    // Strip the byte order mark that some editors add.
    return new TextDecoder('utf-8', { ignoreBOM: false }).decode(readFile(path));
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    const wanted = `${label} must be a PEM file or PEM text`;
    // What was taken for a path may be the private key itself, mangled so that it no longer looks
    // like PEM. Keep it out of errors and logs.
    if (part === 'key') throw new TypeError(`${wanted}: the file cannot be read (${code})`);
    throw new TypeError(`${wanted}: ${message}`, { cause });
  }
}

function certificatesIn(pem: string): string[] {
  return pem.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
}

function parse<T>(read: () => T, problem: string): T {
  try {
    return read();
  } catch (cause) {
    throw new TypeError(`${problem} (${(cause as Error).message})`, { cause });
  }
}
