/** The claims of a file system in memory. They are no files, and take none of its space. */
import { segments } from './directory-tree.ts';
import type { Claim, VisibleClaim } from './file-system.ts';

interface HeldClaim {
  readonly prefix: string;
  readonly owner: string;
  bytes: Uint8Array;
}

/** @private */
export class MemoryClaims {
  readonly #held = new Set<HeldClaim>();

  add(prefix: string, owner: string): Claim {
    const held: HeldClaim = { prefix: normalized(prefix), owner, bytes: new Uint8Array(0) };
    this.#held.add(held);
    return {
      write: (bytes) => {
        const written = new Uint8Array(Math.max(bytes.length, held.bytes.length));
        written.set(held.bytes);
        written.set(bytes);
        held.bytes = written;
      },
      release: () => {
        this.#held.delete(held);
      },
    };
  }

  read(prefix: string): VisibleClaim[] {
    const wanted = normalized(prefix);
    return [...this.#held]
      .filter((held) => held.prefix === wanted)
      .map(({ owner, bytes }) => ({ owner, bytes }));
  }
}

function normalized(path: string): string {
  return segments(path).join('/');
}
