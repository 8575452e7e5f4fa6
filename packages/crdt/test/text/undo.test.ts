import { simulation } from '@ds/sim/vitest';
import { describe, expect, it } from 'vitest';
import { anchorAt, Presence, positionOf, Text, Undo } from '../../src/index.ts';
import { undoAlone, undoAmongOthers } from './undo-histories.ts';

function pair(): { alice: Text; bob: Text; sync(): void } {
  const alice = new Text({ replica: 1 });
  const bob = new Text({ replica: 2 });
  const sync = (): void => {
    alice.apply(bob.updateSince(alice.version()));
    bob.apply(alice.updateSince(bob.version()));
    expect(alice.toString()).toBe(bob.toString());
  };
  return { alice, bob, sync };
}

async function judge(verdict: string | undefined): Promise<void> {
  if (verdict !== undefined) throw new Error(verdict);
}

describe('undo', () => {
  it('undoes a local insertion around text that another user typed into it', () => {
    const { alice, bob, sync } = pair();
    const undo = new Undo(alice);
    undo.insert(0, 'hello world');
    sync();
    bob.insert(5, ' big');
    sync();
    for (const update of undo.undo()) bob.apply(update);
    sync();
    expect(bob.toString()).toBe(' big');
    undo.redo();
    sync();
    expect(bob.toString()).toBe('hello big world');
  });

  it('restores deleted text on both sides of a concurrent insertion', () => {
    const { alice, bob, sync } = pair();
    alice.insert(0, 'abcdef');
    sync();
    const undo = new Undo(alice);
    undo.delete(1, 4);
    bob.insert(3, 'X');
    sync();
    expect(alice.toString()).toBe('aXf');
    undo.undo();
    sync();
    expect(bob.toString()).toBe('abcXdef');
    undo.redo();
    sync();
    expect(bob.toString()).toBe('aXf');
    undo.undo();
    sync();
    expect(bob.toString()).toBe('abcXdef');
  });

  it('undoes through edits of text that was deleted and restored', () => {
    const { alice, sync } = pair();
    const undo = new Undo(alice);
    const seen: string[] = [''];
    const edits = [
      () => undo.insert(0, 'one two'),
      () => undo.delete(0, 4),
      () => undo.insert(3, ' three'),
      () => undo.delete(2, 3),
    ];
    for (const edit of edits) {
      edit();
      undo.closeGroup();
      seen.push(alice.toString());
    }
    for (let round = 0; round < 3; round += 1) {
      for (const text of seen.slice(0, -1).toReversed()) {
        undo.undo();
        expect(alice.toString()).toBe(text);
      }
      expect(undo.canUndo).toBe(false);
      for (const text of seen.slice(1)) {
        undo.redo();
        expect(alice.toString()).toBe(text);
      }
      expect(undo.canRedo).toBe(false);
    }
    sync();
  });

  it('text deleted by two users stays deleted until both undo', () => {
    const { alice, bob, sync } = pair();
    alice.insert(0, 'one two');
    sync();
    const [hers, his] = [new Undo(alice), new Undo(bob)];
    hers.delete(0, 4);
    his.delete(2, 5);
    sync();
    expect(`${alice}`).toBe('');
    hers.undo();
    sync();
    expect(`${bob}`).toBe('on');
    his.undo();
    sync();
    expect(`${bob}`).toBe('one two');
    hers.redo();
    sync();
    expect(`${bob}`).toBe('two');
  });

  it('an undone insertion stays hidden when another user undoes its deletion', () => {
    const { alice, bob, sync } = pair();
    const [hers, his] = [new Undo(alice), new Undo(bob)];
    hers.insert(0, 'abc');
    sync();
    his.delete(0, 3);
    his.insert(0, 'xyz');
    his.closeGroup();
    sync();
    hers.undo();
    his.undo();
    sync();
    expect(`${alice}`).toBe('');
    hers.redo();
    sync();
    expect(`${bob}`).toBe('abc');
    expect(hers.redo()).toEqual([]);
  });

  it('anchors return to their positions with the restored characters', () => {
    const { alice, bob, sync } = pair();
    alice.insert(0, 'one two three');
    sync();
    const remark = anchorAt(bob, 4, 'right');
    const undo = new Undo(alice);
    undo.delete(0, 8);
    sync();
    expect(positionOf(bob, remark)).toBe(0);
    undo.undo();
    sync();
    expect(positionOf(bob, remark)).toBe(4);
  });

  it('undoing and redoing a large paste takes a few bytes', () => {
    const { alice, bob, sync } = pair();
    const undo = new Undo(alice);
    undo.insert(0, 'lorem ipsum '.repeat(10_000));
    sync();
    for (let round = 0; round < 3; round += 1) {
      for (const length of [0, 120_000]) {
        const [update = new Uint8Array(0), ...rest] = length === 0 ? undo.undo() : undo.redo();
        expect(rest).toEqual([]);
        expect(update.length).toBeLessThanOrEqual(16);
        bob.apply(update);
        expect([alice.length, bob.length]).toEqual([length, length]);
      }
    }
    expect(`${bob}`).toBe('lorem ipsum '.repeat(10_000));
  });

  simulation(
    'undoing everything restores the initial text, and redoing everything the final one',
    { seeds: 1500 },
    (seed) => judge(undoAlone(seed)),
  );

  simulation(
    'with several users, visibility follows their undos and a letter never changes position',
    { seeds: 1500 },
    (seed) => judge(undoAmongOthers(seed)),
  );

  it('drops the oldest groups beyond maxGroups', () => {
    const { alice } = pair();
    const undo = new Undo(alice, { maxGroups: 2 });
    for (const letter of 'abc') {
      undo.insert(alice.length, letter);
      undo.closeGroup();
    }
    while (undo.canUndo) undo.undo();
    expect(alice.toString()).toBe('a');
    expect(() => new Undo(alice, { maxGroups: 0 })).toThrow(RangeError);
  });
});

describe('presence', () => {
  it('tracks remote cursors across edits until their users leave', () => {
    const { alice, bob, sync } = pair();
    alice.insert(0, 'hello');
    sync();
    const here = new Presence<string>(alice);
    const there = new Presence<string>(bob);
    const message = there.announce('Bob', { anchor: 1, head: 3 }, 100);
    expect(here.receive(message, 5)).toBe(true);
    expect(here.receive(message, 5)).toBe(false);
    alice.insert(0, '>> ');
    expect(here.others(10)).toEqual([
      { replica: 2, user: 'Bob', selection: { anchor: 4, head: 6 } },
    ]);
    expect(here.receive(there.leave(100), 11)).toBe(true);
    expect(here.receive(message, 12)).toBe(false);
    expect(here.others(12)).toEqual([]);
  });

  it('expires silent replicas, and never exceeds maxReplicas', () => {
    const { alice, bob } = pair();
    const here = new Presence<string>(alice, { maxAgeMs: 10, maxReplicas: 1 });
    here.receive(new Presence<string>(bob).announce('Bob', undefined, 1), 0);
    expect(here.others(10)).toHaveLength(1);
    expect(here.others(11)).toEqual([]);
    here.receive(new Presence<string>(bob).announce('Bob', undefined, 1), 20);
    const carol = new Presence<string>(new Text({ replica: 3 }));
    here.receive(carol.announce('Carol', undefined, 1), 20);
    expect(here.others(20).map(({ user }) => user)).toEqual(['Carol']);
  });
});
