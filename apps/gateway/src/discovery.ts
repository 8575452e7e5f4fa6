/**
 * Which processes each service has: those that a file names, less those that are not ready.
 *
 * The file may change at any time, such as by whatever starts and stops the services. It is read
 * again twice a second, and each process is asked for `/ready` at the same time: one that does not
 * answer, or answers that it cannot serve, gets no requests until it does. When that holds for all
 * of a service, all are tried: the checks themselves may be what fails.
 */
import { readFileSync } from 'node:fs';
import { arrayOf, recordOf, validator } from '@ds/internal';

const LOOK_EVERY_MS = 500;
const ANSWER_WITHIN_MS = 1_000;

/** By service, the addresses of its processes, such as `http://10.0.0.1:7001`. */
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
  /** Told at first, and of each change, which processes are ready. */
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

  /** Resolves when it is known who is ready. */
  static async open(options: DiscoveryOptions): Promise<Discovery> {
    const discovery = new Discovery(options);
    await discovery.#look();
    return discovery;
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#timer);
  }

  async #look(): Promise<void> {
    this.#read();
    const services = Object.entries(this.#named).map(async ([service, named]) => {
      // Named twice by mistake, a process is still one.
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
    this.#timer = setTimeout(() => void this.#look(), LOOK_EVERY_MS);
  }

  /** A file that makes no sense, or is being written just now, changes nothing. */
  #read(): void {
    const { file, onProblem } = this.#options;
    let problem = '';
    try {
      const named: unknown = JSON.parse(readFileSync(file, 'utf8'));
      if (BACKENDS.accepts(named)) this.#named = named as Backends;
      else problem = `${file} has to be ${BACKENDS.words}`;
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
      signal: AbortSignal.timeout(ANSWER_WITHIN_MS),
    });
    await answer.body?.cancel();
    return answer.status < 500;
  } catch {
    return false;
  }
}
