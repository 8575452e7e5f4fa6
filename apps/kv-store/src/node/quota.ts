/**
 * Storage quota, which keeps the disk from filling. Above it the leader rejects puts; reads and
 * deletes still work, and a delete frees quota immediately.
 *
 * The quota counts the logical size of keys and values, because engines reclaim disk space lazily.
 * Set it to at most a third of the disk.
 *
 * Cost: one full scan at startup and after each installed snapshot, and one read of the previous
 * value per write.
 */
import { type Clock, sleep } from '@ds/clock';
import type { CoordinationMachine } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import { KvError } from '../errors.ts';

const ENTRIES_PER_TICK = 1_000;
/** Hysteresis: the alert is re-armed only when usage falls below this fraction of the quota. */
const REARM_RATIO = 0.9;

export class Quota {
  readonly maxBytes: number;
  readonly #clock: Clock;
  readonly #machine: Pick<CoordinationMachine, 'snapshot'>;
  readonly #unwatch: () => void;
  readonly #onProblem: (problem: string) => void;
  #usedBytes = 0;
  #counts = 0;
  #isReported = false;

  /**
   * `machine` must be opened with `countsBytes`. `onProblem` is called when the quota is reached,
   * and again only after usage has fallen.
   */
  constructor(
    maxBytes: number,
    machine: Pick<CoordinationMachine, 'snapshot' | 'watch'>,
    clock: Clock,
    onProblem: (problem: string) => void = () => {},
  ) {
    this.maxBytes = maxBytes;
    this.#clock = clock;
    this.#machine = machine;
    this.#onProblem = onProblem;
    this.#unwatch = machine.watch((event) => {
      if (event.type === 'reset') void this.count();
      else this.#grow(event.grownBytes ?? 0);
    });
  }

  /** Approximate: writes in flight during a recount may be missed. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Recounts the store, yielding periodically. Concurrent writes are added as they are applied. */
  async count(): Promise<void> {
    const count = ++this.#counts;
    const snapshot = this.#machine.snapshot();
    this.#usedBytes = 0;
    try {
      let entries = 0;
      for (const [key, { value }] of snapshot.entries('', { views: true })) {
        this.#usedBytes += key.length + value.length;
        entries += 1;
        if (entries % ENTRIES_PER_TICK === 0) await sleep(this.#clock, 0);
        // A newer count has started, or the node has closed.
        if (count !== this.#counts) return;
      }
      this.#grow(0);
    } finally {
      snapshot.release();
    }
  }

  #grow(bytes: number): void {
    this.#usedBytes += bytes;
    if (this.#usedBytes < this.maxBytes * REARM_RATIO) this.#isReported = false;
    const { problem } = this;
    if (problem === undefined || this.#isReported) return;
    this.#isReported = true;
    this.#onProblem(problem);
  }

  /** The operator alert, while the quota is exceeded. */
  get problem(): string | undefined {
    if (this.#usedBytes < this.maxBytes) return undefined;
    const text = `the store holds ${this.#usedBytes} bytes, and its quota is ${this.maxBytes}`;
    return `${text}: delete some keys, or raise --quota`;
  }

  /** The error for a command that the quota forbids, if any. */
  rejection(command: Uint8Array): KvError | undefined {
    const { problem } = this;
    if (problem === undefined) return undefined;
    const decoded = decodeCommand(command);
    const puts = decoded?.kind === 'batch' && decoded.operations.some(({ type }) => type === 'put');
    if (!puts) return undefined;
    return new KvError('KV_QUOTA', problem);
  }

  close(): void {
    this.#unwatch();
    this.#counts += 1;
  }
}
