import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import * as documents from '../../src/document.ts';
import { mergeUpdates, pruning, Text, Undo } from '../../src/index.ts';

const schema = { todos: documents.list({ title: '' }), note: documents.text() };

/** A text or a document, with an edit that a number selects. */
interface Subject {
  readonly crdt: Pick<Text, 'apply' | 'updateSince' | 'version' | 'prune' | 'pending'>;
  edit(choice: number): Uint8Array;
  read(): unknown;
}

function openText(replica: number, maxPendingBytes = 2 ** 20): Subject {
  const crdt = new Text({ replica, pruning, maxPendingBytes });
  const undo = replica === 1 ? new Undo(crdt) : undefined;
  const edit = (choice: number): Uint8Array => {
    if (choice % 7 === 0 && undo) return Buffer.concat(undo.undo());
    if (choice % 4 === 0 && crdt.length > 0) return crdt.delete(choice % crdt.length);
    return crdt.insert(choice % 3 ? crdt.length : 0, String(choice));
  };
  return { crdt, edit, read: () => crdt.toString() };
}

function openDocument(replica: number, maxPendingBytes = 2 ** 20): Subject {
  const options = { replica, schema, pruning: documents.pruning, maxPendingBytes, maxUndoSteps: 1 };
  const crdt = new documents.Document(options);
  const edit = (choice: number): Uint8Array => {
    if (choice % 7 === 0) return crdt.undo();
    return crdt.change(({ todos, note }) => {
      if (choice % 4 === 0 && todos.length > 0) todos.delete(choice % todos.length);
      else if (choice % 3 === 0) note.insert(0, String(choice));
      else todos.push({ title: String(choice) });
    });
  };
  return { crdt, edit, read: () => crdt.value };
}

describe.each([
  ['a text', openText, mergeUpdates],
  ['a document', openDocument, documents.mergeUpdates],
])('the merged updates of %s', (_name, open, merge) => {
  it('equal the updates in any order and grouping, and need no buffer', async () => {
    const steps = fc.array(fc.tuple(fc.nat(2), fc.nat(99), fc.nat(5), fc.nat()), { maxLength: 60 });
    await fc.assert(
      fc.property(steps, (steps) => {
        const replicas = [open(1), open(2), open(3)];
        const stored: [order: number, update: Uint8Array][] = [];
        for (const [writer, choice, source, order] of steps) {
          const { crdt, edit } = replicas[writer]!;
          const synced = replicas[source]?.crdt.updateSince(crdt.version());
          if (synced) crdt.apply(synced);
          stored.push([order, edit(choice)]);
          if (synced && choice % 2) stored.push([order >> 1, synced]);
        }
        const expected = open(8);
        for (const [, update] of stored) expected.crdt.apply(update);
        const updates = stored.sort(([a], [b]) => a - b).map(([, update]) => update);
        const actual = open(9, 1);
        actual.crdt.apply(merge([merge(updates.slice(0, 10)), ...updates.slice(8)]));
        expect(actual.read()).toEqual(expected.read());
        expect(actual.crdt.version()).toEqual(expected.crdt.version());
      }),
      { seed: 1, numRuns: 150 },
    );
  });

  it('are smaller than the updates, and hold a repeated one once', () => {
    const writer = open(2 ** 31);
    const updates = Array.from({ length: 100 }, () => writer.edit(1));
    const merged = merge(updates);
    expect(merged.length).toBeLessThan(0.8 * Buffer.concat(updates).length);
    expect(merge([...updates, ...updates])).toEqual(merged);
  });

  it('do not grow when each one repeats all earlier edits', () => {
    const writer = open(2);
    let stored = merge([]);
    for (let save = 1; save <= 60; save += 1) {
      for (const choice of [1, 2, save % 5 ? 5 : 4, 1]) writer.edit(choice);
      stored = merge([stored, writer.crdt.updateSince()]);
    }
    expect(stored.length).toBeLessThan(1.2 * writer.crdt.updateSince().length);
    const reader = open(3);
    reader.crdt.apply(stored);
    expect(reader.read()).toEqual(writer.read());
  });

  it('start with the newest snapshot', () => {
    const writer = open(2);
    const updates: Uint8Array[] = [];
    for (let round = 0; round < 3; round += 1) {
      updates.push(writer.edit(1), writer.edit(2), writer.edit(5));
      expect(writer.crdt.prune(new Map())).toBeGreaterThan(0);
      updates.push(writer.crdt.updateSince(), writer.edit(1));
    }
    const reader = open(3);
    reader.crdt.apply(merge(updates.slice(3).reverse()));
    expect([reader.read(), reader.crdt.pending]).toEqual([writer.read(), 0]);
  });

  it('still reveal two writers with one replica id', () => {
    const merged = merge([open(2).edit(1), open(2).edit(2)]);
    expect(() => open(3).crdt.apply(merged)).toThrow(
      expect.objectContaining({ code: 'CRDT_REPLICA_TAKEN' }),
    );
  });

  it('are rejected if one is truncated', () => {
    expect(() => merge([open(2).edit(11).slice(0, -1)])).toThrow(
      expect.objectContaining({ code: 'CRDT_MALFORMED' }),
    );
  });
});

it('overlapping saves of a text, cut anywhere, merge to the size of one', async () => {
  const keys = fc.array(fc.tuple(fc.nat(3), fc.boolean(), fc.nat(40)), { maxLength: 60 });
  await fc.assert(
    fc.property(keys, (keys) => {
      const text = new Text({ replica: 1 });
      const saves: Uint8Array[] = [];
      for (const [key, isSaved, from] of keys) {
        if (key === 0 && text.length > 0) text.delete(text.length - 1);
        else text.insert(text.length, key === 1 ? '😀' : 'a');
        if (isSaved) saves.push(text.updateSince(new Map([[1, from % 2 ? from : 0]])));
      }
      const merged = mergeUpdates([...saves, text.updateSince()]);
      const reader = new Text({ replica: 2 });
      reader.apply(merged);
      expect(reader.toString()).toBe(text.toString());
      // A save that starts in the middle keeps its checksum, and with it a segment's header.
      expect(merged.length).toBeLessThanOrEqual(text.updateSince().length + 12 * saves.length);
    }),
    { seed: 1, numRuns: 200 },
  );
});
