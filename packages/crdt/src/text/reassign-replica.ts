/**
 * Types text again under a new id, after the old id was found to be used by another copy. Each
 * character goes where it was, and text of others in between is left alone.
 */
import type { Text } from './text.ts';

/** Makes `renewed`, which lacks the last edits of `old`, show what `old` shows. */
export function replayUnderNewId(old: Text, replacement: Text): void {
  let position = 0;
  let read = 0;
  for (const { replica, sequence, count } of old.charactersAt(0, old.length)) {
    for (let done = 0; done < count; ) {
      const name = { replica, sequence: sequence + done };
      const isKnown = sequence + done < (replacement.version().get(replica) ?? 0);
      const place = isKnown ? replacement.locate(name, count - done) : undefined;
      const length = place?.count ?? (isKnown ? 1 : count - done);
      if (place?.visible && place.position >= position) {
        // What stands between, the old copy had deleted.
        replacement.delete(position, place.position - position);
      } else replacement.insert(position, old.slice(read, read + length));
      position += length;
      read += length;
      done += length;
    }
  }
  replacement.delete(position, replacement.length - position);
}
