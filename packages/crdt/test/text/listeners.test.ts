import { describe, expect, it } from 'vitest';
import { Text, type TextChange } from '../../src/index.ts';

/** What Bob has not heard of: Alice deletes all, and types. He has typed into it twice. */
function apart(): { alice: Text; bob: Text; updates: Uint8Array[] } {
  const [alice, bob] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
  bob.apply(alice.insert(0, 'abcdefghij'));
  const updates = [alice.delete(0, 10)];
  bob.insert(5, 'MID');
  bob.insert(2, 'x');
  updates.push(alice.insert(0, 'new'));
  return { alice, bob, updates };
}

function sync(alice: Text, bob: Text): void {
  alice.apply(bob.updateSince(alice.version()));
  bob.apply(alice.updateSince(bob.version()));
}

/** An editor, which does what it is told. */
function follow(text: Text): () => string {
  let shown = text.toString();
  text.onChange(({ position, deleted, inserted }: TextChange) => {
    shown = shown.slice(0, position) + inserted + shown.slice(position + deleted);
  });
  return () => shown;
}

describe('a listener of a text', () => {
  it('that throws keeps neither the update nor the others from hearing of it', () => {
    const { alice, bob, updates } = apart();
    const stop = bob.onChange(() => {
      throw new Error('a broken listener');
    });
    const shown = follow(bob);
    for (const update of updates) expect(() => bob.apply(update)).toThrow('a broken listener');
    expect(shown()).toBe(bob.toString());
    stop();
    sync(alice, bob);
    expect(bob.toString()).toBe(alice.toString());
    expect(bob.toString()).toBe('newxMID');
  });

  it('that throws does not lose an edit made here: the next update holds it', () => {
    const [alice, bob] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    const stop = alice.onChange(() => {
      throw new Error('a broken listener');
    });
    expect(() => alice.insert(0, 'milk')).toThrow('a broken listener');
    stop();
    bob.apply(alice.insert(4, ' and tea'));
    expect(bob.toString()).toBe('milk and tea');
  });

  it('may edit the text, and all hear of everything in its order', () => {
    const { alice, bob, updates } = apart();
    bob.onChange((_, origin) => {
      if (origin === 'remote') bob.insert(0, '!');
    });
    const shown = follow(bob);
    for (const update of updates) bob.apply(update);
    expect(shown()).toBe(bob.toString());
    sync(alice, bob);
    expect(bob.toString()).toBe(alice.toString());
    expect(shown()).toBe(bob.toString());
  });
});
