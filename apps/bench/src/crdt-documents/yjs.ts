/** Yjs, whose lists cannot move an item, and which garbage-collects overwritten values. */
import { peer, peerVersion, runContender } from '../contender.ts';
import { type Todo, todoMeasurements } from './todos.ts';

interface YMap {
  set(key: string, value: unknown): void;
}

interface YArray {
  push(items: readonly YMap[]): void;
  get(index: number): YMap;
  toJSON(): Todo[];
}

interface YDoc {
  clientID: number;
  getArray(name: string): YArray;
  transact(act: () => void): void;
}

const yjs = await peer<{
  Doc: new () => YDoc;
  Map: new (entries: Iterable<readonly [string, unknown]>) => YMap;
  applyUpdateV2(doc: YDoc, update: Uint8Array): void;
  encodeStateVector(doc: YDoc): Uint8Array;
  encodeStateAsUpdateV2(doc: YDoc, known?: Uint8Array): Uint8Array;
}>('yjs');

const todosOf = (doc: YDoc): YArray => doc.getArray('todos');

function load(bytes: Uint8Array): YDoc {
  const doc = new yjs.Doc();
  yjs.applyUpdateV2(doc, bytes);
  return doc;
}

await runContender(
  { name: 'yjs', version: peerVersion('yjs'), configuration: 'gc on, V2, no moves' },
  todoMeasurements<YDoc>({
    open(agent) {
      const doc = new yjs.Doc();
      doc.clientID = agent;
      return doc;
    },
    add: (doc, todos) =>
      doc.transact(() => todosOf(doc).push(todos.map((todo) => new yjs.Map(Object.entries(todo))))),
    tick: (doc, index) => todosOf(doc).get(index).set('done', true),
    rename: (doc, index, title) => todosOf(doc).get(index).set('title', title),
    update: (from, to) => yjs.encodeStateAsUpdateV2(from, yjs.encodeStateVector(to)),
    apply: (doc, update) => yjs.applyUpdateV2(doc, update),
    save: (doc) => yjs.encodeStateAsUpdateV2(doc),
    load,
    read: (doc) => todosOf(doc).toJSON(),
  }),
);
