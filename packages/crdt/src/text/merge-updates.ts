/** Merges the updates of a text without its history. See ../sync/merged-update.ts. */
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { checkUpdates, MergedUpdate, type Run } from '../sync/merged-update.ts';
import { readBase } from './base-snapshot.ts';
import { INSERT } from './operation-log.ts';
import { BASE, readSegment, type Segment, sequenceAfter, writeSegment } from './update.ts';

/**
 * Merges updates of a {@link Text} into one with the same effect, without opening the text. They may
 * be in any order, repeated or incomplete. Deleted characters remain: only pruning removes them.
 *
 * @throws {CrdtError} `CRDT_MALFORMED` for an invalid update
 * @example
 * ```ts
 * const stored = [alice.insert(0, 'Hello'), alice.insert(5, '!')];
 * bob.apply(mergeUpdates(stored));
 * ```
 */
export function mergeUpdates(updates: readonly Uint8Array[]): Uint8Array {
  const merged = new MergedUpdate<Run & { readonly segment: Segment }>();
  for (const update of checkUpdates(updates)) {
    const reader = new ByteReader(update);
    let segment: Segment | undefined;
    while (reader.remaining > 0) {
      const start = update.length - reader.remaining;
      const head = reader.byte();
      if (head === BASE) {
        const { counts } = readBase(reader.bytes(reader.integer()));
        merged.addBase(update.subarray(start, update.length - reader.remaining), counts);
        continue;
      }
      segment = readSegment(reader, head, segment);
      const { replica, sequence, checksum, kind, offset, count, text, parents = [] } = segment;
      const content = JSON.stringify([kind, offset, count, text, parents]);
      const end = sequenceAfter(segment);
      merged.add({ replica, sequence, end, parents, content, checksum, segment });
    }
  }
  const segments: Segment[] = [];
  for (const { segment } of merged.inCausalOrder()) {
    const last = segments.at(-1);
    if (last !== undefined && continuesTyping(last, segment)) {
      const text = last.text + segment.text;
      segments[segments.length - 1] = { ...last, count: text.length, text };
    } else segments.push(segment);
  }
  const writer = new ByteWriter(1024);
  if (merged.base !== undefined) writer.bytes(merged.base.framed);
  for (const [i, segment] of segments.entries()) writeSegment(writer, segment, segments[i - 1]);
  return writer.take();
}

/** Whether `next` inserts where `last` ended, and its author saw no other edit in between. */
function continuesTyping(last: Segment, next: Segment): boolean {
  const isNext = next.replica === last.replica && next.sequence === sequenceAfter(last);
  const isPlain = next.offset === 0 && next.parents === undefined && next.checksum === undefined;
  return last.kind === INSERT && next.kind === INSERT && isNext && isPlain;
}
