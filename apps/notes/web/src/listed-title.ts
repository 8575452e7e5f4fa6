/**
 * Keeps a note's entry in the list equal to its title, for as long as the note is cached.
 *
 * The entry is only a copy. If two users edit a title concurrently, the note merges their edits, but
 * the list keeps one of their copies. So every page compares the two after either has changed.
 */
import type { Notebook } from '../../src/notebook.ts';
import { titleOf } from './editor/note-nodes.ts';
import type { OpenedNote } from './note-cache.ts';

const OWN_EDIT_MS = 400;
/** Leaves the author of an edit the time to copy it. */
const REPAIR_MS = 3_000;

/** Returns a function that stops it. */
export function keepTitleListed(id: string, note: OpenedNote, notebook: Notebook): () => void {
  const { document, room } = note;
  let ownEdit: ReturnType<typeof setTimeout> | undefined;
  let repair: ReturnType<typeof setTimeout> | undefined;

  const copy = (): void => {
    const title = titleOf(document);
    const entry = notebook.value.notes.find((each) => each.id === id);
    if (entry === undefined || entry.title === title) return;
    notebook.change(({ notes }) => notes.set(entry, { title }));
  };
  const repairLater = (): void => {
    repair ??= setTimeout(() => {
      repair = undefined;
      // A replica that is offline, or still empty, may be older than the list, and must not rename it.
      const { isConnected, isLoaded } = room.status;
      if (isConnected && isLoaded && titleOf(document) !== '') copy();
    }, REPAIR_MS);
  };

  const ends = [
    document.onChange((_change, origin) => {
      if (origin !== 'local') return repairLater();
      clearTimeout(ownEdit);
      ownEdit = setTimeout(copy, OWN_EDIT_MS);
    }),
    notebook.onChange(repairLater),
    room.onStatus(repairLater),
  ];
  return () => {
    for (const end of ends) end();
    for (const timer of [ownEdit, repair]) clearTimeout(timer);
  };
}
