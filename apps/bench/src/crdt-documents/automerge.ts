/** Automerge (WebAssembly), whose lists cannot move an item. */
import { peer, peerVersion, runContender } from '../contender.ts';
import { type Todo, todoMeasurements } from './todos.ts';

interface Content {
  readonly todos: { -readonly [Name in keyof Todo]: Todo[Name] }[];
}

const automerge = await peer<{
  init(options: { actor: string }): Content;
  load(bytes: Uint8Array): Content;
  save(doc: Content): Uint8Array;
  change(doc: Content, edit: (doc: Content) => void): Content;
  getHeads(doc: Content): string[];
  saveSince(doc: Content, heads: string[]): Uint8Array;
  loadIncremental(doc: Content, bytes: Uint8Array): Content;
}>('@automerge/automerge');

/** Each change gives another document. */
interface Opened {
  doc: Content;
  /** The heads at the last sync with the other replica. */
  common?: string[];
}

function change(opened: Opened, edit: (todos: Content['todos']) => void): void {
  opened.doc = automerge.change(opened.doc, ({ todos }) => edit(todos));
}

await runContender(
  {
    name: 'automerge',
    version: peerVersion('@automerge/automerge'),
    configuration: 'no moves; memory in wasm',
  },
  todoMeasurements<Opened>({
    inWasm: true,
    open: (agent) => ({ doc: automerge.init({ actor: `0${agent}`.repeat(16) }) }),
    add(opened, todos) {
      opened.doc = automerge.change(opened.doc, (doc) => {
        Object.assign(doc, { todos });
      });
    },
    tick: (opened, index) =>
      change(opened, (todos) => {
        (todos[index] as Content['todos'][0]).done = true;
      }),
    rename: (opened, index, title) =>
      change(opened, (todos) => {
        (todos[index] as Content['todos'][0]).title = title;
      }),
    update: (from, to) => automerge.saveSince(from.doc, to.common ?? from.common ?? []),
    apply(opened, update) {
      opened.doc = automerge.loadIncremental(opened.doc, update);
      opened.common ??= automerge.getHeads(opened.doc);
    },
    save: ({ doc }) => automerge.save(doc),
    load: (bytes) => ({ doc: automerge.load(bytes) }),
    read: ({ doc }) => doc.todos,
  }),
);
