/** y-prosemirror with its sync and undo plugins. Each command is one undo step, as with ours. */
import { peer, peerVersion, runContender } from '../contender.ts';
import { editingMeasurements, loadKit, type Replica } from './editing.ts';
import type { RecordingReplica } from './editor-kit.ts';
import { growthMeasurements } from './growth.ts';
import { tableMeasurements } from './tables.ts';

interface YDoc {
  clientID: number;
  on(event: 'update', listener: (update: Uint8Array) => void): void;
  getXmlFragment(name: string): object;
}

type Plugin = Replica['plugins'][number];

const kit = await loadKit(peer);
const yjs = await peer<{
  Doc: new () => YDoc;
  UndoManager: new (scope: object, options: object) => { clear(): void };
  applyUpdate(doc: YDoc, update: Uint8Array): void;
  encodeStateVector(doc: YDoc): Uint8Array;
  encodeStateAsUpdate(doc: YDoc, known: Uint8Array): Uint8Array;
}>('yjs');
const binding = await peer<{
  ySyncPlugin(fragment: object): Plugin;
  yUndoPlugin(options: object): Plugin;
  ySyncPluginKey: object;
  defaultProtectedNodes: Set<string>;
  defaultDeleteFilter(item: unknown, protectedNodes: Set<string>): boolean;
  undoCommand: Replica['undo'];
  redoCommand: Replica['redo'];
}>('y-prosemirror');

interface Theirs extends RecordingReplica {
  readonly doc: YDoc;
}

function open(id: number): Theirs {
  const doc = new yjs.Doc();
  doc.clientID = id;
  const fragment = doc.getXmlFragment('body');
  // The options of yUndoPlugin's own manager, except for the timeout.
  const undoManager = new yjs.UndoManager(fragment, {
    trackedOrigins: new Set([binding.ySyncPluginKey]),
    deleteFilter: (item: unknown) =>
      binding.defaultDeleteFilter(item, binding.defaultProtectedNodes),
    captureTransaction: ({ meta }: { meta: Map<string, unknown> }) =>
      meta.get('addToHistory') !== false,
    captureTimeout: 0,
  });
  return {
    doc,
    plugins: [binding.ySyncPlugin(fragment), binding.yUndoPlugin({ undoManager })],
    undo: binding.undoCommand,
    redo: binding.redoCommand,
    updateFor: (other) => yjs.encodeStateAsUpdate(doc, yjs.encodeStateVector(other.doc)),
    apply: (update) => yjs.applyUpdate(doc, update),
    recordUpdates() {
      let last: Uint8Array = new Uint8Array(0);
      doc.on('update', (update) => void (last = update));
      return () => last;
    },
    clearUndo: () => undoManager.clear(),
  };
}

await runContender(
  {
    name: 'y-prosemirror',
    version: peerVersion('y-prosemirror'),
    configuration: `yjs ${peerVersion('yjs')}`,
  },
  {
    ...growthMeasurements(kit, open, 'y-prosemirror'),
    ...tableMeasurements(kit, open),
    ...editingMeasurements(kit, open),
  },
  { warmUpMs: 1_000 },
);
