/**
 * Pauses writers for a starving transaction. Locks alone cannot prevent starvation: a distant
 * process loses every compare-and-set on a hot key, and inserts into a range are not locked out.
 *
 * The starving transaction locks `PRIORITY`. Writers poll that key in the background, so that they
 * neither pay a round trip for it nor depend on its shard. Safety does not rely on any of this.
 */
import { bytesOfKey } from '../keys.ts';
import type { Shared } from './coordinator.ts';
import { PRIORITY } from './format.ts';

export class PriorityGate {
  #nextPollMs = Number.NEGATIVE_INFINITY;
  #isClosed = false;

  /** Waits while a transaction is known to have priority. The caller must have no intents. */
  async pass(shared: Shared, id: string, signal: AbortSignal): Promise<void> {
    const { store, intents, settings, recoveryMs } = shared;
    const key = bytesOfKey(PRIORITY);
    if (this.#isClosed) {
      try {
        await intents.settle(key, await store.get(key, signal), signal);
      } finally {
        this.#isClosed = false;
      }
    } else if (settings.clock.monotonic() >= this.#nextPollMs) {
      this.#nextPollMs = Number.POSITIVE_INFINITY;
      void shared.cleanUp(id, async (limit) => {
        try {
          this.#isClosed = (await store.get(key, limit)) !== undefined;
        } finally {
          this.#nextPollMs = settings.clock.monotonic() + recoveryMs / 20;
        }
      });
    }
  }
}
