/**
 * Copies ranges of about a hundred bytes between large buffers.
 *
 * A native copy needs a view of its source, and creating that view takes longer than moving so few
 * bytes. This class keeps a `DataView` of both buffers instead, and moves eight bytes at a time.
 */
import { NO_BYTES } from './cursor.ts';
import { copyBetween, MAX_VIEW_COPY_BYTES, viewOf } from './slab-copy.ts';

/** After this many copies in a row from one source, a `DataView` of it is worth creating. */
const COPIES_BEFORE_VIEW = 8;

/** It references the buffers of its last copy, so it must not outlive them. */
export class RangeCopier {
  #source = NO_BYTES;
  #sourceView: DataView | undefined;
  #copies = 0;
  #target = NO_BYTES;
  #targetView: DataView | undefined;

  /** Copies `source[start, end)` to `target` at `at`. The two must not overlap. */
  copy(source: Uint8Array, start: number, end: number, target: Uint8Array, at: number): void {
    const length = end - start;
    if (length < 16) {
      for (let i = 0; i < length; i += 1) target[at + i] = source[start + i]!;
      return;
    }
    const from = length > MAX_VIEW_COPY_BYTES ? undefined : this.#viewOfSource(source);
    if (from === undefined) {
      if (length > 48) target.set(viewOf(source, start, end), at);
      else for (let i = 0; i < length; i += 1) target[at + i] = source[start + i]!;
      return;
    }
    if (target !== this.#target) {
      this.#target = target;
      this.#targetView = dataViewOf(target);
    }
    copyBetween(from, start, this.#targetView!, at, length);
  }

  #viewOfSource(source: Uint8Array): DataView | undefined {
    if (source !== this.#source) {
      this.#source = source;
      this.#sourceView = undefined;
      this.#copies = 0;
    } else if (this.#sourceView === undefined && ++this.#copies === COPIES_BEFORE_VIEW) {
      this.#sourceView = dataViewOf(source);
    }
    return this.#sourceView;
  }
}

function dataViewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}
