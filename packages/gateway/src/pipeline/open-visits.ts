/** The unfinished requests of each API key, so that removing a key also ends what it has opened. */
import type { Settings } from '../settings/settings.ts';
import type { Visit } from './visit.ts';

export class OpenVisits {
  readonly #byKeyHash = new Map<string, Set<Visit>>();

  /** The set stays the same for as long as the settings have the key. */
  of(keyHash: string): Set<Visit> {
    return this.#byKeyHash.getOrInsertComputed(keyHash.toLowerCase(), () => new Set());
  }

  /** Breaks off the requests, responses and WebSockets of every key that `callers` lacks. */
  retain(callers: Settings['callers'] = {}): void {
    const kept = new Set(Object.values(callers).map(({ keyHash }) => keyHash.toLowerCase()));
    for (const [keyHash, visits] of this.#byKeyHash) {
      if (kept.has(keyHash)) continue;
      this.#byKeyHash.delete(keyHash);
      for (const visit of visits) visit.breakOff();
    }
  }
}
