/** Calls that can be ended together. It costs a call less than an abort signal does. */
import { InFlightMap } from '@ds/internal';

type Resolve<T> = (outcome: T | Promise<T>) => void;

export class InterruptibleCalls<T> {
  readonly #pending = new InFlightMap<Resolve<T>, Resolve<T>>();

  /** Settles like `call`, unless it is interrupted first. The call itself is not cancelled. */
  run(call: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#pending.set(resolve, resolve);
      call.then(
        (value) => {
          this.#pending.delete(resolve);
          resolve(value);
        },
        (error: unknown) => {
          this.#pending.delete(resolve);
          reject(error);
        },
      );
    });
  }

  /** Ends each pending call with the result of `outcome`, which may be a rejected promise. */
  interrupt(outcome: () => T | Promise<T>): void {
    if (this.#pending.size === 0) return;
    for (const resolve of this.#pending.values()) resolve(outcome());
    this.#pending.clear();
  }
}
