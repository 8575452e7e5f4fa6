/**
 * Replays a replica's edits under a new id, after a replica id conflict. Each character keeps its
 * position, and the text of other replicas is untouched.
 */
import type { Text } from './text.ts';

/** Edits `replacement`, which lacks the last edits of `old`, until their contents are equal. */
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
        // The characters in between were deleted in `old`.
        replacement.delete(position, place.position - position);
      } else replacement.insert(position, old.slice(read, read + length));
      position += length;
      read += length;
      done += length;
    }
  }
  replacement.delete(position, replacement.length - position);
}
