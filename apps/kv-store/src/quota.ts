/**
 * A limit on what the store holds, so that it never fills the disk: beyond it the leader takes only
 * writes that delete. Reads and deletes go on, and whoever deletes makes room at once.
 *
 * What counts is the size of all keys and values, not what the engine takes on disk: an engine
 * gives the room of deleted entries back when it likes. So choose at most a third of the disk.
 *
 * Cost: reading the store once at the start and after each snapshot that is installed, and one look
 * at the former value for each write.
 */
import { type Clock, sleep } from '@ds/clock';
import { type CoordinationMachine, decodeCommand } from '@ds/raft/coordination';
import { KvError } from './errors.ts';

const ENTRIES_PER_TICK = 1_000;
/** Below this part of it the store has room again, so that one at its edge is no news each time. */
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
   * `machine` was opened with `countsBytes`. `onProblem` is told once when the store is full, and
   * again only after there was room.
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

  /** About: writes that are under way while the store is counted may be missed. */
  get usedBytes(): number {
    return this.#usedBytes;
  }

  /** Counts all that the store holds now, in turns; what is written meanwhile is added. */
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
        // Another snapshot has replaced what is being counted, or the node has closed.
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

  /** What to do about it, once the store takes only deletes. */
  get problem(): string | undefined {
    if (this.#usedBytes < this.maxBytes) return undefined;
    const text = `the store holds ${this.#usedBytes} bytes, and its quota is ${this.maxBytes}`;
    return `${text}: delete something first, or raise --quota`;
  }

  /** Why a command is not taken now, if so. */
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
