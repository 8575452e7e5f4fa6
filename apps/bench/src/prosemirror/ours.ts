/** `sharedContent` of `@ds/crdt/prosemirror`. */
import { Document } from '@ds/crdt/document';
import { content, redo, sharedContent, undo } from '@ds/crdt/prosemirror';
import { ownVersion, runContender } from '../contender.ts';
import { editingMeasurements, loadKit } from './editing.ts';
import type { RecordingReplica } from './editor-kit.ts';
import { growthMeasurements } from './growth.ts';
import { tableMeasurements } from './tables.ts';

const kit = await loadKit((name) => import(name));
const schema = { body: content(kit.schema) };

interface Ours extends RecordingReplica {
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
    recordUpdates() {
      let sent = shared.version();
      return () => {
        const events = [...sent.values()].reduce((sum, count) => sum + count, 0);
        const update = shared.updateSince(sent, undefined, events);
        sent = shared.version();
        return update;
      };
    },
    clearUndo: () => shared.clearUndo(),
  };
}

await runContender(
  { name: '@ds/crdt', version: ownVersion('@ds/crdt'), configuration: 'sharedContent' },
  {
    ...growthMeasurements(kit, open, 'ours'),
    ...tableMeasurements(kit, open),
    ...editingMeasurements(kit, open),
  },
  { warmUpMs: 1_000 },
);
