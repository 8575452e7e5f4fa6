/** The documents that are opened: three recorded sessions, and five generated ones. */
import { type Patch, read, write } from '../crdt/sessions.ts';
import { SENTENCE } from '../crdt-apps/applications.ts';

export type Kind = 'text' | 'rich text' | 'list' | 'map';

/** A library's document of one kind. */
export interface Replica {
  /** Adds the first content in one transaction: `size` sentences, todos or shapes. */
  fill(size: number): void;
  /** Makes one transaction, and returns its update. In a list or map, it writes `value` to an item. */
  edit(patch: Patch, value?: number): Uint8Array;
  apply(update: Uint8Array): void;
  read(): unknown;
  /** The whole history as one update. */
  history(): Uint8Array;
}

type Source =
  | { readonly trace: string }
  | { readonly size: number; readonly edits: number; at(size: number, nth: number): number };

/** Types 32 characters at one place, and then moves on. */
const typing = (size: number, nth: number): number =>
  (((nth >> 5) * 7919) % (size * SENTENCE.length)) + (nth & 31);

export const DOCUMENTS: Readonly<Record<string, Source & { readonly kind: Kind }>> = {
  paper: { kind: 'text', trace: 'automerge-paper' },
  svelte: { kind: 'text', trace: 'sveltecomponent' },
  story: { kind: 'text', trace: 'friendsforever' },
  note: { kind: 'text', size: 600, edits: 20_000, at: typing },
  memo: { kind: 'text', size: 10, edits: 320, at: typing },
  article: { kind: 'rich text', size: 300, edits: 3_000, at: typing },
  todos: { kind: 'list', size: 1_000, edits: 10_000, at: (size, nth) => (nth * 7919) % size },
  shapes: { kind: 'map', size: 1_000, edits: 5_000, at: (size, nth) => ((nth >> 5) * 7919) % size },
};

/** What each open does after it has the document. */
export function use(replica: Pick<Replica, 'read' | 'edit'>): void {
  replica.read();
  replica.edit([300, 0, 'x'], 1);
}

/** Returns a document's history. A trace is typed `scale` times, each after the text of the last. */
export function historyOf(
  name: string,
  scale: number,
  create: (replica: number) => Replica,
): Uint8Array {
  const source = DOCUMENTS[name]!;
  const author = create(3_000_000_001);
  if ('size' in source) {
    const size = scale * source.size;
    author.fill(size);
    for (let nth = 0; nth < scale * source.edits; nth += 1) {
      const character = SENTENCE[nth % SENTENCE.length] as string;
      author.edit([source.at(size, nth), 0, character], Math.imul(nth, 0x9e3779b1) >>> 22);
    }
    return author.history();
  }

  const session = read(source.trace);
  const isShared = session.txns.some(({ agent }) => agent === 1);
  const authors = [author, create(3_000_000_002)];
  for (let round = 0; round < scale; round += 1) {
    const edit = (replica: Replica, [at, deleted, inserted]: Patch): Uint8Array =>
      replica.edit([at + round * session.endContent.length, deleted, inserted]);
    if (!isShared) {
      for (const { patches } of session.txns) for (const patch of patches) edit(author, patch);
      continue;
    }
    const library = { open: (agent: number) => authors[agent - 1] as Replica, edit };
    const updates = write(session, library, (replica, update) => replica.apply(update));
    for (const each of authors) for (const update of updates) each.apply(update);
  }

  const { length } = author.read() as string;
  if (length !== scale * session.endContent.length) throw new Error(`${name} ends differently`);
  return author.history();
}
