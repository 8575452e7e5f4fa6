import { describe, expect, it } from 'vitest';
import { Text, Undo } from '../../src/index.ts';
import { type NaiveEvent, NaiveText } from '../naive/naive-text.ts';
import {
  type Concurrent,
  type Conformance,
  present,
  readTrace,
  type Sequential,
} from './traces.ts';

function replay({ txns }: Sequential, text: Text): Uint8Array[] {
  const updates: Uint8Array[] = [];
  for (const { patches } of txns) {
    for (const [position, deleted, inserted] of patches) {
      if (deleted > 0) updates.push(text.delete(position, deleted));
      if (inserted !== '') updates.push(text.insert(position, inserted));
    }
  }
  return updates;
}

describe.skipIf(!present)('recorded editing sessions', { timeout: 300_000 }, () => {
  it.each(['automerge-paper', 'sveltecomponent', 'friendsforever_flat'])(
    '%s ends in its text: typed, from updates, from one update, and from the archive',
    (name) => {
      const trace = readTrace<Sequential>(name);
      const author = new Text({ replica: 123_456_789 });
      const updates = replay(trace, author);
      expect(author.toString()).toBe(trace.endContent);
      const reader = new Text({ replica: 2 });
      for (const update of updates) reader.apply(update);
      expect(reader.toString()).toBe(trace.endContent);
      const late = new Text({ replica: 3 });
      late.apply(reader.updateSince());
      expect(late.toString()).toBe(trace.endContent);
      const archive = author.save();
      const loaded = Text.load(archive, { replica: 4 });
      expect(loaded.toString()).toBe(trace.endContent);
      expect(loaded.updateSince()).toEqual(author.updateSince());
      expect(loaded.save()).toEqual(archive);
    },
  );

  it.each(['automerge-paper', 'sveltecomponent', 'friendsforever_flat'])(
    '%s: 40 edits are undone and redone at the start, middle and end',
    (name) => {
      const edits = readTrace<Sequential>(name).txns.flatMap(({ patches }) => patches);
      const text = new Text({ replica: 1 });
      const reader = new Text({ replica: 2 });
      const undo = new Undo(text, { maxGroups: 40 });
      const looks = [0, 0.3, 0.6, 0.9, 1].map((part) => {
        return Math.max(40, Math.floor(part * edits.length));
      });
      const texts: string[] = [];
      for (const [index, [position, deleted, inserted]] of edits.entries()) {
        const isNear = looks.some((look) => index < look && index >= look - 40);
        if (isNear) texts.push(text.toString());
        if (deleted > 0) reader.apply(undo.delete(position, deleted));
        if (inserted !== '') reader.apply(undo.insert(position, inserted));
        undo.closeGroup();
        if (!looks.includes(index + 1)) continue;
        texts.push(text.toString());
        const back = texts.slice(0, -1).toReversed();
        for (const [step, expected] of [
          ...back.map((before) => ['undo', before] as const),
          ...texts.slice(1).map((after) => ['redo', after] as const),
        ]) {
          for (const update of undo[step]()) reader.apply(update);
          expect(text.toString() === expected).toBe(true);
          expect(reader.toString() === expected).toBe(true);
        }
        texts.length = 0;
      }
      const saved = Text.load(text.save(), { replica: 3 });
      expect(saved.updateSince()).toEqual(text.updateSince());
    },
  );

  it('friendsforever: 40 edits of each writer are undone and redone midway', () => {
    const trace = readTrace<Concurrent>('friendsforever');
    const txns = trace.txns.slice(0, 13_000);
    const { writers } = replayConcurrent({ ...trace, txns });
    const [first, second] = writers as [Text, Text];
    const meet = (): string => {
      first.apply(second.updateSince(first.version()));
      second.apply(first.updateSince(second.version()));
      expect(first.toString() === second.toString()).toBe(true);
      return first.toString();
    };
    const before = meet();
    const undos = writers.map((writer) => new Undo(writer));
    for (const { agent, patches } of trace.txns.slice(13_000, 13_080)) {
      for (const [position, deleted, inserted] of patches) {
        const undo = undos[agent] as Undo;
        const { length } = writers[agent] as Text;
        const from = Math.min(position, length);
        if (deleted > 0) undo.delete(from, Math.min(deleted, length - from));
        if (inserted !== '') undo.insert(from, inserted);
        undo.closeGroup();
      }
    }
    const after = meet();
    for (let round = 0; round < 2; round += 1) {
      for (const undo of undos) while (undo.canUndo) undo.undo();
      expect(meet() === before).toBe(true);
      for (const undo of undos) while (undo.canRedo) undo.redo();
      expect(meet() === after).toBe(true);
    }
  });

  it('keeps the whole history of the paper in 105 kB, a keystroke in 8 bytes on average', () => {
    const author = new Text({ replica: 2 ** 28 - 1 });
    const updates = replay(readTrace<Sequential>('automerge-paper'), author);
    expect(author.save().length).toBeLessThanOrEqual(105_000);
    const bytes = updates.reduce((sum, update) => sum + update.length, 0);
    expect(bytes / updates.length).toBeLessThanOrEqual(8);
  });

  it('friendsforever ends in its text for both writers and for a reader', () => {
    const trace = readTrace<Concurrent>('friendsforever');
    const { updates, writers } = replayConcurrent(trace);
    const reader = new Text({ replica: 7 });
    for (const update of updates.flat()) reader.apply(update);
    expect(reader.toString()).toBe(trace.endContent);
    for (const writer of writers) {
      writer.apply(reader.updateSince(writer.version()));
      expect(writer.toString()).toBe(trace.endContent);
    }
    expect(Text.load(reader.save(), { replica: 8 }).updateSince()).toEqual(reader.updateSince());
  });

  it('500 histories with edits at one place end in the order of FugueMax', () => {
    const histories = readTrace<Conformance[]>('conformance-500');
    expect(histories).toHaveLength(500);
    const ends = histories.map((history) => replayConformance(history));
    expect(ends.map(({ ours }) => ours)).toEqual(histories.map(({ endContent }) => endContent));
    expect(ends.map(({ naive }) => naive)).toEqual(histories.map(({ endContent }) => endContent));
  });
});

/** Replays two writers, each of which applies exactly the parents that its transactions list. */
function replayConcurrent({ txns }: Concurrent): { updates: Uint8Array[][]; writers: Text[] } {
  const writers = [new Text({ replica: 1 }), new Text({ replica: 2 })];
  const applied = writers.map(() => new Set<number>());
  const updates: Uint8Array[][] = [];
  for (const [index, { parents, agent, patches }] of txns.entries()) {
    const writer = writers[agent] as Text;
    const known = applied[agent] as Set<number>;
    const missing: number[] = [];
    for (const rest = [...parents]; rest.length > 0;) {
      const parent = rest.pop() as number;
      if (known.has(parent)) continue;
      known.add(parent);
      missing.push(parent);
      rest.push(...(txns[parent]?.parents ?? []));
    }
    missing.sort((a, b) => a - b);
    for (const parent of missing) for (const update of updates[parent] ?? []) writer.apply(update);
    known.add(index);
    updates.push(replay({ endContent: '', txns: [{ patches }] }, writer));
  }
  return { updates, writers };
}

/**
 * An agent in these traces edits several branches concurrently, which a replica cannot do. Each
 * transaction therefore gets its own replica id, ordered by agent.
 */
function replayConformance({ txns }: Conformance): { ours: string; naive: string } {
  const agents = [...new Set(txns.map(({ agent }) => agent))].sort();
  const naive = new NaiveText();
  const known: Set<string>[] = [];
  const updates: Uint8Array[] = [];
  for (const [index, { span, parents, agent, ops }] of txns.entries()) {
    const replica = agents.indexOf(agent) * 1000 + index;
    const text = new Text({ replica });
    const past = new Set(parents.flatMap((parent) => [...(known[parent] ?? [])]));
    for (let event = 0; event < span[0]; event += 1) {
      if (past.has(`${event}`)) text.apply(updates[event] as Uint8Array);
    }
    let event = span[0];
    const step = (position: number, character: string | undefined): void => {
      const id = `${event}`;
      const sequence = event - span[0];
      const naiveEvent: NaiveEvent = {
        id,
        replica,
        sequence,
        known: new Set(past),
        position,
        character,
      };
      naive.apply(naiveEvent);
      updates[event] =
        character === undefined ? text.delete(position) : text.insert(position, character);
      past.add(id);
      known[event] = new Set(past);
      event += 1;
    };
    for (const [position, deleted, inserted] of ops) {
      for (let count = 0; count < deleted; count += 1) step(position, undefined);
      for (const [offset, character] of [...inserted].entries()) step(position + offset, character);
    }
  }
  const merged = new Text({ replica: 999_999 });
  for (const update of updates) merged.apply(update);
  return { ours: merged.toString(), naive: naive.toString() };
}
