/** Yjs, with the first version of its updates, which its providers send and store. */
import { peer, peerFile, peerVersion } from '../contender.ts';
import { type Fields, SENTENCE, shape, times, todo } from '../crdt-apps/applications.ts';
import type { Yjs, YjsDocument } from '../crdt-apps/yjs-types.ts';
import { type Kind, type Replica, use } from './documents.ts';
import { report } from './opens.ts';

const Y = await peer<Yjs>('yjs');
const mapOf = (fields: Fields) => new Y.Map(Object.entries(fields));

/** @param sends whether each edit is encoded as an update, as for a provider */
function wrap(kind: Kind, document: YjsDocument, sends: boolean): Replica {
  let last: Uint8Array = new Uint8Array(0);
  if (sends) document.on('update', (update) => (last = update));
  const change = (work: () => void): Uint8Array => {
    document.transact(work);
    return last;
  };

  return {
    fill: (size) =>
      change(() => {
        if (kind === 'list') document.getArray().push(times(size, todo).map(mapOf));
        else if (kind === 'map')
          times(size, (at) => document.getMap().set(`s${at}`, mapOf(shape(at))));
        else document.getText().insert(0, SENTENCE.repeat(size));
        if (kind !== 'rich text') return;
        times(size, (at) => document.getText().format(at * SENTENCE.length + 5, 8, { bold: true }));
      }),
    edit: ([at, deleted, inserted], value = 0) =>
      change(() => {
        if (kind === 'list') document.getArray().get(at).set('priority', value);
        else if (kind === 'map') {
          const moved = document.getMap().get(`s${at}`);
          moved.set('x', value);
          moved.set('y', at + value);
        } else {
          if (deleted > 0) document.getText().delete(at, deleted);
          if (inserted !== '') document.getText().insert(at, inserted);
        }
      }),
    apply: (update) => Y.applyUpdate(document, update),
    read() {
      if (kind === 'list') return document.getArray().toJSON();
      if (kind === 'map') return document.getMap().toJSON();
      return kind === 'text' ? document.getText().toString() : document.getText().toDelta();
    },
    history: () => Y.encodeStateAsUpdate(document),
  };
}

function create(replica: number): YjsDocument {
  const document = new Y.Doc();
  document.clientID = replica;
  return document;
}

await report(
  { name: 'yjs', version: peerVersion('yjs'), configuration: 'updates v1' },
  {
    page: 'yjs',
    modules: { library: peerFile('yjs/dist/yjs.mjs') },
    create: (kind, replica) => wrap(kind, create(replica), true),
    prepare: (_kind, path, history) => (path === 'bytes' ? history.length : history),
    opener: (kind, path, history: Uint8Array) => () => {
      const document = create(3);
      Y.applyUpdate(document, history);
      if (path !== 'server') use(wrap(kind, document, path === 'join'));
    },
  },
);
