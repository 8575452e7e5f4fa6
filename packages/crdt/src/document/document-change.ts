/** What listeners are told of a change. */
import type { EventGraph } from '../text/event-graph.ts';
import { type Item, latest } from './contents.ts';
import type { State, Touched } from './state.ts';

/** Where something is in `value`: names of fields, keys of maps, indexes in lists. */
export type Path = readonly (string | number)[];

export interface DocumentChange {
  /**
   * What is not the same any more: fields, texts, sets, and lists and maps of which items came,
   * went or moved. All else is as it was, but for what holds it. Read it in the listener: after
   * another change the indexes may be others.
   */
  readonly paths: readonly Path[];
}

export class ChangeEvent implements DocumentChange {
  readonly #state: State;
  readonly #touched: readonly Touched[];
  /** The first event of the change. */
  readonly #start: number;
  readonly #graph: EventGraph;
  readonly #end: number;
  #paths: readonly Path[] | undefined;

  constructor(state: State, graph: EventGraph, touched: readonly Touched[], start: number) {
    this.#state = state;
    this.#graph = graph;
    this.#touched = touched;
    this.#start = start;
    this.#end = graph.length;
  }

  /** Keeps the paths for listeners that are told late: another one changes the document. */
  settle(): void {
    this.#paths = this.paths;
  }

  get paths(): readonly Path[] {
    if (this.#paths !== undefined) return this.#paths;
    if (this.#graph.length !== this.#end) {
      throw new TypeError('read `paths` before the next change');
    }
    const seen = new Map<Item, Set<string>>();
    const paths: Path[] = [];
    for (const { item, key } of this.#touched) {
      let keys = seen.get(item);
      if (keys === undefined) seen.set(item, (keys = new Set()));
      // What is in a new item came with it.
      if (item.id >= this.#start || keys.has(key)) continue;
      keys.add(key);
      const above = pathOf(this.#state, item);
      if (above !== undefined) paths.push([...above, ...namesOf(key)]);
    }
    this.#paths = paths;
    return paths;
  }
}

/** Where an item is to be seen; undefined when it is not. */
export function pathOf({ root, elements }: State, item: Item): Path | undefined {
  const path: (string | number)[] = [];
  for (let each = item; each !== root; ) {
    const { container: home, place } = each;
    if (home === undefined) return undefined;
    if (place !== undefined) path.unshift(elements.indexOf(home.head, place.event));
    else {
      // It may have been removed, or another entry have taken its place.
      const { key } = each;
      if (typeof key !== 'string' || latest(home.entries.get(key))?.item !== each) {
        return undefined;
      }
      path.unshift(key);
    }
    path.unshift(...namesOf(home.key));
    each = home.item;
  }
  return path;
}

/** The names that the key of a field is made of. */
function namesOf(key: string): string[] {
  return key.length > 1 ? key.slice(1).split('/') : [];
}
