/**
 * The current tree, which may be uncommitted, and its version number.
 *
 * Invariants: the root is replaced atomically, and each replacement increments the version. A
 * version's pages are not reused while it is current, held by a reader, or reachable by recovery.
 */

import type { TreeReference } from '../pages/tree-reference.ts';
import type { OpenedData } from '../persistence/data-file.ts';
import { applyChanges } from './apply.ts';
import type { Changes } from './changes.ts';

export interface TreeListener {
  onChange(): void;
  /**
   * Called when an update fails partway. The tree is unchanged, but the space map is inconsistent,
   * so no further commit is allowed.
   */
  onFailure(cause: unknown): void;
}

export class WorkingTree {
  readonly #data: OpenedData;
  #listener: TreeListener | undefined;
  #tree: TreeReference;
  #version: number;

  constructor(data: OpenedData) {
    this.#data = data;
    this.#tree = data.meta.root;
    this.#version = data.meta.version;
  }

  listen(listener: TreeListener): void {
    this.#listener = listener;
  }

  get tree(): TreeReference {
    return this.#tree;
  }

  get version(): number {
    return this.#version;
  }

  /** Whether this version has been committed. */
  get isDurable(): boolean {
    return this.#data.checkpoints.durableVersion === this.#version;
  }

  /** Applies changes until about `maxPages` leaves have been touched, by default all of them. */
  apply(changes: Changes, maxPages: number = Number.POSITIVE_INFINITY): void {
    do {
      this.replace((old) => applyChanges(old, changes, this.#data.writer, maxPages));
    } while (maxPages === Number.POSITIVE_INFINITY && !changes.isDone);
  }

  /** Replaces the tree with the result of `make`. */
  replace(make: (old: TreeReference) => TreeReference): void {
    try {
      this.#tree = make(this.#tree);
    } catch (cause) {
      this.#listener?.onFailure(cause);
      throw cause;
    }
    this.nextVersion();
    this.#data.writer.space.endVersion(this.#version);
    this.#listener?.onChange();
  }

  nextVersion(): number {
    this.#version += 1;
    return this.#version;
  }
}
