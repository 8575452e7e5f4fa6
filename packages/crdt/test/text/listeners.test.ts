import { describe, expect, it } from 'vitest';
import { Text, type TextChange } from '../../src/index.ts';

/** Alice deletes everything and types, while Bob concurrently inserts twice. */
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

/** Simulates an editor that applies the reported changes. */
function follow(text: Text): () => string {
  let shown = text.toString();
  text.onChange(({ position, deleted, inserted }: TextChange) => {
    shown = shown.slice(0, position) + inserted + shown.slice(position + deleted);
  });
  return () => shown;
}

describe('a listener of a text', () => {
  it('that throws does not block the update or the other listeners', () => {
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

  it('that throws does not lose a local edit: the next update includes it', () => {
    const [alice, bob] = [new Text({ replica: 1 }), new Text({ replica: 2 })];
    const stop = alice.onChange(() => {
      throw new Error('a broken listener');
    });
    expect(() => alice.insert(0, 'milk')).toThrow('a broken listener');
    stop();
    bob.apply(alice.insert(4, ' and tea'));
    expect(bob.toString()).toBe('milk and tea');
  });

  it('may edit the text, and all listeners see every change in order', () => {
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
