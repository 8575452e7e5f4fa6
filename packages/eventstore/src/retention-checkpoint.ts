/**
 * Maintains a projection's checkpoint in the journal, so that retention keeps its unread events.
 *
 * The read model has its own checkpoint, written atomically with its entries. This one may lag
 * behind it but never leads: it moves after the read model is synced, at most once a second.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Journal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';

export interface RetentionCheckpointOptions {
  readonly journal: Pick<Journal, 'checkpoint' | 'moveCheckpoint'>;
  readonly store: Pick<KeyValueStore, 'sync'>;
  readonly clock: Clock;
  readonly onProblem: (problem: unknown) => void;
}

const DELAY_MS = 1_000;

/** The projection's consumer name in the journal. */
export function consumerNameOf(projection: string): string {
  return `projection/${projection}`;
}

export class RetentionCheckpoint {
  readonly #options: RetentionCheckpointOptions;
  readonly #consumer: string;
  readonly #category: string | undefined;
  #position = 0;
  #timer: Timer | undefined;
  #moving: Promise<void> = Promise.resolve();

  constructor(
    projection: string,
    category: string | undefined,
    options: RetentionCheckpointOptions,
  ) {
    this.#options = options;
    this.#consumer = consumerNameOf(projection);
    this.#category = category;
  }

  /** Records that the read model includes all events up to `position`. */
  move(position: number): void {
    this.#position = position;
    this.#timer ??= this.#options.clock.setTimer(DELAY_MS, () => this.#moveNow());
  }

  /** Writes a pending checkpoint now. Never rejects. */
  async flush(): Promise<void> {
    if (this.#timer !== undefined) this.#moveNow();
    await this.#moving;
  }

  #moveNow(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#moving = this.#moving.then(() => this.#write()).catch(this.#options.onProblem);
  }

  async #write(): Promise<void> {
    const { journal, store } = this.#options;
    const to = this.#position;
    await store.sync();
    const from = await journal.checkpoint(this.#consumer);
    if (to <= from) return;
    await journal.moveCheckpoint(this.#consumer, { from, to, category: this.#category });
  }
}
