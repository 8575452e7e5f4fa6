import { expect, it } from 'vitest';
import { Document } from '../../src/document.ts';
import { gCounter, replicaIdOf, Text } from '../../src/index.ts';
import { DeltaReplica } from '../../src/sync.ts';

// Saved documents contain these ids, so the hash must never change.
it('a name stands for its FNV-1a hash, in a text and a document', () => {
  expect([replicaIdOf('a'), replicaIdOf('foobar'), replicaIdOf(7)]).toEqual([
    0xe40c292c, 0xbf9cf968, 7,
  ]);
  const replicas = [
    new Text({ replica: 'a' }),
    new Document({ replica: 'a', schema: { title: '' } }),
    new Document({ replica: 1, schema: { title: '' } }).withNewReplicaId({ replica: 'a' }),
  ];
  expect(replicas.map(({ replica }) => replica)).toEqual(Array(3).fill(0xe40c292c));
});

it('a DeltaReplica that restarts empty under its name loses no count', () => {
  const start = (replica: string) => new DeltaReplica({ replica, type: gCounter });
  const peer = start('b');
  for (const node of [start('a'), start('a')]) {
    node.change((state, replica) => gCounter.mutators.increment(state, replica, 5));
    peer.apply(node.updateSince());
  }
  expect(peer.value).toBe(10);
});

it('named replicas converge, and one continues under its name after loading', () => {
  const [a, b] = [new Text({ replica: 'a' }), new Text({ replica: 'b' })];
  b.apply(a.insert(0, 'one'));
  const restarted = Text.load(a.save(), { replica: 'a' });
  b.apply(restarted.insert(3, ' two'));
  expect([b.toString(), b.version().size]).toEqual(['one two', 1]);
});

it('an empty name is rejected, and so is the current name as a new id', () => {
  expect(() => new Text({ replica: '' })).toThrow('replica');
  const document = new Document({ replica: 'a', schema: { title: '' } });
  expect(() => document.withNewReplicaId({ replica: 'a' })).toThrow('must be a new id');
});
