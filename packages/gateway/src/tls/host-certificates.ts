/** The certificates of further hosts, of which a caller's server name (SNI) selects one. */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import { TlsFiles, type TlsPaths } from './tls-files.ts';

interface Loaded {
  readonly leaf: X509Certificate;
  readonly context: SecureContext;
}

export class HostCertificates {
  readonly #files: readonly TlsFiles[];
  readonly #current: Loaded[] = [];

  /**
   * @param field the setting to name in errors
   * @throws {GatewayError} `GATEWAY_INVALID_TLS`
   */
  constructor(field: string, all: readonly TlsPaths[]) {
    this.#files = all.map((paths) => new TlsFiles(field, paths));
  }

  /** Starts to use the files, and follows their renewals. */
  watch(onProblem: (problem: string) => void): void {
    for (const [index, files] of this.#files.entries()) {
      files.watch((material) => {
        const leaf = new X509Certificate(material.cert!);
        this.#current[index] = { leaf, context: createSecureContext(material) };
      }, onProblem);
    }
  }

  get size(): number {
    return this.#files.length;
  }

  /** Undefined if the default certificate applies. */
  contextFor(name: string): SecureContext | undefined {
    return this.#find(name)?.context;
  }

  /** Undefined if the default certificate applies. */
  leafFor(name: string): X509Certificate | undefined {
    return this.#find(name)?.leaf;
  }

  #find(name: string): Loaded | undefined {
    // The client chooses the name, and `checkHost` throws for some.
    if (!/^[\w.-]+$/.test(name)) return undefined;
    return this.#current.find(({ leaf }) => leaf.checkHost(name));
  }

  close(): void {
    for (const files of this.#files) files.close();
  }
}
