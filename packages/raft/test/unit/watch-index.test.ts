import { expect, it } from 'vitest';
import { WatchIndex } from '../../src/coordination/watch-index.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

it('an event reaches the watchers of its prefixes, in the order of subscription', () => {
  const index = new WatchIndex();
  const called: string[] = [];
  const watch = (prefix: string) => index.add(bytes(prefix), () => called.push(prefix));
  const [stop] = ['ab', 'b', '', 'abc', 'a', 'abcd'].map(watch);
  const deleted = { type: 'delete', key: bytes('abc'), version: 1, grownBytes: undefined } as const;
  index.emit(deleted);
  expect(called.splice(0)).toEqual(['ab', '', 'abc', 'a']);
  stop!();
  watch('ab');
  // Unsubscribing again must not remove the new watcher of the same prefix.
  stop!();
  index.emit({ type: 'reset' });
  expect(called).toEqual(['b', '', 'abc', 'a', 'abcd', 'ab']);
});
