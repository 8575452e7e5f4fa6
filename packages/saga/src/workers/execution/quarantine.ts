/**
 * Isolates a saga that crashes its worker from those that merely ran at the same time.
 *
 * Sagas whose steps were interrupted repeatedly run in ever smaller groups, and
 * finally one at a time; see `CrashSuspicion.quarantineLimit`. Other sagas are not restricted.
 */
export class Quarantine<Run> {
  /** The quarantined sagas, each with the size of the largest group that it may run in. */
  readonly #running = new Map<Run, number>();
  readonly #waiting = new Map<Run, number>();
  readonly #wake: (run: Run) => void;
  #isWaking = false;

  /** @param wake called when a waiting saga can enter */
  constructor(wake: (run: Run) => void) {
    this.#wake = wake;
  }

  has(run: Run): boolean {
    return this.#waiting.has(run);
  }

  /** Whether the saga may run now. If not, it waits for `wake`. */
  enter(run: Run, limit: number): boolean {
    const mayRun = this.#running.has(run) || this.#fits(limit);
    if (mayRun) this.#waiting.delete(run);
    (mayRun ? this.#running : this.#waiting).set(run, limit);
    return mayRun;
  }

  leave(run: Run): void {
    this.#waiting.delete(run);
    if (!this.#running.delete(run) || this.#isWaking) return;
    this.#isWaking = true;
    for (const [next, limit] of [...this.#waiting]) if (this.#fits(limit)) this.#wake(next);
    this.#isWaking = false;
  }

  #fits(limit: number): boolean {
    return this.#running.size < Math.min(limit, ...this.#running.values());
  }
}
