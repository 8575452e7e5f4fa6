/** Yjs, with the first version of its updates, which its providers send. */
import { peer, peerVersion } from '../contender.ts';
import {
  type Application,
  codeAt,
  type Fields,
  ImmutableViews,
  type Name,
  SENTENCE,
  shape,
  times,
  todo,
} from './applications.ts';
import { report } from './paper.ts';
import type { YjsDocument as Doc, Yjs, YMap } from './yjs-types.ts';

const Y = await peer<Yjs>('yjs');

const views = new ImmutableViews();
const mapOf = (fields: Fields): YMap => new Y.Map(Object.entries(fields));
let lastUpdate: Uint8Array = new Uint8Array(0);

function change(document: Doc, work: () => void): Uint8Array {
  document.transact(work);
  return lastUpdate;
}

function rootOf(document: Doc, name: Name): object {
  if (name === 'todos') return document.getArray();
  return name.endsWith('text') ? document.getText() : document.getMap();
}

const text: Application<Doc> = {
  fill: (document, size) => document.getText().insert(0, SENTENCE.repeat(size)),
  edit: (document, { at, value }) =>
    change(document, () => document.getText().insert(at, String.fromCharCode(value))),
  read: (document, { at }) => document.getText().toString().charCodeAt(at),
};

const shapeAt = (document: Doc, at: number): YMap => document.getMap().get(`s${at}`);

const oneShape: Application<Doc> = {
  fill: (document, size) =>
    change(document, () => times(size, (at) => document.getMap().set(`s${at}`, mapOf(shape(at))))),
  edit: (document, { at, value }) =>
    change(document, () => {
      const moved = shapeAt(document, at);
      moved.set('x', value);
      moved.set('y', value);
    }),
  read: (document, { at }) => shapeAt(document, at).toJSON().x as number,
};

const allShapes: Application<Doc> = {
  ...oneShape,
  read(document, { at }) {
    const all = (): object => document.getMap().toJSON();
    const view = views.replace(document, all, `s${at}`, shapeAt(document, at).toJSON());
    return view[`s${at}`]?.x as number;
  },
};

await report<Doc>(
  { name: 'yjs', version: peerVersion('yjs'), configuration: 'updates v1' },
  {
    create(replica) {
      const document = new Y.Doc();
      document.clientID = replica;
      document.on('update', (update) => (lastUpdate = update));
      return document;
    },
    keepUndo: (document, name) => new Y.UndoManager(rootOf(document, name), { captureTimeout: 0 }),
    apply: Y.applyUpdate,
    save: Y.encodeStateAsUpdate,
    load(bytes) {
      const document = new Y.Doc();
      Y.applyUpdate(document, bytes);
      return document;
    },
    text: (document) => document.getText().toString(),
    patch: (document, [at, deleted, inserted]) =>
      change(document, () => {
        if (deleted > 0) document.getText().delete(at, deleted);
        if (inserted !== '') document.getText().insert(at, inserted);
      }),
    joinBytes: (document) => Y.encodeStateAsUpdate(document).length,
    applications: {
      todos: {
        fill: (document, size) => document.getArray().push(times(size, todo).map(mapOf)),
        edit: (document, { at, value }) =>
          change(document, () => document.getArray().get(at).set('priority', value)),
        read(document, { at }) {
          const todos = document.getArray();
          const view = views.replace(document, () => todos.toJSON(), at, todos.get(at).toJSON());
          return view[at]?.priority as number;
        },
      },
      text,
      'rich text': {
        fill: (document, size) =>
          change(document, () => {
            text.fill(document, size);
            times(size, (at) =>
              document.getText().format(at * SENTENCE.length + 5, 8, { bold: true }),
            );
          }),
        edit: text.edit,
        read: (document, { at }) => codeAt(document.getText().toDelta(), (run) => run.insert, at),
      },
      shapes: allShapes,
      'shapes at 1100': allShapes,
      'shapes added': {
        ...allShapes,
        edit: (document, { at, value }) =>
          change(document, () =>
            document.getMap().set(`s${at}`, mapOf({ ...shape(at), x: value })),
          ),
      },
      'one shape': oneShape,
    },
  },
);
