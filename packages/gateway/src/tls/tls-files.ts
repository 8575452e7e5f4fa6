/**
 * Certificates in PEM files, which may be replaced at any time.
 *
 * Invariant: only a complete set is used. A renewal writes the certificate and its key one after
 * the other, so the previous set stays in effect until the two match.
 *
 * A renewal never replaces a valid set with one that is outside its validity period. A start or a
 * reload only reports such a set, because one expired host must not stop the others.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { GatewayError } from '../errors.ts';

/** PEM texts. */
export interface TlsMaterial {
  readonly cert?: string;
  readonly key?: string;
  readonly ca?: string;
}

export interface TlsPaths {
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly caFile?: string | undefined;
}

/** When the certificate in a file is valid. */
interface ValidityPeriod {
  readonly file: string;
  readonly fromMs: number;
  readonly toMs: number;
}

const PEM_CERTIFICATE = /-----BEGIN [A-Z\d ]*CERTIFICATE-----/g;
const POLL_INTERVAL_MS = 1_000;

export class TlsFiles {
  readonly #field: string;
  readonly #paths: TlsPaths;
  #material: TlsMaterial = {};
  #periods: readonly ValidityPeriod[] = [];
  #timer: NodeJS.Timeout | undefined;

  /**
   * @param field the setting to name in errors
   * @throws {GatewayError} `GATEWAY_INVALID_TLS`
   */
  constructor(field: string, paths: TlsPaths) {
    this.#field = field;
    this.#paths = paths;
    // The other errors quote the path.
    if (paths.keyFile?.includes('-----BEGIN')) {
      const message = `${field}: keyFile must be the path of a file, got the key itself`;
      throw new GatewayError('GATEWAY_INVALID_TLS', message);
    }
    this.#refresh();
  }

  get material(): TlsMaterial {
    return this.#material;
  }

  /** Calls `use` now, and whenever the files hold a new valid set. */
  watch(use: (material: TlsMaterial) => void, onProblem: (problem: string) => void): void {
    use(this.#material);
    if (Object.keys(this.#material).length === 0) return;

    let reported: string | undefined;
    const report = (problem: string | undefined): void => {
      if (problem !== undefined && problem !== reported) onProblem(problem);
      reported = problem;
    };
    this.#timer = setInterval(() => {
      try {
        if (this.#refresh()) use(this.#material);
      } catch (error) {
        return report(`${(error as Error).message}; the previous files stay in effect`);
      }
      report(this.#whyInvalid(this.#periods));
    }, POLL_INTERVAL_MS);
  }

  close(): void {
    clearInterval(this.#timer);
  }

  /** Returns whether the files have changed. */
  #refresh(): boolean {
    const { certFile, keyFile, caFile } = this.#paths;
    const read = (file: string): string => this.#step(file, 'cannot be read', () => readText(file));
    const material = {
      ...(certFile !== undefined && { cert: read(certFile), key: read(keyFile!) }),
      ...(caFile !== undefined && { ca: read(caFile) }),
    };
    if (isDeepStrictEqual(material, this.#material)) return false;

    const { cert, key, ca } = material;
    const parse = (file: string, text: string): X509Certificate =>
      this.#step(file, 'must hold a certificate in PEM format', () => new X509Certificate(text));
    const periods: ValidityPeriod[] = [];
    if (ca !== undefined) {
      const authority = parse(caFile!, ca);
      // A bundle, such as the system's, often holds expired CAs that no peer depends on.
      if (ca.match(PEM_CERTIFICATE)?.length === 1) periods.push(periodOf(caFile!, authority));
    }
    if (cert !== undefined) {
      const leaf = parse(certFile!, cert);
      this.#step(keyFile!, `must hold the unencrypted PEM key of ${certFile}`, () => {
        if (!leaf.checkPrivateKey(createPrivateKey(key!))) throw new Error('they do not match');
      });
      this.#step(certFile!, 'cannot be used', () => createSecureContext(material));
      periods.push(periodOf(certFile!, leaf));
    }

    const problem = this.#whyInvalid(periods);
    const isRenewal = Object.keys(this.#material).length > 0;
    if (problem !== undefined && isRenewal && this.#whyInvalid(this.#periods) === undefined) {
      throw new GatewayError('GATEWAY_INVALID_TLS', problem);
    }
    this.#material = material;
    this.#periods = periods;
    return true;
  }

  #whyInvalid(periods: readonly ValidityPeriod[]): string | undefined {
    const nowMs = Date.now();
    for (const { file, fromMs, toMs } of periods) {
      const named = `${this.#field}: ${file}`;
      if (toMs <= nowMs) return `${named} expired on ${new Date(toMs).toISOString()}: renew it`;
      if (fromMs > nowMs) {
        return `${named} is not valid before ${new Date(fromMs).toISOString()}: wait, or correct the system clock`;
      }
    }
    return undefined;
  }

  #step<T>(file: string, failure: string, step: () => T): T {
    try {
      return step();
    } catch (cause) {
      const message = `${this.#field}: ${file} ${failure}: ${(cause as Error).message}`;
      throw new GatewayError('GATEWAY_INVALID_TLS', message, { cause });
    }
  }
}

function periodOf(file: string, { validFrom, validTo }: X509Certificate): ValidityPeriod {
  return { file, fromMs: Date.parse(validFrom), toMs: Date.parse(validTo) };
}

function readText(file: string): string {
  return readFileSync(file, 'utf8').replace(/^\uFEFF/, '');
}
