/**
 * Merging cursor over a view's memtables and tree, which skips deleted entries. The first
 * positioning call fixes the direction.
 *
 * Cost per step: one step in the tree or a memtable, and one comparison per memtable.
 */
import {
  type Cursor,
  copyOf,
  type EntrySpans,
  TombstoneSkipper,
  VisibleCursor,
  viewOf,
} from '@ds/storage/engine';
import { TreeCursor } from './tree-cursor.ts';
import type { PageSource } from './tree-reader.ts';
import type { EntryCursor } from './view.ts';
import { probesOf, type View } from './view.ts';

export class BufferedCursor implements EntryCursor {
  readonly #view: View;
  readonly #inTree: TreeCursor;
  #entries: VisibleCursor | undefined;
  #run: TombstoneSkipper | undefined;

  constructor(view: View, pages: PageSource) {
    this.#view = view;
    this.#inTree = new TreeCursor(view.tree, pages);
  }

  get valid(): boolean {
    return this.#entries?.valid === true;
  }

  get keyBytes(): Uint8Array {
    return this.#entries!.keyBytes;
  }

  get keyEnd(): number {
    return this.#entries!.keyEnd;
  }

  get spans(): EntrySpans {
    return this.#entries!;
  }

  first(): void {
    this.#begin((cursor) => cursor.first(), false);
  }

  last(): void {
    this.#begin((cursor) => cursor.last(), true);
  }

  seek(key: Uint8Array): void {
    this.#begin((cursor) => cursor.seek(key), false);
  }

  seekBefore(key: Uint8Array): void {
    this.#begin((cursor) => cursor.seekBefore(key), true);
  }

  next(): void {
    this.#advance();
  }

  previous(): void {
    this.#advance();
  }

  key(): Uint8Array {
    const { keyBytes, keyEnd } = this.#entries!;
    return copyOf(keyBytes, 0, keyEnd);
  }

  keyView(): Uint8Array {
    return this.#entries!.keyView();
  }

  value(): Uint8Array {
    const { valueBytes, valueStart, valueEnd } = this.#entries!;
    return copyOf(valueBytes, valueStart, valueEnd);
  }

  valueView(): Uint8Array {
    const { valueBytes, valueStart, valueEnd } = this.#entries!;
    return viewOf(valueBytes, valueStart, valueEnd);
  }

  release(): void {
    this.#inTree.release();
  }

  #begin(place: (cursor: Cursor) => void, isReverse: boolean): void {
    const { memtables, sequence, gaps } = this.#view;
    const cursors = [...memtables.map((each) => each.cursorAt(sequence)), this.#inTree];
    for (const cursor of cursors) place(cursor);
    this.#entries = new VisibleCursor(cursors, probesOf(this.#view), sequence, isReverse);
    this.#run = new TombstoneSkipper(gaps, sequence, isReverse);
    this.#entries.skipDead(this.#run);
  }

  #advance(): void {
    const entries = this.#entries!;
    entries.next();
    entries.skipDead(this.#run!);
  }
}
