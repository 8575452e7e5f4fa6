/**
 * One budget of bytes for all throttled writers, after RocksDB's `WriteController`
 * (db/write_controller.cc). There, each delay includes the sleep debt of the writes before it. Here,
 * each write waits until the grants cover its own bytes and those of all earlier writes. Either way
 * the delays add up, so the rate does not depend on the number of writers.
 *
 * RocksDB refills by time, at an estimated rate. This budget is refilled by finished background
 * work, which needs no estimate and no clock.
 */
import { FifoQueue } from '@ds/storage/internal';

interface Waiter {
  /** The value of `#grantedBytes` that pays for this write. */
  readonly dueBytes: number;
  readonly resolve: () => void;
}

/** Writes may overdraw the budget by this much, so that occasional small ones never wait. */
const OVERDRAFT_BYTES = 64 * 1024;

export class WriteBudget {
  readonly #waiters = new FifoQueue<Waiter>();
  #chargedBytes = 0;
  #grantedBytes = 0;

  /** Charges a write. Returns a promise if it must wait. */
  charge(bytes: number): Promise<void> | undefined {
    this.#chargedBytes += bytes;
    const dueBytes = this.#chargedBytes - OVERDRAFT_BYTES;
    if (dueBytes <= this.#grantedBytes) return undefined;
    return new Promise((resolve) => this.#waiters.push({ dueBytes, resolve }));
  }

  /** Resumes the writes that `bytes` pay for, in order. At most `maxUnspentBytes` are saved up. */
  grant(bytes: number, maxUnspentBytes: number): void {
    this.#grantedBytes = Math.min(this.#grantedBytes + bytes, this.#chargedBytes + maxUnspentBytes);
    while (this.#waiters.length > 0 && this.#waiters.at(0)!.dueBytes <= this.#grantedBytes) {
      this.#waiters.shift()!.resolve();
    }
  }

  /** Resumes all writes and cancels their debt. */
  reset(): void {
    this.#chargedBytes = 0;
    this.#grantedBytes = 0;
    while (this.#waiters.length > 0) this.#waiters.shift()!.resolve();
  }
}
