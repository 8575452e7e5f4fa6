/**
 * Service discovery and health checks: a service's backends are those listed in a file that also
 * pass a readiness check.
 *
 * The file may change at any time. Twice per second it is reloaded and each backend's `/ready` is
 * polled. A backend that fails the check gets no requests until it passes again. If all backends of
 * a service fail, all are used, because the checks themselves may be broken.
 */
import { readFileSync } from 'node:fs';
import { arrayOf, recordOf, validator } from '@ds/internal';

const POLL_INTERVAL_MS = 500;
const CHECK_TIMEOUT_MS = 1_000;

/** Backend addresses by service, such as `http://10.0.0.1:7001`. */
export type Backends = Readonly<Record<string, readonly string[]>>;

const BACKENDS = recordOf(
  arrayOf(
    validator<string>(
      'an address such as "http://10.0.0.1:7001"',
      (value) => /^http:\/\/[^/?#\s]+$/.test(String(value)) && URL.canParse(String(value)),
    ),
  ),
);

export interface DiscoveryOptions {
  readonly file: string;
  /** Called with the ready backends, initially and on every change. */
  readonly onChange: (ready: Backends) => void;
  readonly onProblem: (problem: string) => void;
}

export class Discovery {
  readonly #options: DiscoveryOptions;
  #named: Backends = {};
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
      const backends = [...new Set(named)];
      const checks = await Promise.all(backends.map(isReady));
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
      const named: unknown = JSON.parse(readFileSync(file, 'utf8'));
      if (BACKENDS.accepts(named)) this.#named = named as Backends;
      else problem = `${file} must be ${BACKENDS.words}`;
    } catch (error) {
      problem = `${file}: ${(error as Error).message}`;
    }
    if (problem !== '' && problem !== this.#problem) onProblem(problem);
    this.#problem = problem;
  }
}

async function isReady(backend: string): Promise<boolean> {
  try {
    const answer = await fetch(`${backend}/ready`, {
      signal: AbortSignal.timeout(CHECK_TIMEOUT_MS),
    });
    await answer.body?.cancel();
    return answer.status < 500;
  } catch {
    return false;
  }
}
