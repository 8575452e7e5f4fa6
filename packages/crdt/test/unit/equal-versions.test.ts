/** Two writers with one replica id, whose versions are equal, sync by `updateSince`. */
import { describe, expect, it } from 'vitest';
import { Document, text } from '../../src/document.ts';
import { Text } from '../../src/index.ts';

const schema = { note: text() };

const openDocument = (replica: number, saved?: Uint8Array) => {
  const copy = saved
    ? Document.load(saved, { replica, schema })
    : new Document({ replica, schema });
  return { copy, type: (word: string) => copy.change(({ note }) => note.insert(0, word)) };
};
const openText = (replica: number, saved?: Uint8Array) => {
  const copy = saved ? Text.load(saved, { replica }) : new Text({ replica });
  return { copy, type: (word: string) => copy.insert(0, word) };
};

describe.each([
  ['Document', openDocument],
  ['Text', openText],
])('the writer of a %s', (_, open) => {
  /** Returns a peer, and a writer that has restarted from before the edits `lost`, and made `others`. */
  function restart(lost: readonly string[], others: readonly string[]) {
    const [first, peer] = [open(1), open(2)];
    peer.copy.apply(first.type('start'));
    const restarted = open(1, first.copy.save());
    for (const word of lost) peer.copy.apply(first.type(word));
    for (const word of others) restarted.type(word);
    expect(restarted.copy.version()).toEqual(peer.copy.version());
    return { peer: peer.copy, restarted: restarted.copy };
  }
  const TAKEN = expect.objectContaining({ code: 'CRDT_REPLICA_TAKEN' });

  it.each([
    ['last edits differ', ['a'], ['b']],
    ['last edits are equal, but earlier ones differ', ['a', 'x', 'y'], ['b', 'x', 'y']],
  ])('is noticed if its %s', (_, lost, others) => {
    const { peer, restarted } = restart(lost, others);
    expect(() => peer.apply(restarted.updateSince(peer.version()))).toThrow(TAKEN);
  });

  it('is noticed after it has stored its edits, and restarted once more', () => {
    const { peer, restarted } = restart(['a'], ['b']);
    const { copy } = open(1, restarted.save());
    copy.updateSince();
    expect(() => peer.apply(copy.updateSince(peer.version()))).toThrow(TAKEN);
  });

  it('repeats its edits only once, and never in a bounded update', () => {
    const { peer, restarted } = restart(['a'], ['a']);
    expect(restarted.updateSince(peer.version(), 1_000)).toHaveLength(0);
    peer.apply(restarted.updateSince(peer.version()));
    expect(restarted.updateSince(peer.version())).toHaveLength(0);
  });
});
