/**
 * The shared documents: one notebook that lists the notes, and one document per note. A client
 * loads only the notebook and the notes that its user opens.
 */
import { type Document, list, type ValueOf } from '@ds/crdt/document';

/**
 * `title` is a copy of the note's title, for the list. Deletion sets a mark instead of removing the
 * entry, so two concurrent restores do not duplicate it. The server sets `isPurged` when it has
 * removed a deleted note's content.
 */
type EntrySchema = {
  readonly id: '';
  readonly title: '';
  readonly isDeleted: false;
  readonly isPurged: false;
};

/** The names of the documents on the server. */
export const NOTEBOOK_ROOM = 'notebook';
export function roomOf(noteId: string): string {
  return `note ${noteId}`;
}

/** The list of notes, most recently edited first. */
export const NOTEBOOK: { readonly notes: ReturnType<typeof list<EntrySchema>> } = {
  notes: list({ id: '', title: '', isDeleted: false, isPurged: false }),
};

export type LineKind = 'text' | 'heading' | 'bullet' | 'number' | 'task';
export type MarkName = 'bold' | 'italic' | 'link';

export type Notebook = Document<typeof NOTEBOOK>;
export type Entry = ValueOf<typeof NOTEBOOK>['notes'][number];
