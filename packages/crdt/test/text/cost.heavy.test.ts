/**
 * A small update must cause little work, even from a malicious sender. Work is counted in span tree
 * steps, not in time. No honest replica would send these updates.
 */
import { seededRandom } from '@ds/sim';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { ByteWriter } from '../../src/encoding/bytes.ts';
import { Text } from '../../src/index.ts';
import { DELETE, INSERT, type OperationKind, REVERT } from '../../src/text/operation-log.ts';
import { SpanTree } from '../../src/text/span-tree.ts';
import { type EventId, writeSegment } from '../../src/text/update.ts';

const EDITS = 2000;

/** Returns a text with a fragmented history. */
function worn(): Text {
  const random = seededRandom(1, 'worn');
  const text = new Text({ replica: 0 });
  text.insert(0, 'x'.repeat(1000));
  for (let edit = 0; edit < EDITS; edit += 1) {
    text.insert(Math.floor(random() * text.length), 'word');
  }
  return text;
}

class Hostile {
  readonly writer: ByteWriter = new ByteWriter();
  readonly below: (count: number) => number;

  constructor() {
    const random = seededRandom(2, 'hostile');
    this.below = (count) => Math.floor(random() * count);
  }

  /** Appends a one-event segment by `replica` with the given `parents`. */
  add(
    replica: number,
    sequence: number,
    kind: OperationKind,
    parents: readonly EventId[] | undefined,
    { offset = 0, count = 1 } = {},
  ): void {
    const text = kind === INSERT ? '!' : '';
    writeSegment(this.writer, { replica, sequence, kind, offset, count, text, parents });
  }
}

type Attack = (hostile: Hostile, nth: number, text: Text, count: number) => void;

const first = (sequence: number): EventId[] => [{ replica: 0, sequence }];

const attacks: Readonly<Record<string, Attack>> = {
  'with ever older parents': (hostile, nth, { edits }, count) =>
    hostile.add(10 + nth, 0, INSERT, first(edits - 1 - Math.floor((nth * edits) / count))),
  'with arbitrary parents': (hostile, nth, { edits }) =>
    hostile.add(10 + nth, 0, INSERT, first(hostile.below(edits))),
  'that alternate between two concurrent branches': (hostile, nth, { edits, length }) => {
    for (const replica of [10, 11]) {
      const parents = nth === 0 ? first(edits - 1) : undefined;
      const offset = nth === 0 ? length >> 1 : nth % 2 === 0 ? nth : -nth;
      hostile.add(replica, nth, INSERT, parents, { offset });
    }
  },
  'next to old undo promises': (hostile, nth, { edits }) => {
    hostile.add(10 + 2 * nth, 0, REVERT, first(0), { count: 0 });
    hostile.add(11 + 2 * nth, 0, INSERT, first(edits >> 1));
  },
};

/** Counts the span visits while a text applies the update of `attack`. */
function stepsOf(attack: Attack, count: number): number {
  const text = worn();
  const hostile = new Hostile();
  for (let nth = 0; nth < count; nth += 1) attack(hostile, nth, text, count);
  const steps = vi.spyOn(SpanTree.prototype, 'isolate');
  text.apply(hostile.writer.take());
  text.charactersAt(0, 1);
  return steps.mock.calls.length;
}

describe('the work for an update', () => {
  afterEach(() => {
    vi.restoreAllMocks();
  });

  it.each(Object.entries(attacks))('grows linearly with its size: edits %s', (_, attack) => {
    const few = stepsOf(attack, 100);
    vi.restoreAllMocks();
    const many = stepsOf(attack, 1000);
    // Allow a few passes over the history, plus a few steps per edit.
    expect(few).toBeLessThan(10 * EDITS);
    expect(many).toBeLessThan(few + 10 * 1000);
  });

  it('does not depend on how many characters it deletes', () => {
    const text = new Text({ replica: 0 });
    text.insert(0, 'x'.repeat(1_000_000));
    const hostile = new Hostile();
    const parents = first(text.edits - 1);
    for (let replica = 1; replica <= 1200; replica += 1) {
      hostile.add(replica, 0, DELETE, parents, { count: text.length });
    }
    const steps = vi.spyOn(SpanTree.prototype, 'isolate');
    text.apply(hostile.writer.take());
    expect(steps.mock.calls.length).toBeLessThan(3 * 1200);
    // More than 2^30 characters were deleted in total, and no counter overflows.
    const loaded = Text.load(text.save(), { replica: 5000 });
    const joined = new Text({ replica: 5001 });
    joined.apply(loaded.updateSince());
    joined.apply(loaded.insert(0, 'still writing'));
    expect(`${joined}`).toBe('still writing');
  });

  it('of a large paste does not allocate a string per character', () => {
    const [alice, bob] = [new Text({ replica: 0 }), new Text({ replica: 1 })];
    const pasted = 'a paste 👷 '.repeat(100_000);
    const update = alice.insert(0, pasted);
    const strings = vi.spyOn(String, 'fromCodePoint');
    bob.apply(update);
    expect(strings.mock.calls.length).toBeLessThan(1000);
    expect(bob.toString() === pasted).toBe(true);
  });
});
