/**
 * Keeps the state of long sagas that are unloaded, which would otherwise be replayed after every wait.
 *
 * Invariant: a core does not change while it is cached, because a run must take it out to use it.
 */
import type { RunCore } from '../core/run-core.ts';

/**
 * The cache holds sagas with histories of at least `MIN_CACHED_EVENTS`: this many, and more while they
 * occupy at most `MAX_CACHED_BYTES` together.
 */
const MAX_CACHED = 100;
const MAX_CACHED_BYTES = 32 * 2 ** 20;
const MIN_CACHED_EVENTS = 50;

/** A saga's state as of a version of its history. */
export interface Replayed {
  readonly core: RunCore;
  readonly version: number;
}

export class ReplayCache {
  /** By id, oldest first. */
  readonly #entries = new Map<string, Replayed>();
  #bytes = 0;

  add(core: RunCore, version: number): void {
    if (core.ending !== undefined || core.eventCount < MIN_CACHED_EVENTS) return;
    this.take(core.id);
    this.#entries.set(core.id, { core, version });
    this.#bytes += core.bytes;

    while (this.#entries.size > MAX_CACHED && this.#bytes > MAX_CACHED_BYTES) {
      this.take(this.#entries.keys().next().value!);
    }
  }

  take(id: string): Replayed | undefined {
    const entry = this.#entries.get(id);
    this.#entries.delete(id);
    this.#bytes -= entry?.core.bytes ?? 0;
    return entry;
  }
}
