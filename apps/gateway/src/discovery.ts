/**
 * Service discovery and health checks: a service's backends are those listed in a file that also
 * pass a readiness check.
 *
 * The file may change at any time. Twice per second it is reloaded and each backend's `/ready` is
 * polled. A backend that fails the check gets no requests until it passes again. If all backends of
 * a service fail, all are used, because the checks themselves may be broken.
 */
import { arrayOf, recordOf, validator } from '@ds/internal';
import type { BackendClient } from './backend.ts';
import { readJsonFile } from './json-file.ts';

const POLL_INTERVAL_MS = 500;
const CHECK_TIMEOUT_MS = 1_000;
const CHECK = { method: 'GET', path: '/ready', headers: {}, body: Buffer.alloc(0) };

/** Backend addresses by service, such as `http://10.0.0.1:7001`. */
export type Backends = Readonly<Record<string, readonly string[]>>;

const BACKENDS = recordOf(
  arrayOf(
    validator<string>(
      'an address such as "http://10.0.0.1:7001", with http or https and no path',
      (value) =>
        /^\s*https?:\/\/[^/?#\s]+\/?\s*$/i.test(String(value)) && URL.canParse(String(value)),
    ),
  ),
);

export interface DiscoveryOptions {
  readonly file: string;
  readonly client: BackendClient;
  /** Called with the ready backends, initially and on every change. */
  readonly onChange: (ready: Backends) => void;
  readonly onProblem: (problem: string) => void;
}

export class Discovery {
  readonly #options: DiscoveryOptions;
  #named: Backends = {};
  /** Backends whose current TLS failure has been reported. */
  readonly #untrusted = new Set<string>();
  #ready = '';
  #problem = '';
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  private constructor(options: DiscoveryOptions) {
    this.#options = options;
  }

  /** Resolves after the first round of health checks. */
  static async open(options: DiscoveryOptions): Promise<Discovery> {
    const discovery = new Discovery(options);
    await discovery.#poll();
    return discovery;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  async #poll(): Promise<void> {
    this.#read();
    const services = Object.entries(this.#named).map(async ([service, named]) => {
      // Deduplicate backends that are listed twice.
      const backends = [...new Set(named.map((each) => new URL(each.trim()).href.slice(0, -1)))];
      const checks = await Promise.all(backends.map((each) => this.#isReady(each)));
      const ready = backends.filter((_, index) => checks[index]);
      return [service, ready.length > 0 ? ready : backends] as const;
    });
    const ready = Object.fromEntries(await Promise.all(services));
    if (this.#isClosed) return;
    if (JSON.stringify(ready) !== this.#ready) {
      this.#ready = JSON.stringify(ready);
      this.#options.onChange(ready);
    }
    this.#timer = setTimeout(() => void this.#poll(), POLL_INTERVAL_MS);
  }

  /** An invalid or partially written file leaves the previous list in effect. */
  #read(): void {
    const { file, onProblem } = this.#options;
    let problem = '';
    try {
      const named = readJsonFile(file);
      if (BACKENDS.accepts(named)) this.#named = named as Backends;
      else problem = `${file} must be ${BACKENDS.words}`;
    } catch (error) {
      problem = `${file}: ${(error as Error).message}`;
    }
    if (problem !== '' && problem !== this.#problem) onProblem(problem);
    this.#problem = problem;
  }

  async #isReady(backend: string): Promise<boolean> {
    const { client, onProblem } = this.#options;
    try {
      const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
      const answer = await client.ask(backend, CHECK, signal, CHECK_TIMEOUT_MS);
      this.#untrusted.delete(backend);
      return answer.resume().statusCode! < 500;
    } catch (error) {
      // Unlike an outage, a TLS failure lasts until an operator acts.
      const { code = '', message } = error as NodeJS.ErrnoException;
      if (/CERT|SIGNATURE|SSL|TLS|EPROTO/.test(code) && !this.#untrusted.has(backend)) {
        this.#untrusted.add(backend);
        onProblem(`${backend}: TLS failed: ${message.trim()}; check its certificate and --ca-file`);
      }
      return false;
    }
  }
}
