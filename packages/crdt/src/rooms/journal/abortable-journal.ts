import type { RoomJournal } from './room-journal.ts';

/**
 * A view of `journal` whose calls end when `signal` aborts. Otherwise a closed server's presence
 * signal would look like a user's write to the journal, whose own `close` would wait for it.
 */
export function abortableJournal(journal: RoomJournal, signal: AbortSignal): RoomJournal {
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
    moveCheckpoint: (consumer, update) => open().moveCheckpoint(consumer, update),
  };
}
