/**
 * Crash model: decides which unsynced changes survive a power loss, and keeps the stale contents of
 * freed disk space.
 */
import { drawChance, drawInteger, type Random } from '../kernel/random.ts';

/** Which unsynced changes survive a power loss: a random subset, or none. */
export type Survival = 'random' | 'none';

/**
 * The effect of a crash on the disk: a power loss ({@link Survival}); `'process'`, where only the
 * process dies and all its writes survive; or `'lost'`, where an empty disk replaces the old one.
 */
export type Loss = Survival | 'process' | 'lost';

/** Chooses the surviving changes: none, all, a prefix, or an arbitrary subset. */
export function drawSurvivors<C>(
  changes: readonly C[],
  survival: Survival,
  random: Random,
): readonly C[] {
  if (survival === 'none' || changes.length === 0) return [];
  switch (drawInteger(random, 0, 3)) {
    case 0:
      return [];
    case 1:
      return changes;
    case 2:
      return changes.slice(0, drawInteger(random, 0, changes.length));
    default:
      return changes.filter(() => random() < 0.5);
  }
}

/** The number of freed bytes that {@link FreedSpace} retains. */
export const MAX_FREED_BYTES: number = 64 * 1024;

/**
 * The last 64 KiB freed by removing or truncating files. These stale bytes can reappear in a file
 * whose new size survived a power loss while its new data did not.
 */
export class FreedSpace {
  readonly #random: Random;
  readonly #probability: () => number;
  #bytes = new Uint8Array(0);

  /** `probability` is the chance that such a region shows stale bytes instead of zeros. */
  constructor(random: Random, probability: () => number) {
    this.#random = random;
    this.#probability = probability;
  }

  /** Whether stale bytes can appear at all. */
  get matters(): boolean {
    return this.#probability() > 0;
  }

  add(freed: Uint8Array): void {
    const older = this.#bytes.subarray(0, Math.max(0, MAX_FREED_BYTES - freed.length));
    const bytes = new Uint8Array(freed.length + older.length);
    bytes.set(freed);
    bytes.set(older, freed.length);
    this.#bytes = bytes;
  }

  /** Returns up to `length` stale bytes with the configured probability, and otherwise none. */
  draw(length: number): Uint8Array {
    if (this.#bytes.length === 0 || !drawChance(this.#random, this.#probability())) {
      return new Uint8Array(0);
    }
    // Reuse the most recently freed space first, from its start.
    return this.#bytes.slice(0, length);
  }
}
