/**
 * Reloads a settings file when its contents change. It is polled, because file system events miss
 * the symbolic links that Kubernetes swaps.
 */
import { readFileSync, statSync } from 'node:fs';

const POLL_INTERVAL_MS = 500;

export class SettingsFile {
  readonly #file: string;
  #seen: string;
  #timer: NodeJS.Timeout | undefined;

  /** Create it before the first read of the file, so that no change is missed. */
  constructor(file: string) {
    this.#file = file;
    this.#seen = this.#contents();
  }

  /** Returns a function that reloads even an unchanged file. */
  follow(reload: () => Promise<void>, log: (line: string) => void): () => void {
    const attempt = (): void =>
      void reload().then(
        () => log(`reloaded ${this.#file}`),
        (error: Error) => log(`${error.message}; the previous settings stay in effect`),
      );
    let previous = this.#seen;
    this.#timer = setInterval(() => {
      const contents = this.#contents();
      // A file that is still being written differs between two polls.
      if (contents === previous && contents !== this.#seen) {
        this.#seen = contents;
        attempt();
      }
      previous = contents;
    }, POLL_INTERVAL_MS);
    return attempt;
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #contents(): string {
    try {
      // A pipe, such as `--settings <(command)`, can be read only once.
      return statSync(this.#file).isFile() ? readFileSync(this.#file, 'latin1') : '';
    } catch (error) {
      // The reload fails in the same way, and reports it.
      return (error as Error).message;
    }
  }
}
