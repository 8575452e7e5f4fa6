/**
 * Moves a task's state between its changelog, the store and memory.
 *
 * State stays in memory while its estimated size is within the task's share. Beyond that, the
 * cache is brought up to the last commit and memory is emptied; entries return as they are used.
 */
import { exceedsJsonLength, jsonText, show } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { StreamsError } from '../errors.ts';
import { type JobContext, yielder } from './context.ts';
import { type Change, CURSORS, type Cursor, type Progress } from './format.ts';
import { decodePiece, OUTBOX, type StoredPiece } from './outbox.ts';
import type { Processor } from './processor.ts';
import { entriesOf, type StateCache } from './state-cache.ts';

/**
 * Estimates of heap use in bytes: for one entry of a state map or one timer, and for each character
 * of a value's JSON text.
 */
const ENTRY_BYTES = 100;
const BYTES_PER_CHARACTER = 3;

export class TaskState {
  /** Whether operators read the store, which another owner's commits can change under them. */
  hasEvicted = false;
  readonly #job: JobContext;
  readonly #cache: StateCache;
  readonly #processor: Processor;
  /** The entries that were seen since the last eviction, and the length of their JSON. */
  #sampled = 0;
  #sampledLength = 0;

  constructor(job: JobContext, cache: StateCache, processor: Processor) {
    this.#job = job;
    this.#cache = cache;
    this.#processor = processor;
  }

  /** Loads the cache, which the caller must hold. Returns the undelivered pieces of output. */
  async restore(signal: AbortSignal): Promise<StreamWrite[][]> {
    const { task, inlets } = this.#processor;
    const outbox: StreamWrite[][] = [];
    const pause = yielder(this.#job.clock, signal);
    await this.#cache.clearDerived();
    for (const page of this.#cache.pages()) {
      for (const text of page) {
        this.#sample(text);
        for (const [map, key, value] of entriesOf(text)) {
          if (map === OUTBOX) outbox[Number(key) - 1] = decodePiece(value as StoredPiece);
          else if (map === CURSORS) Object.assign(inlets[Number(key)]!.cursor, value as Cursor);
          else task.restore(map, key, value);
        }
      }
      if (this.isOverBudget) await this.evict(signal);
      await pause();
    }
    this.#processor.restored();
    return outbox;
  }

  /** Returns the encoded changes since the last call, and the cursors for the commit record. */
  drain(isKeyed: boolean): { changes: string[] } & Pick<Progress, 'cursors' | 'consumed'> {
    const { task, inlets } = this.#processor;
    const changes = task.drain().map((change) => {
      const text = encodeChange(change, this.#cache.maxValueBytes);
      if (change[2] !== undefined) this.#sample(text);
      return text;
    });
    if (!isKeyed || this.#job.manifest.format === 1) {
      return { changes, cursors: inlets.map(({ cursor }) => ({ ...cursor })) };
    }
    let consumed = 0;
    for (const [index, inlet] of inlets.entries()) {
      if (inlet.hasMoved) changes.push(JSON.stringify([CURSORS, `${index}`, inlet.cursor]));
      inlet.hasMoved = false;
      consumed += inlet.cursor.offset;
    }
    return { changes, cursors: [], consumed };
  }

  get isOverBudget(): boolean {
    if (this.#job.memoryBytes === Infinity) return false;
    const { entries, derived } = this.#processor.task.resident();
    const length = this.#sampledLength / Math.max(1, this.#sampled);
    const bytes =
      (entries + derived) * ENTRY_BYTES + (entries * BYTES_PER_CHARACTER + derived) * length;
    return bytes > this.#job.memoryBytes;
  }

  /** Empties the memory. The caller must hold the cache, at the task's last commit. */
  async evict(signal: AbortSignal): Promise<void> {
    this.hasEvicted = true;
    // The mean survives as one sample.
    this.#sampledLength /= Math.max(1, this.#sampled);
    this.#sampled = 1;
    await this.#cache.writeDerived(this.#processor.task.evict(this.#cache), signal);
  }

  #sample(text: string): void {
    this.#sampled += 1;
    this.#sampledLength += text.length;
  }
}

function encodeChange([map, key, value]: Change, maxBytes: number): string {
  if (value === undefined) return JSON.stringify([map, key]);
  if (exceedsJsonLength(value, maxBytes)) {
    const message = `the state of key ${show(key)} must fit the store's maxValueBytes (${maxBytes}); keep less state per key, or raise the limit`;
    throw new StreamsError('STREAMS_TOO_LARGE', message);
  }
  try {
    return `[${JSON.stringify(map)},${JSON.stringify(key)},${jsonText('the state', value)}]`;
  } catch (cause) {
    const message = `the state of key ${JSON.stringify(key)} cannot be stored (${cause}); return only JSON data from aggregators`;
    throw new StreamsError('STREAMS_FUNCTION_FAILED', message, { cause });
  }
}
