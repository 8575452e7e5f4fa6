/**
 * Reads the journal from a member's state machine. Applied entries are never rolled back, so
 * readers see them immediately. The only state here is the set of waiting readers.
 */
import { type Clock, systemClock } from '@ds/clock';
import type { Reader } from '@ds/storage';
import { Yielder } from '@ds/storage/internal';
import { AppendNotifier } from '../embedded/append-notifier.ts';
import { readEnd } from '../embedded/appender.ts';
import { batchesFrom } from '../embedded/batch.ts';
import { readCheckpoint } from '../embedded/checkpoints.ts';
import { pendingDeletions } from '../embedded/delete-stream.ts';
import { PageReader, type ReadCursor, type Source } from '../embedded/page-reader.ts';
import { lastPosition, readList, STREAM } from '../embedded/stream-index.ts';
import { closed } from '../errors.ts';
import type { ReadOptions } from '../journal.ts';
import { categoryOf } from '../validate.ts';

/** A state machine whose `apply` is `applyJournal`, such as `openKvStateMachine` of `@ds/raft`. */
export interface JournalMachine extends Reader {
  /** True while a snapshot is being restored, during which it cannot be read. */
  readonly isRestoring: boolean;
  /** Calls `listener` whenever the state may have changed. */
  onApplied(listener: () => void): () => void;
}

export interface MachineReadsOptions {
  readonly machine: JournalMachine;
  readonly clock?: Clock | undefined;
  readonly maxPageBytes?: number | undefined;
}

/**
 * If more records than this are applied at once, all waiting readers are woken. With fewer, only
 * the readers that the records concern are woken.
 */
const MAX_ANNOUNCED = 1_000;

/** The date of the journal's newest record, or 0. */
export function journalTimeOf(machine: Reader): number {
  return readEnd(machine).recordedAt;
}

export class MachineReads {
  readonly #machine: JournalMachine;
  readonly #yielder: Yielder;
  readonly #notifier = new AppendNotifier();
  readonly #source: Source;
  readonly #unsubscribe: () => void;
  /** The position up to which waiting readers have been notified. */
  #announced = 0;
  #closed = false;

  constructor({ machine, clock = systemClock, maxPageBytes }: MachineReadsOptions) {
    this.#machine = machine;
    // With a manual clock, a reader that yields to a timer would never resume.
    this.#yielder = new Yielder(clock === systemClock ? clock : undefined);
    this.#source = {
      store: machine,
      notifier: this.#notifier,
      maxPageBytes,
      // No pacing here: `ready` yields between pages.
      yielder: new Yielder(undefined),
      end: () => readEnd(machine),
      get deleted() {
        return deletedIn(machine);
      },
      isClosed: () => this.#closed,
    };
    this.#unsubscribe = machine.onApplied(() => this.#announce());
  }

  /** Yields to the event loop if due, and waits until the state machine is readable. */
  async ready(): Promise<void> {
    await this.#yielder.due(64);
    while (this.#machine.isRestoring) await restored(this.#machine);
  }

  /** @param place the cursor of a previous reader */
  pages(options: ReadOptions, place?: ReadCursor): PageReader {
    return new PageReader(this.#source, options, place);
  }

  head(stream: string): number {
    return readList(this.#machine, STREAM, stream)?.length ?? 0;
  }

  checkpoint(consumer: string): number {
    return readCheckpoint(this.#machine, consumer);
  }

  /** Waiting readers get `JOURNAL_CLOSED`. */
  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    this.#yielder.end();
    this.#notifier.end(closed());
  }

  /** Wakes the readers of streams and categories that have new records. */
  #announce(): void {
    if (this.#notifier.isEmpty) return;
    const { position } = readEnd(this.#machine);
    const announced = this.#announced;
    this.#announced = position;
    if (position - announced > MAX_ANNOUNCED) {
      this.#notifier.wakeAll();
      return;
    }
    const streams = new Set<string>();
    for (const { batch, from, to } of batchesFrom(this.#machine, announced + 1, position)) {
      for (const { stream } of batch.read(from, to)) streams.add(stream);
    }
    const categories = new Set([...streams].map(categoryOf).filter((name) => name !== undefined));
    this.#notifier.announce({
      streams: [...streams],
      categories: [...categories],
      deletions: [],
    });
  }
}

/** Streams that are being purged, with the position after their last record. */
function deletedIn(machine: Reader): ReadonlyMap<string, number> {
  const deleted = new Map<string, number>();
  for (const { stream, list } of pendingDeletions(machine)) {
    deleted.set(stream, Math.max(lastPosition(list) + 1, deleted.get(stream) ?? 0));
  }
  return deleted;
}

function restored(machine: JournalMachine): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = machine.onApplied(() => {
      unsubscribe();
      resolve();
    });
  });
}
