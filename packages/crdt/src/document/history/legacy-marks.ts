/**
 * Repairs the invalid mark that stored histories may have where an editor moved a joined block
 * (docs/format.md). After its item and field, the mark has either three zeros in place of two
 * references, or nothing more.
 *
 * The mark took one event and had no effect on its author's document. It is replaced by a write to the
 * same text field, which has no effect either. Every replica makes the same replacement, and stores and
 * forwards that.
 */
import { ByteReader, ByteWriter } from '../../encoding/bytes.ts';
import { readPlain, writePlain } from '../../encoding/plain.ts';
import { EventGraph } from '../../text/event-graph.ts';
import type { EventId } from '../../text/update.ts';
import { type Commits, readHead } from './commits.ts';
import {
  BEFORE_PARENT,
  MARK,
  NONE,
  type Operation,
  OperationReader,
  SAME_ITEM,
  WRITE,
} from './operation.ts';

/**
 * Returns the repaired form of a commit that could not be decoded.
 * @throws `cause`, or another `CRDT_MALFORMED`, if the commit is invalid in any other way.
 */
export function repaired(commit: Uint8Array, cause: unknown): Uint8Array {
  const { replica, sequence, reader } = readHead(commit);
  const names = { graph: new EventGraph(), replica, sequence, start: 0 };
  const source = new OperationReader(reader, [], names);
  const writer = new ByteWriter();
  let copied = 0;

  while (reader.remaining > 0) {
    const start = commit.length - reader.remaining;
    const mark = invalidMarkAt(commit, start);
    if (mark === undefined) {
      source.read();
      continue;
    }
    writer.bytes(commit.subarray(copied, start));
    writer.byte(WRITE | ((commit[start] as number) & SAME_ITEM));
    writer.bytes(commit.subarray(start + 1, mark.fieldEnd));
    writePlain(writer, null);
    copied = mark.end;
    reader.bytes(mark.end - start);
    source.restart(source.end + 1);
  }

  if (copied === 0) throw cause;
  writer.bytes(commit.subarray(copied));
  return writer.take();
}

/** Whether the commit that contains an event has been repaired. */
export function isInRepairedCommit(commits: Commits, { replica, sequence }: EventId): boolean {
  const index = commits.indexOf(commits.graph.eventOf(replica, sequence));
  return commits.operationsOf(index).some(isReplacement);
}

/** Whether an operation is the replacement of an invalid mark. */
function isReplacement({ kind, item, key }: Operation): boolean {
  return kind === WRITE && item !== NONE && key === '';
}

/** If an invalid mark starts at byte `start`, returns where its field ends and where it ends. */
function invalidMarkAt(
  commit: Uint8Array,
  start: number,
): { fieldEnd: number; end: number } | undefined {
  const reader = new ByteReader(commit, start);
  const head = reader.byte();
  if ((head & ~SAME_ITEM) !== (MARK | BEFORE_PARENT)) return undefined;

  // Skip the item, which takes two integers if another author created it, and the field.
  if ((head & SAME_ITEM) === 0 && reader.integer() % 2 === 1) reader.integer();
  reader.integer();
  const fieldEnd = commit.length - reader.remaining;

  if (reader.remaining > 0) {
    // A valid mark may start with two zeros, but its value never starts with a third.
    if (reader.bytes(3).some((byte) => byte !== 0)) return undefined;
    readPlain(reader);
  }
  return { fieldEnd, end: commit.length - reader.remaining };
}
