/** Active health checks of one service: a GET, or a connection for a TCP backend. */
import type { Backend, BackendClient } from '../backends/backend.ts';
import { dial } from '../backends/dial.ts';
import { discard, NO_BODY } from '../http/exchange.ts';

const CHECK_TIMEOUT_MS = 1_000;

interface HealthCheckOptions {
  readonly name: string;
  /** With `false`, every backend passes. */
  readonly path: string | false;
  readonly client: BackendClient;
  readonly signal: AbortSignal;
  readonly onProblem: (problem: string) => void;
}

export class HealthChecks {
  readonly #options: HealthCheckOptions;
  /** Backends whose current TLS failure has been reported. */
  readonly #untrusted = new Set<string>();
  /** The addresses that failed their last check. */
  #unhealthy: ReadonlySet<string> = new Set();

  constructor(options: HealthCheckOptions) {
    this.#options = options;
  }

  /** Checks all backends concurrently, and reports those whose health has changed. */
  async passing<Listed extends Backend>(listed: readonly Listed[]): Promise<Listed[]> {
    const failures = await Promise.all(listed.map((each) => this.#failureOf(each)));
    if (!this.#options.signal.aborted) this.#reportChanges(listed, failures);
    return listed.filter((_, index) => failures[index] === undefined);
  }

  #reportChanges(listed: readonly Backend[], failures: readonly (string | undefined)[]): void {
    const unhealthy = new Set<string>();
    for (const [index, { address }] of listed.entries()) {
      const failure = failures[index];
      if (failure !== undefined) unhealthy.add(address);
      if (unhealthy.has(address) === this.#unhealthy.has(address)) continue;
      const change =
        failure === undefined ? 'passes its health check' : `fails its health check: ${failure}`;
      this.#options.onProblem(`service '${this.#options.name}': ${address} ${change}`);
    }
    this.#unhealthy = unhealthy;
  }

  /** Checks a backend, and resolves with the cause if it fails. */
  async #failureOf(backend: Backend): Promise<string | undefined> {
    const { address } = backend;
    const { path, client, signal, onProblem } = this.#options;
    if (path === false) return undefined;
    if (address.startsWith('tcp:')) {
      return (await dial(address, CHECK_TIMEOUT_MS))?.destroy() ? undefined : 'cannot connect';
    }
    try {
      const request = { method: 'GET', path, headers: {}, body: NO_BODY };
      const options = { priority: 'normal', signal } as const;
      const answer = await client.ask(backend, request, options, CHECK_TIMEOUT_MS);
      discard(answer);
      this.#untrusted.delete(address);
      return answer.status < 500 ? undefined : `status ${answer.status}`;
    } catch (error) {
      // Unlike an outage, a TLS failure lasts until an operator acts.
      const { code = '', message } = error as NodeJS.ErrnoException;
      if (/CERT|SIGNATURE|SSL|TLS|EPROTO/.test(code) && !this.#untrusted.has(address)) {
        this.#untrusted.add(address);
        const remedy = 'check its certificate, and --ca-file or the TLS settings';
        onProblem(`${address}: TLS failed: ${message.trim()}; ${remedy}`);
      }
      return message.trim() || code;
    }
  }
}
