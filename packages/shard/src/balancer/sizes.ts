/**
 * Records how the store's bytes are distributed over its keys, in a bounded amount of memory. The
 * histogram names keys and not shards, so it stays valid when data moves.
 */
import type { Sample } from './policy.ts';

const MAX_SAMPLES = 4_096;

export class SizeHistogram {
  samples: { readonly key: Uint8Array; weight: number }[] = [];
  #stepBytes = 1;

  /** Keys must ascend. */
  add({ key, weight }: Sample): void {
    const last = this.samples.at(-1);
    if (last && last.weight < this.#stepBytes) last.weight += weight;
    else this.samples.push({ key: key.slice(), weight });
    while (this.samples.length > MAX_SAMPLES) {
      this.#stepBytes *= 2;
      for (const sample of this.samples.splice(0)) this.add(sample);
    }
  }
}
