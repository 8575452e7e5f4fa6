/**
 * Maintains a projection's checkpoint in the journal, so that retention keeps its unread events.
 *
 * The read model has its own checkpoint, written atomically with its entries. This one may lag
 * behind it but never leads: it moves after the read model is synced, at most once a second.
 *
 * Processes that share a journal each have their own read model, and so their own checkpoint.
 */
import type { Clock } from '@ds/clock';
import { SharedTimer, type Validator, word } from '@ds/internal';
import type { Journal, JournalError } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { decodeJson, encodeJson, nameKey, SPACE } from './keys.ts';

export interface RetentionCheckpointOptions {
  readonly journal: Pick<Journal, 'checkpoint' | 'moveCheckpoint'>;
  readonly store: Pick<KeyValueStore, 'sync'>;
  readonly clock: Clock;
  /** Undefined if the journal is in the same store. */
  readonly consumerId?: string | undefined;
  /** @default true */
  readonly holdsRetention?: boolean | undefined;
  readonly onProblem: (problem: unknown) => void;
}

const DELAY_MS = 1_000;

/** Short enough for the consumer name of the longest projection name. */
export const consumerIdKind: Validator<string> = word(16);

/** The projection's consumer name in the journal. */
export function consumerNameOf(projection: string, consumerId?: string): string {
  return `projection/${projection}${consumerId === undefined ? '' : `/${consumerId}`}`;
}

/** Returns the store's consumer id, and generates it on first use. */
export async function consumerIdOf(store: KeyValueStore, clock: Clock): Promise<string> {
  const key = nameKey(SPACE.consumerId, '');
  const stored = store.get(key);
  if (stored !== undefined) return decodeJson(stored) as string;
  // Build the id from the wall-clock time in ms and the monotonic time in ns. A random id would
  // differ between two runs of the same simulation.
  const parts = [clock.now() % 36 ** 9, (clock.monotonic() * 1e6) % 36 ** 7];
  const id = parts.map((part) => Math.floor(Math.abs(part)).toString(36)).join('');
  // Synced before the first checkpoint that uses it.
  await store.write([{ type: 'put', key, value: encodeJson(id) }]);
  return id;
}

/** Unregisters a consumer, so that it stops holding back retention. */
export async function removeCheckpoint(
  journal: RetentionCheckpointOptions['journal'],
  consumer: string,
): Promise<void> {
  for (let from = await journal.checkpoint(consumer); from > 0;) {
    await journal.moveCheckpoint(consumer, { from, to: 0 }).catch((error: JournalError) => {
      if (error.code !== 'JOURNAL_CONFLICT') throw error;
    });
    from = await journal.checkpoint(consumer);
  }
}

export class RetentionCheckpoint {
  readonly #options: RetentionCheckpointOptions;
  readonly #consumer: string;
  readonly #category: string | undefined;
  /** A checkpoint without a process's id, which an old journal may hold, until it is removed. */
  #legacyConsumer: string | undefined;
  #position = 0;
  #timer: SharedTimer | undefined;
  #moving: Promise<void> = Promise.resolve();

  constructor(
    projection: string,
    category: string | undefined,
    options: RetentionCheckpointOptions,
  ) {
    this.#options = options;
    this.#consumer = consumerNameOf(projection, options.consumerId);
    if (options.consumerId !== undefined) this.#legacyConsumer = consumerNameOf(projection);
    this.#category = category;
  }

  /** Records that the read model includes all events up to `position`. */
  move(position: number): void {
    if (this.#options.holdsRetention === false) return;
    this.#position = position;
    this.#timer =
      this.#timer?.check() ?? new SharedTimer(this.#options.clock, DELAY_MS, () => this.#moveNow());
  }

  /** Writes a pending checkpoint now. Never rejects. */
  async flush(): Promise<void> {
    if (this.#timer !== undefined) this.#moveNow();
    await this.#moving;
  }

  /** Drops a pending checkpoint, which only makes retention keep more. */
  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #moveNow(): void {
    this.cancel();
    this.#moving = this.#moving.then(() => this.#write()).catch(this.#options.onProblem);
  }

  async #write(): Promise<void> {
    const { journal, store } = this.#options;
    const to = this.#position;
    await store.sync();
    const from = await journal.checkpoint(this.#consumer);
    if (to > from)
      await journal.moveCheckpoint(this.#consumer, { from, to, category: this.#category });
    if (to === 0 || this.#legacyConsumer === undefined) return;
    await removeCheckpoint(journal, this.#legacyConsumer);
    this.#legacyConsumer = undefined;
  }
}
