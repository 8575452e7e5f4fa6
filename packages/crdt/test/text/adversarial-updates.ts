/**
 * Generates well-formed updates that no honest replica would send, with arbitrary authors, parents
 * and positions. If one replica accepts an update, all must accept it in any order, and remain
 * editable.
 */
import { seededRandom } from '@ds/sim';
import { ByteWriter } from '../../src/encoding/bytes.ts';
import { CrdtError, Text } from '../../src/index.ts';
import type { OperationKind } from '../../src/text/operation-log.ts';
import { type EventId, writeSegment } from '../../src/text/update.ts';

/** Runs one seed and returns its violation, if any. `judging` wraps the first replica's `apply`. */
export function isTakenEverywhere(
  seed: number,
  judging: (apply: () => void) => void = (apply) => apply(),
): string | undefined {
  const random = seededRandom(seed, 'strange');
  const below = (count: number): number => Math.floor(random() * count);
  const first = new Text({ replica: 100 });
  const names: EventId[] = [];
  const taken: Uint8Array[] = [];
  for (let left = 5 + below(30); left > 0; left -= 1) {
    const replica = below(4);
    const sequence = first.version().get(replica) ?? 0;
    const kind = below(4) as OperationKind;
    const count = below(6) === 0 ? 0 : 1 + below(3);
    const parents = Array.from({ length: below(4) }, () => names[below(names.length)]);
    const writer = new ByteWriter();
    writeSegment(writer, {
      replica,
      sequence,
      kind,
      offset: kind === 3 ? -below(6) : below(9) - 4,
      count,
      text: kind === 0 ? 'abc'.slice(0, count) : '',
      parents:
        sequence > 0 && below(2) === 0 ? undefined : parents.filter((name) => name !== undefined),
    });
    const before = `${first}`;
    const update = writer.take();
    try {
      judging(() => first.apply(update));
    } catch (error) {
      if (!(error instanceof CrdtError)) throw error;
      if (`${first}` !== before || first.version().get(replica) !== (sequence || undefined)) {
        return `a rejected update changed the text: ${error.message}`;
      }
      continue;
    }
    taken.push(update);
    const end = first.version().get(replica) ?? 0;
    for (let event = sequence; event < end; event += 1) names.push({ replica, sequence: event });
  }
  return compare(first, taken, below);
}

function compare(
  first: Text,
  taken: readonly Uint8Array[],
  below: (count: number) => number,
): string | undefined {
  const shuffled = new Text({ replica: 101 });
  const order = [...taken];
  while (order.length > 0) shuffled.apply(order.splice(below(order.length), 1)[0] as Uint8Array);
  const joined = new Text({ replica: 102 });
  joined.apply(first.updateSince());
  const copies = [first, shuffled, joined, Text.load(first.save(), { replica: 103 })];
  for (let round = 0; round < 2; round += 1) {
    const texts = copies.map((copy) => `${copy} ${[...copy.version()].sort()} ${copy.pending}`);
    if (new Set(texts).size > 1) return `replicas differ: ${texts.join(' | ')}`;
    const updates = copies.map((copy) => copy.insert(below(copy.length + 1), '!'));
    for (const copy of copies) for (const update of updates) copy.apply(update);
  }
  return undefined;
}
