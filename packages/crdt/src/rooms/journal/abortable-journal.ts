import type { RoomJournal } from './room-journal.ts';

export interface AbortableJournal extends RoomJournal {
  /** Resolves when the moves of checkpoints that are in flight have settled. */
  checkpointsMoved(): Promise<unknown>;
}

/**
 * A view of `journal` whose calls end when `signal` aborts. Otherwise a closed server's presence
 * signal would look like a user's write to the journal, whose own `close` would wait for it.
 */
export function abortableJournal(journal: RoomJournal, signal: AbortSignal): AbortableJournal {
  const moves = new Set<Promise<void>>();
  const options = { signal };
  const open = (): RoomJournal => {
    signal.throwIfAborted();
    return journal;
  };
  return {
    append: (writes) => open().append(writes, options),
    read: (range) => open().read(range.signal ? range : { ...range, signal }),
    retain: (stream, retention) => open().retain(stream, retention),
    checkpoint: (consumer) => open().checkpoint(consumer),
    async moveCheckpoint(consumer, update) {
      const move = open().moveCheckpoint(consumer, update, options);
      moves.add(move);
      try {
        await move;
      } finally {
        moves.delete(move);
      }
    },
    checkpointsMoved: () => Promise.allSettled(moves),
  };
}
