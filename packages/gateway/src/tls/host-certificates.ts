/** The certificates of further hosts, of which a caller's server name (SNI) selects one. */
import { X509Certificate } from 'node:crypto';
import { createSecureContext, type SecureContext } from 'node:tls';
import { TlsFiles, type TlsPaths } from './tls-files.ts';

export class HostCertificates {
  readonly #files: readonly TlsFiles[];
  readonly #current: { readonly leaf: X509Certificate; readonly context: SecureContext }[] = [];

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

  /** Undefined if the default certificate applies. */
  contextFor(name: string): SecureContext | undefined {
    // The client chooses the name, and `checkHost` throws for some.
    if (!/^[\w.-]+$/.test(name)) return undefined;
    return this.#current.find(({ leaf }) => leaf.checkHost(name))?.context;
  }

  close(): void {
    for (const files of this.#files) files.close();
  }
}
