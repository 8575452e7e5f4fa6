/**
 * The shared documents: one notebook that lists the notes, and one document per note. A client
 * loads only the notebook and the notes that its user opens.
 */
import { type Document, list, map, type ValueOf } from '@ds/crdt/document';

/**
 * `title` is a copy of the note's title, for the list. Deletion sets a mark instead of removing the
 * entry, so two concurrent restores do not duplicate it.
 */
type EntrySchema = {
  readonly id: '';
  readonly title: '';
  readonly isDeleted: false;
};

/** The names of the documents on the server. */
export const NOTEBOOK_ROOM = 'notebook';
export function roomOf(noteId: string): string {
  return `note ${noteId}`;
}

export const NOTEBOOK: {
  /** Most recently edited first. */
  readonly notes: ReturnType<typeof list<EntrySchema>>;
  /** By id: whether the server has removed the content of a deleted note. */
  readonly purged: ReturnType<typeof map<false>>;
  /** Set by the servers, whose first edit gives the notebook an identity of its own. */
  readonly isCreated: false;
} = {
  notes: list({ id: '', title: '', isDeleted: false }),
  purged: map(false),
  isCreated: false,
};

export type LineKind = 'text' | 'heading' | 'bullet' | 'number' | 'task';
export type MarkName = 'bold' | 'italic' | 'link';

export type Notebook = Document<typeof NOTEBOOK>;
export type Entry = ValueOf<typeof NOTEBOOK>['notes'][number];
