import { partsOf } from '../../src/document/api/document.ts';
import { readArchive, writeArchive } from '../../src/document/history/serialize.ts';
import { openImage } from '../../src/document/snapshots/image.ts';
import { open } from '../document/schema.ts';

/** Returns a save with right checksums and the title 'broken', whose first page of commits is invalid. */
export function withBrokenHistory(): Uint8Array {
  const author = open(1);
  for (let rest = 20; rest > 0; rest -= 1) author.change((draft) => void (draft.title = 'broken'));
  // The next save copies this page as it is.
  const loaded = open(1, author.save());
  partsOf(loaded).commits.stored?.packed[0]?.fill(0xff);
  return loaded.save();
}

/**
 * Returns a save with right checksums and the title 'broken', of which no page of commits can be read.
 * Also returns its real history, and an undo of its last commit.
 */
export function withUnreadablePages(): Record<'saved' | 'history' | 'undo', Uint8Array> {
  const author = open(1);
  for (let rest = 20; rest > 0; rest -= 1) author.change((draft) => void (draft.title = 'broken'));
  const image = readArchive(author.save()).image as Uint8Array;
  for (const page of openImage(image, undefined).commits.stored?.packed ?? []) page.fill(0xff);
  return { saved: writeArchive(image), history: author.updateSince(), undo: author.undo() };
}
