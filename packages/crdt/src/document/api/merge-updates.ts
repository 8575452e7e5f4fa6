/** Merges the updates of a document without its schema or history. See ../../text/merged-update.ts. */
import { varintBytes } from '@ds/internal';
import { ByteWriter } from '../../encoding/bytes.ts';
import { malformed } from '../../errors.ts';
import { checkUpdates, MergedUpdate, type Run } from '../../text/merged-update.ts';
import { eachCommit, type Sent, writeSent } from '../changes/update.ts';
import { BASE } from '../history/commits.ts';
import { isArchive } from '../history/serialize.ts';
import { split } from '../snapshots/prune.ts';
import { countsOf } from '../snapshots/read-snapshot.ts';

/**
 * Merges updates of a {@link Document} into one with the same effect, without opening the document
 * or knowing its schema. They may be in any order, repeated or incomplete. Deleted content remains:
 * only pruning removes it.
 *
 * @throws {CrdtError} `CRDT_MALFORMED` for an invalid update
 * @example
 * ```ts
 * const stored = titles.map((title) => alice.change(({ todos }) => todos.push({ title })));
 * bob.apply(mergeUpdates(stored));
 * ```
 */
export function mergeUpdates(updates: readonly Uint8Array[]): Uint8Array {
  const merged = new MergedUpdate<Run & Sent>();
  for (let update of checkUpdates(updates)) {
    if (isArchive(update)) throw malformed('a saved document: use Document.load');
    if (update[0] === BASE) {
      const { content, framed, rest } = split(update);
      merged.addBase(framed, countsOf(content));
      update = rest;
    }
    eachCommit(update, ({ replica, sequence, others: parents }, sent, end) => {
      merged.add({ replica, sequence, end, parents, content: sent.bytes.join(), ...sent });
    });
  }
  const writer = new ByteWriter(1024);
  if (merged.base !== undefined) writer.bytes(merged.base.framed);
  let last: Run | undefined;
  for (const commit of merged.inCausalOrder()) {
    const { replica, sequence } = commit;
    const continues = last?.replica === replica && last.end === sequence;
    writeSent(writer, commit, continues ? varintBytes(replica) + varintBytes(sequence) : 0);
    last = commit;
  }
  return writer.take();
}
