/** Merges the updates of a text without its history. See ./merged-update.ts. */
import { countWhile } from '@ds/internal';
import { ByteReader, ByteWriter } from '../encoding/bytes.ts';
import { readBase } from './base-snapshot.ts';
import { checkUpdates, MergedUpdate, type Run } from './merged-update.ts';
import { BACKSPACE, DELETE, INSERT } from './operation-log.ts';
import {
  BASE,
  readSegment,
  type Segment,
  sequenceAfter,
  withoutFirst,
  writeSegment,
} from './update.ts';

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
  const given: Segment[] = [];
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
      given.push(segment);
    }
  }

  for (const segment of aligned(given)) {
    const { replica, sequence, checksum, parents = [] } = segment;
    const end = sequenceAfter(segment);
    merged.add({ replica, sequence, end, parents, content: contentOf(segment), checksum, segment });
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

/**
 * Cuts each segment wherever another of its author starts or ends. Two updates may divide the same
 * typing differently, and only equal segments are recognized as duplicates.
 */
function* aligned(segments: readonly Segment[]): Generator<Segment> {
  const bounds = new Map<number, Set<number>>();
  for (const segment of segments) {
    const own = bounds.get(segment.replica) ?? new Set();
    bounds.set(segment.replica, own.add(segment.sequence).add(sequenceAfter(segment)));
  }
  const sorted = new Map(
    [...bounds].map(([replica, own]) => [replica, [...own].sort((a, b) => a - b)]),
  );
  for (let rest of segments) {
    const cuts = sorted.get(rest.replica)!;
    const start = rest.sequence;
    const end = sequenceAfter(rest);
    for (let next = countWhile(cuts, (cut) => cut <= start); cuts[next]! < end; next += 1) {
      const count = cuts[next]! - rest.sequence;
      yield { ...rest, count, text: rest.text.slice(0, count) };
      rest = withoutFirst(rest, count);
    }
    yield rest;
  }
}

/** Equal for two segments with one id exactly if they are the same edits, however encoded. */
function contentOf({ kind, offset, count, text, parents = [] }: Segment): string {
  // Deleting one character forward or backward is the same operation.
  const edit = kind === DELETE && count === 1 ? [BACKSPACE, offset + 1] : [kind, offset];
  const after = parents.map(({ replica, sequence }) => `${replica}.${sequence}`).sort();
  return JSON.stringify([edit, count, text, after]);
}

/** Whether `next` inserts where `last` ended, and its author saw no other edit in between. */
function continuesTyping(last: Segment, next: Segment): boolean {
  const isNext = next.replica === last.replica && next.sequence === sequenceAfter(last);
  const isPlain = next.offset === 0 && next.parents === undefined && next.checksum === undefined;
  return last.kind === INSERT && next.kind === INSERT && isNext && isPlain;
}
