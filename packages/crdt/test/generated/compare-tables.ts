/**
 * Counts the faults in the generated histories of a table (table-histories.ts), with this package and
 * with Yjs. The README has the result. `npm run bench` installs Yjs. Then run this in the root:
 *
 *     node --conditions=@ds/source packages/crdt/test/generated/compare-tables.ts [--seeds N] [--first-seed N]
 */
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import { parseArgs } from 'node:util';
import { currentTables } from './current-tables.ts';
import { SCHEMAS } from './table-commands.ts';
import { TableEditor, type TableLibrary } from './table-editor.ts';
import { runTableHistory } from './table-histories.ts';

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '1500' },
    'first-seed': { type: 'string', default: '1' },
    peers: { type: 'string', default: 'apps/bench/peers' },
  },
});

// Yjs comes from the benchmarks' peers, but must use the same copy of ProseMirror as the editors.
const PEERS = ['yjs', 'y-prosemirror'];
registerHooks({
  resolve(specifier, context, next) {
    let { parentURL } = context;
    if (PEERS.includes(specifier)) parentURL = pathToFileURL(`${values.peers}/`).href;
    else if (specifier.startsWith('prosemirror-') && parentURL?.includes('/y-prosemirror/')) {
      parentURL = import.meta.url;
    }
    return next(specifier, { ...context, parentURL });
  },
});
const [Y, binding] = await Promise.all(PEERS.map((name) => import(name)));

const yjsTables: TableLibrary = {
  store: (cells, page) =>
    Y.encodeStateAsUpdate(binding.prosemirrorJSONToYDoc(SCHEMAS[cells], page, 'body')),
  open(cells, replica, update) {
    const doc = new Y.Doc();
    doc.clientID = replica;
    Y.applyUpdate(doc, update);
    const editor = new TableEditor(cells, [
      binding.ySyncPlugin(doc.getXmlFragment('body')),
      binding.yUndoPlugin(),
    ]);
    const manager = () => binding.yUndoPluginKey.getState(editor.state).undoManager;
    return {
      editor,
      update: () => Y.encodeStateAsUpdate(doc),
      apply: (bytes) => Y.applyUpdate(doc, bytes),
      undo: () => manager().undo(),
      redo: () => manager().redo(),
      pause: () => manager().stopCapturing(),
    };
  },
};

for (const [name, library] of Object.entries({ '@ds/crdt': currentTables, yjs: yjsTables })) {
  const faults: Record<string, number> = {};
  for (let nth = 0; nth < Number(values.seeds); nth += 1) {
    // Yjs has no drafts, and most applications have blocks in their cells.
    const options = { library, cells: 'blocks', isEditorsOnly: true } as const;
    await runTableHistory(Number(values['first-seed']) + nth, options).catch(
      ({ message }: Error) => {
        const kind = message.match(/^(\w+):/)?.[1] ?? 'threw';
        faults[kind] = (faults[kind] ?? 0) + 1;
      },
    );
  }
  console.log(name, faults);
}
