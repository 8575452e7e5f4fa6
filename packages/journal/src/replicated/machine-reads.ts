/**
 * Reads the journal that lies in the machine of a member. What a machine has applied is never taken
 * back, so readers see it at once. Nothing is kept here but who waits.
 */
import { type Clock, systemClock } from '@ds/clock';
import type { Reader } from '@ds/storage';
import { Pace } from '@ds/storage/engine';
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

/** A replicated machine whose `apply` is `applyJournal`, such as a `StoreMachine` of `@ds/raft`. */
export interface JournalMachine extends Reader {
  /** Whether it cannot be read, since a snapshot takes the place of everything. */
  readonly isRestoring: boolean;
  /** Calls `listener` whenever reads may show something new. */
  onApplied(listener: () => void): () => void;
}

export interface MachineReadsOptions {
  readonly machine: JournalMachine;
  readonly clock?: Clock | undefined;
  readonly maxPageBytes?: number | undefined;
}

/** After more new records than that all readers look for themselves. */
const MAX_ANNOUNCED = 1_000;

export class MachineReads {
  readonly #machine: JournalMachine;
  readonly #pace: Pace;
  readonly #notifier = new AppendNotifier();
  readonly #source: Source;
  readonly #unsubscribe: () => void;
  /** Up to here readers that wait were told of new records. */
  #announced = 0;
  #closed = false;

  constructor({ machine, clock = systemClock, maxPageBytes }: MachineReadsOptions) {
    this.#machine = machine;
    // A clock that is moved by hand would never let a reader go on.
    this.#pace = new Pace(clock === systemClock ? clock : undefined);
    this.#source = {
      store: machine,
      notifier: this.#notifier,
      maxPageBytes,
      // Between two pages `ready` lets others have their turn.
      pace: new Pace(undefined),
      end: () => readEnd(machine),
      get deleted() {
        return deletedIn(machine);
      },
      isClosed: () => this.#closed,
    };
    this.#unsubscribe = machine.onApplied(() => this.#announce());
  }

  /** Resolves when it is this reader's turn, and the machine can be read. */
  async ready(): Promise<void> {
    await this.#pace.due(64);
    while (this.#machine.isRestoring) await restored(this.#machine);
  }

  /** @param place where another reader has ended */
  pages(options: ReadOptions, place?: ReadCursor): PageReader {
    return new PageReader(this.#source, options, place);
  }

  head(stream: string): number {
    return readList(this.#machine, STREAM, stream)?.length ?? 0;
  }

  checkpoint(follower: string): number {
    return readCheckpoint(this.#machine, follower);
  }

  /** Readers that wait get `JOURNAL_CLOSED`. */
  close(): void {
    this.#closed = true;
    this.#unsubscribe();
    this.#notifier.end(closed());
  }

  /** Wakes readers whose records have come. */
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

/** Streams whose records are being cleared away, with the position behind the last of them. */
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
