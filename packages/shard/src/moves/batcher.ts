/** Groups writes into batches within a store's limits, and sends them in order. */
import type { CheckedWrite, Guarantees } from '@ds/kv';

export type Change = Exclude<CheckedWrite, { type: 'check' }>;
export type Batch = readonly Change[];

export class Batcher {
  readonly #maxBytes: number;
  readonly #maxWrites: number;
  readonly #send: (batch: Batch) => Promise<void>;
  #batch: Change[] = [];
  #bytes = 0;

  constructor(limits: Guarantees, maxWrites: number, send: (batch: Batch) => Promise<void>) {
    this.#maxBytes = limits.maxBatchBytes;
    this.#maxWrites = Math.min(limits.maxBatchWrites, maxWrites);
    this.#send = send;
  }

  /** No key may be added twice. */
  async add(changes: readonly Change[]): Promise<void> {
    for (const change of changes) {
      const bytes = change.key.length + (change.type === 'put' ? change.value.length : 0);
      if (this.#batch.length === this.#maxWrites || this.#bytes + bytes > this.#maxBytes) {
        await this.flush();
      }
      this.#batch.push(change);
      this.#bytes += bytes;
    }
  }

  async flush(): Promise<void> {
    const batch = this.#batch;
    this.#batch = [];
    this.#bytes = 0;
    if (batch.length > 0) await this.#send(batch);
  }
}
