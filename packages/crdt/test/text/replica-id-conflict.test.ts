import { describe, expect, it } from 'vitest';
import { CrdtError, Text, Undo } from '../../src/index.ts';

function takenBy(act: () => void): number | undefined {
  try {
    act();
  } catch (error) {
    expect(error).toBeInstanceOf(CrdtError);
    expect((error as CrdtError).code).toBe('CRDT_REPLICA_TAKEN');
    return (error as CrdtError).replica;
  }
  return undefined;
}

describe('a replica id conflict', () => {
  it('is reported to both writers, and nothing is lost when one takes a new id', () => {
    const first = new Text({ replica: 7 });
    const server = new Text({ replica: 1 });
    server.apply(first.insert(0, 'one two'));
    const second = Text.load(first.save(), { replica: 7 });
    server.apply(first.insert(7, ' three'));
    const late = second.insert(0, 'zero ');
    expect(takenBy(() => server.apply(late))).toBe(7);
    expect(takenBy(() => second.apply(server.updateSince()))).toBe(7);
    const renewed = second.withNewReplicaId({ replica: 8 });
    renewed.apply(server.updateSince(renewed.version()));
    server.apply(renewed.updateSince(server.version()));
    first.apply(server.updateSince(first.version()));
    expect([`${renewed}`, `${server}`, `${first}`]).toEqual(Array(3).fill('zero one two three'));
    expect(() => second.withNewReplicaId({ replica: 7 })).toThrow(RangeError);
  });

  it('is not reported for duplicated updates, however they are split', () => {
    const author = new Text({ replica: 7 });
    const undo = new Undo(author);
    const reader = new Text({ replica: 8 });
    const updates = [undo.insert(0, 'hello world, hello')];
    for (const at of [4, 3, 2, 2, 2, 5]) updates.push(undo.delete(at, 1));
    updates.push(undo.delete(0, 3), undo.insert(2, 'π'), ...undo.undo(), ...undo.redo());
    for (const update of [...updates, ...updates]) reader.apply(update);
    for (const count of [0, 3, 19, 21, 24]) reader.apply(author.updateSince(new Map([[7, count]])));
    for (const update of updates) author.apply(update);
    expect(`${reader}`).toBe(`${author}`);
  });
});
