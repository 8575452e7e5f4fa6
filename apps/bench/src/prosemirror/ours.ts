/** `sharedContent` of `@ds/crdt/prosemirror`. */
import { Document } from '@ds/crdt/document';
import { content, redo, sharedContent, undo } from '@ds/crdt/prosemirror';
import { ownVersion, runContender } from '../contender.ts';
import { editingMeasurements, loadKit, type Replica } from './editing.ts';

const kit = await loadKit((name) => import(name));
const schema = { body: content(kit.schema) };

interface Ours extends Replica {
  readonly shared: Document<typeof schema>;
}

function open(replica: number): Ours {
  const shared = new Document({ replica, schema });
  return {
    shared,
    plugins: [sharedContent(shared, ['body'])],
    undo,
    redo,
    updateFor: (other) => shared.updateSince(other.shared.version()),
    apply: (update) => void shared.apply(update),
    clearUndo: () => shared.clearUndo(),
  };
}

await runContender(
  { name: '@ds/crdt', version: ownVersion('@ds/crdt'), configuration: 'sharedContent' },
  await editingMeasurements(kit, open),
  { warmUpMs: 1_000 },
);
