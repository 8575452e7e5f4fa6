import { partsOf } from '../../src/document/api/document.ts';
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
