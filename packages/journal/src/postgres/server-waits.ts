/** The waits of one journal for a connection or an answer, which its `close` may have to end. */
export class ServerWaits {
  readonly #givenUp: AbortSignal;
  /** Each ends one wait as its timeout would. */
  readonly #waits = new Set<(reason: unknown) => void>();
  #onIdle: (() => void) | undefined;

  constructor(givenUp: AbortSignal) {
    this.#givenUp = givenUp;
    givenUp.addEventListener('abort', () => {
      for (const end of this.#waits) end(givenUp.reason);
    });
  }

  add(end: (reason: unknown) => void): void {
    if (this.#givenUp.aborted) end(this.#givenUp.reason);
    else this.#waits.add(end);
  }

  delete(end: (reason: unknown) => void): void {
    this.#waits.delete(end);
    if (this.#waits.size === 0) this.#onIdle?.();
  }

  async idle(): Promise<void> {
    if (this.#waits.size > 0) await new Promise<void>((resolve) => (this.#onIdle = resolve));
  }
}
