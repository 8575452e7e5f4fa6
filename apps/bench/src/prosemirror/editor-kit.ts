/**
 * Loads ProseMirror with a DOM, and builds a schema of the basic, list and table nodes. The caller
 * supplies the modules, because a binding must share one copy of them with its editors.
 */
import type { Schema } from 'prosemirror-model';
import type { Command, Plugin } from 'prosemirror-state';

export interface Kit {
  readonly schema: Schema;
  readonly state: typeof import('prosemirror-state');
  readonly view: typeof import('prosemirror-view');
  readonly commands: typeof import('prosemirror-commands');
  readonly lists: typeof import('prosemirror-schema-list');
  readonly tables: typeof import('prosemirror-tables');
}

/** One replica of a collaboration library. */
export interface Replica {
  readonly plugins: readonly Plugin[];
  readonly undo: Command;
  readonly redo: Command;
  /** Returns the changes that `other` lacks. */
  updateFor(other: this): Uint8Array;
  apply(update: Uint8Array): void;
  clearUndo(): void;
}

function defineGlobal(name: string, value: unknown): unknown {
  return Object.defineProperty(globalThis, name, { value, configurable: true });
}

export async function loadKit(
  load: (name: string) => Promise<unknown>,
  setGlobal: typeof defineGlobal = defineGlobal,
): Promise<Kit> {
  const { JSDOM } = (await load('jsdom')) as typeof import('jsdom');
  const { window } = new JSDOM('<body></body>');
  const { document, navigator, getComputedStyle } = window;
  for (const [name, value] of Object.entries({ window, document, navigator, getComputedStyle })) {
    setGlobal(name, value);
  }
  const model = (await load('prosemirror-model')) as typeof import('prosemirror-model');
  const basic = (await load(
    'prosemirror-schema-basic',
  )) as typeof import('prosemirror-schema-basic');
  const lists = (await load('prosemirror-schema-list')) as Kit['lists'];
  const tables = (await load('prosemirror-tables')) as Kit['tables'];
  const nodes = lists
    .addListNodes(basic.schema.spec.nodes, 'paragraph block*', 'block')
    .append(tables.tableNodes({ tableGroup: 'block', cellContent: 'block+', cellAttributes: {} }));
  return {
    schema: new model.Schema({ nodes, marks: basic.schema.spec.marks }),
    state: (await load('prosemirror-state')) as Kit['state'],
    view: (await load('prosemirror-view')) as Kit['view'],
    commands: (await load('prosemirror-commands')) as Kit['commands'],
    lists,
    tables,
  };
}

export interface RecordingReplica extends Replica {
  /** Returns a function to call after each local edit. It gives the update that a provider sends. */
  recordUpdates(): () => Uint8Array;
}
