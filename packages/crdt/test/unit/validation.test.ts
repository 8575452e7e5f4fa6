import { sweepValidation } from '@ds/internal/sweep';
import * as crdt from '../../src/index.ts';
import * as laws from '../../src/laws.ts';

const { gCounter, Text, orSet, Undo, Presence } = crdt;

function written(): crdt.Text {
  const text = new Text({ replica: 7 });
  text.insert(0, 'hello');
  return text;
}

function undoing(): crdt.Text {
  const text = new Text({ replica: 7 });
  new Undo(text).insert(0, 'hello');
  return text;
}

const quiet = { toEqual: () => {} };
const runner = { describe: () => {}, it: () => {}, expect: () => quiet };
/** A custom type may have additional properties. */
const anyKey = ['0', '0.mutators', '0.storeType'];
const none = { args: () => [] };

sweepValidation(crdt, {
  CausalContext: 'part of a state, and modified only by its type',
  CrdtError: 'constructed only by this package',
  encode: { args: () => [gCounter, [7, 3]], anyKey },
  decode: { args: () => [gCounter, crdt.encode(gCounter, [7, 3])], anyKey },
  replicaIdOf: { args: () => ['a'] },
  mergeUpdates: { args: () => [[written().updateSince()]] },
  gSet: none,
  twoPhaseSet: none,
  orSet: none,
  lwwElementSet: none,
  lwwMap: none,
  lwwRegister: none,
  mvRegister: none,
  orderedList: none,
  orMap: { args: () => [orSet()], anyKey },
  anchorAt: { args: () => [written(), 2, 'left'] },
  positionOf: {
    args: () => [written(), { side: 'left', character: { replica: 7, sequence: 1 } }],
    anyKey: ['1', '1.character'],
  },
  Text: {
    args: () => [{ replica: 7, maxPendingBytes: 1000, pruning: crdt.pruning }],
    anyKey: ['0.pruning'],
    methods: {
      insert: { args: () => [0, 'word'] },
      delete: { args: () => [0, 0] },
      slice: { args: () => [0, 0] },
      apply: { args: () => [written().updateSince()] },
      version: none,
      updateSince: { args: () => [new Map([[7, 3]]), 100] },
      at: { args: () => [new Map()] },
      prune: { args: () => [new Map([[8, new Map([[7, 0]])]])] },
      charactersAt: { args: () => [0, 0] },
      locate: { args: () => [{ replica: 7, sequence: 3 }, 1], anyKey: ['0'] },
      onChange: { args: () => [() => {}] },
      keep: { args: () => [{}, 0], anyKey: ['0'] },
      save: none,
    },
  },
  Undo: {
    args: () => [undoing(), { maxGroups: 3 }],
    methods: { insert: { args: () => [0, 'word'] }, delete: { args: () => [0, 1] }, undo: none },
  },
  Presence: {
    args: () => [written(), { maxAgeMs: 9, maxReplicas: 3 }],
    methods: {
      announce: { args: () => ['Ada', { anchor: 1, head: 3 }, 5], anyKey: ['1'] },
      leave: { args: () => [5] },
      receive: {
        args: () => [new Presence(new Text({ replica: 8 })).announce('Ben', undefined, 5), 5],
        anyKey: ['0'],
      },
      others: { args: () => [5] },
    },
  },
});

sweepValidation(laws, {
  crdtLaws: {
    args: () => [
      runner,
      { name: 'sets', type: orSet<number>(), change: () => orSet<number>().initial(), runs: 1 },
    ],
    anyKey: ['0', '1.type', '1.type.mutators', '1.type.storeType'],
  },
});
