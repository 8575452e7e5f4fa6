/**
 * Certificates in PEM files, which may be replaced at any time.
 *
 * Invariant: only a complete set is used. A renewal writes the certificate and its key one after
 * the other, so the previous set stays in effect until the two match.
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

const POLL_INTERVAL_MS = 1_000;

export class TlsFiles {
  readonly #field: string;
  readonly #paths: TlsPaths;
  #material: TlsMaterial = {};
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
    let reported = '';
    this.#timer = setInterval(() => {
      try {
        if (this.#refresh()) use(this.#material);
        reported = '';
      } catch (error) {
        const { message } = error as Error;
        if (message !== reported) onProblem(`${message}; the previous files stay in effect`);
        reported = message;
      }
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
    if (ca !== undefined) parse(caFile!, ca);
    if (cert !== undefined) {
      const leaf = parse(certFile!, cert);
      this.#step(keyFile!, `must hold the unencrypted PEM key of ${certFile}`, () => {
        if (!leaf.checkPrivateKey(createPrivateKey(key!))) throw new Error('they do not match');
      });
      this.#step(certFile!, 'cannot be used', () => createSecureContext(material));
    }
    this.#material = material;
    return true;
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

function readText(file: string): string {
  return readFileSync(file, 'utf8').replace(/^\uFEFF/, '');
}
