/** A pruned text must behave like an unpruned one. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  type Anchor,
  anchorAt,
  CrdtError,
  positionOf,
  pruning,
  Text,
  Undo,
  type VersionVector,
} from '../../src/index.ts';
import { stableCut } from '../../src/text/causal-stability.ts';
import { BEGINNING, EventGraph } from '../../src/text/event-graph.ts';
import { RevertReach } from '../../src/text/reverts.ts';

const COPIES = 3;
const step = fc.record({
  who: fc.nat(COPIES - 1),
  action: fc.constantFrom(
    ...(['insert', 'insert', 'type', 'delete', 'backspace', 'merge', 'merge', 'merge'] as const),
    ...(['settle', 'settle', 'report', 'report', 'forget', 'forget', 'reload', 'names'] as const),
  ),
  at: fc.nat(1_000_000),
  from: fc.nat(COPIES - 1),
});

/** Runs `act` and returns the code of the error that it throws, if any. */
function codeOf(act: () => unknown): string | undefined {
  try {
    act();
    return undefined;
  } catch (error) {
    expect(error).toBeInstanceOf(CrdtError);
    return (error as CrdtError).code;
  }
}

/** A pruning replica, its unpruned twin, and the reports that the first has received. */
class Pair {
  readonly replica: number;
  prunes: Text;
  readonly keeps: Text;
  readonly reports: Map<number, VersionVector> = new Map();
  cursor = 0;
  forgotten = 0;
  readonly #versions: { known: VersionVector; text: string }[] = [];

  constructor(replica: number, others: readonly number[]) {
    this.replica = replica;
    this.prunes = new Text({ replica, pruning });
    this.keeps = new Text({ replica });
    for (const other of others) if (other !== replica) this.reports.set(other, new Map());
  }

  insert(position: number, word: string): void {
    this.prunes.insert(position, word);
    this.keeps.insert(position, word);
    this.cursor = position + word.length;
  }

  delete(position: number, count: number): void {
    this.prunes.delete(position, count);
    this.keeps.delete(position, count);
    this.cursor = position;
  }

  merge(other: Pair): void {
    this.prunes.apply(other.prunes.updateSince(this.prunes.version()));
    this.keeps.apply(other.keeps.updateSince(this.keeps.version()));
    this.cursor = Math.min(this.cursor, this.keeps.length);
  }

  check(): void {
    expect(this.prunes.toString()).toBe(this.keeps.toString());
    expect(this.prunes.length).toBe(this.keeps.length);
    expect([...this.prunes.version()].sort()).toEqual([...this.keeps.version()].sort());
    this.#versions.push({ known: this.keeps.version(), text: this.keeps.toString() });
  }

  checkNames(): void {
    const names = namesIn(this.prunes);
    expect(names).toEqual(namesIn(this.keeps));
    for (const [position, name] of names.entries()) {
      const [replica, sequence] = name.split(':').map(Number) as [number, number];
      const anchor: Anchor = { side: 'right', character: { replica, sequence } };
      expect(positionOf(this.prunes, anchor)).toBe(position);
    }
  }

  /** Checks that each earlier version reads as it did, or is rejected as pruned. */
  checkVersions(): void {
    for (const { known, text } of this.#versions) {
      if (codeOf(() => this.prunes.at(known)) === undefined) {
        expect(this.prunes.at(known)).toBe(text);
      } else expect(this.forgotten).toBeGreaterThan(0);
    }
  }
}

function namesIn(text: Text): string[] {
  return text
    .charactersAt(0, text.length)
    .flatMap(({ replica, sequence, count }) =>
      Array.from({ length: count }, (_, index) => `${replica}:${sequence + index}`),
    );
}

function perform(pairs: readonly Pair[], { who, action, at, from }: StepOf): void {
  const pair = pairs[who] as Pair;
  const other = pairs[from] as Pair;
  const { length } = pair.keeps;
  if (action === 'insert') pair.insert(at % (length + 1), 'abcdef'.slice(at % 6));
  else if (action === 'type') pair.insert(pair.cursor, 'xyz'.slice(at % 3));
  else if (action === 'delete' && length > 0) {
    pair.delete(at % length, Math.min(1 + (at % 4), length - (at % length)));
  } else if (action === 'backspace' && pair.cursor > 0) pair.delete(pair.cursor - 1, 1);
  else if (action === 'merge') pair.merge(other);
  else if (action === 'settle') {
    for (const one of pairs) pair.merge(one);
    pair.insert(pair.cursor, '.');
    for (const one of pairs) one.merge(pair);
  } else if (action === 'report') {
    for (const one of pairs) if (one !== pair) pair.reports.set(one.replica, one.keeps.version());
  } else if (action === 'forget') pair.forgotten += pair.prunes.prune(pair.reports);
  else if (action === 'reload') {
    pair.prunes = Text.load(pair.prunes.save(), { replica: pair.replica, pruning });
  } else if (action === 'names') pair.checkNames();
  pair.check();
}

type StepOf = typeof step extends fc.Arbitrary<infer Step> ? Step : never;

/** Returns two replicas with equal text, of which Alice has pruned the history. */
function prunedText(): { alice: Text; bob: Text; early: VersionVector } {
  const alice = new Text({ replica: 1, pruning });
  const bob = new Text({ replica: 2, pruning });
  alice.insert(0, 'Hello wide world');
  bob.apply(alice.updateSince());
  const early = alice.version();
  bob.delete(6, 5);
  alice.insert(0, '> ');
  alice.apply(bob.updateSince(alice.version()));
  bob.apply(alice.updateSince(bob.version()));
  bob.insert(bob.length, '!');
  alice.apply(bob.updateSince(alice.version()));
  expect(alice.prune(new Map([[2, bob.version()]]))).toBe(20);
  return { alice, bob, early };
}

describe('a pruned text', () => {
  it('has the same characters and ids as an unpruned one, under any pruning schedule', async () => {
    let forgotten = 0;
    const replicas = fc.shuffledSubarray([0, 1, 77, 2 ** 32 - 1], {
      minLength: COPIES,
      maxLength: COPIES,
    });
    await fc.assert(
      fc.property(replicas, fc.array(step, { maxLength: 60, size: 'max' }), (names, steps) => {
        const pairs = names.map((name) => new Pair(name, names));
        for (const one of steps) perform(pairs, one);
        for (const pair of pairs) for (const other of pairs) pair.merge(other);
        for (const pair of pairs) {
          pair.check();
          pair.checkNames();
          pair.checkVersions();
          forgotten += pair.forgotten;
        }
        const newcomer = new Text({ replica: 5, pruning });
        newcomer.apply((pairs[0] as Pair).prunes.updateSince());
        expect(newcomer.toString()).toBe(pairs[0]?.keeps.toString());
        expect(namesIn(newcomer)).toEqual(namesIn((pairs[0] as Pair).keeps));
      }),
      { numRuns: 150 },
    );
    // The test is vacuous unless enough events were pruned.
    expect(forgotten).toBeGreaterThan(200);
  });

  it('accepts further edits, also after saving and loading', () => {
    const { alice, bob } = prunedText();
    const loaded = Text.load(alice.save(), { replica: 1, pruning });
    expect(loaded.toString()).toBe('> Hello world!');
    const fromBob = bob.insert(bob.length, ' Bye.');
    const update = loaded.delete(0, 2);
    loaded.apply(fromBob);
    bob.apply(update);
    expect(loaded.toString()).toBe('Hello world! Bye.');
    expect(bob.toString()).toBe('Hello world! Bye.');
    expect(loaded.save()).toEqual(Text.load(loaded.save(), { replica: 3, pruning }).save());
  });

  it('has a size proportional to its content, not to its history', () => {
    const text = new Text({ replica: 1, pruning });
    for (let round = 0; round < 200; round += 1) {
      text.insert(0, `${round} lorem ipsum `.repeat(20));
      text.delete(0, text.length);
    }
    text.insert(0, 'still here');
    const before = text.save().length;
    expect(text.prune(new Map())).toBeGreaterThan(50_000);
    expect(text.save().length).toBeLessThan(100);
    expect(before).toBeGreaterThan(1000);
    expect(text.prune(new Map())).toBe(0);
  });

  it('retains events that a replica has not reported', () => {
    const { alice, bob } = prunedText();
    const heard = bob.version();
    alice.insert(0, 'more ');
    expect(alice.prune(new Map([[2, heard]]))).toBe(0);
    bob.apply(alice.updateSince(bob.version()));
    expect(alice.prune(new Map([[2, bob.version()]]))).toBe(5);
  });

  it('is not pruned while edits from before a report are in flight', () => {
    const { alice, bob } = prunedText();
    const late = bob.insert(0, 'late ');
    const fromAlice = alice.insert(alice.length, ' more');
    bob.apply(fromAlice);
    // Bob has all of Alice's events, but she needs older history to merge his missing edit.
    expect(alice.prune(new Map([[2, bob.version()]]))).toBe(0);
    alice.apply(late);
    expect(alice.toString()).toBe(bob.toString());
  });

  it('catches up replicas that lack pruned events, and reports the change to their listeners', () => {
    const { alice } = prunedText();
    const late = new Text({ replica: 9, pruning });
    late.apply(new Text({ replica: 1 }).insert(0, 'Hello wide'));
    let mirror = late.toString();
    late.onChange(({ position, deleted, inserted }) => {
      mirror = mirror.slice(0, position) + inserted + mirror.slice(position + deleted);
    });
    const update = alice.updateSince(late.version());
    late.apply(update);
    expect([late.toString(), mirror]).toEqual([alice.toString(), alice.toString()]);
    late.apply(update);
    expect(late.toString()).toBe(alice.toString());
    alice.apply(late.insert(0, '# '));
    late.apply(alice.insert(4, 'So: '));
    expect(alice.toString()).toBe('# > So: Hello world!');
    expect([late.toString(), late.pending]).toEqual([alice.toString(), 0]);
  });

  it('unblocks buffered updates that waited for pruned events', () => {
    const { alice } = prunedText();
    const late = new Text({ replica: 9, pruning });
    late.apply(alice.insert(0, 'new '));
    expect(late.pending).toBe(1);
    late.apply(alice.updateSince(new Map()).slice());
    expect([late.toString(), late.pending]).toEqual([alice.toString(), 0]);
  });

  it('and an omitted replica reject each other, and both stay unchanged', () => {
    const { alice } = prunedText();
    const stranger = new Text({ replica: 9, pruning });
    const edit = stranger.insert(0, 'on my own');
    expect(codeOf(() => alice.apply(edit))).toBe('CRDT_FORGOTTEN');
    expect(() => alice.apply(edit)).toThrow('on an up-to-date replica');
    expect(codeOf(() => stranger.apply(alice.updateSince(stranger.version())))).toBe(
      'CRDT_FORGOTTEN',
    );
    expect([alice.toString(), stranger.toString()]).toEqual(['> Hello world!', 'on my own']);
    const follower = new Text({ replica: 3, pruning });
    follower.apply(alice.updateSince());
    expect(follower.toString()).toBe(alice.toString());
  });

  it('reads retained versions, and rejects pruned ones', () => {
    const { alice, bob, early } = prunedText();
    const kept = alice.version();
    alice.apply(bob.insert(0, 'later '));
    expect(alice.at(kept)).toBe('> Hello world!');
    expect(alice.at(alice.version())).toBe('later > Hello world!');
    expect(codeOf(() => alice.at(early))).toBe('CRDT_FORGOTTEN');
    expect(codeOf(() => alice.at(new Map()))).toBe('CRDT_FORGOTTEN');
    expect(() => alice.at(new Map([...kept, [7, 1]]))).toThrow(RangeError);
  });

  it('keeps the anchors of characters that were visible when it was pruned', () => {
    const alice = new Text({ replica: 1, pruning });
    alice.insert(0, 'abcdef');
    const anchors = [1, 3, 5].map((at) => anchorAt(alice, at, 'right')) as [Anchor, Anchor, Anchor];
    alice.delete(3, 1);
    alice.prune(new Map());
    alice.insert(0, '--');
    alice.delete(6, 1);
    expect(alice.toString()).toBe('--abce');
    expect(anchors.map((anchor) => positionOf(alice, anchor))).toEqual([3, undefined, 6]);
    expect(anchorAt(alice, 3, 'right')).toEqual(anchors[0]);
  });

  it('retains edits that any replica can still undo', () => {
    const alice = new Text({ replica: 1, pruning });
    const bob = new Text({ replica: 2, pruning });
    const meet = (): void => {
      bob.apply(alice.updateSince(bob.version()));
      alice.apply(bob.updateSince(alice.version()));
      expect(`${bob}`).toBe(`${alice}`);
    };
    const undo = new Undo(alice, { maxGroups: 2 });
    const edit = (change: () => Uint8Array): void => {
      bob.apply(change());
      undo.closeGroup();
    };
    alice.insert(0, 'before');
    meet();
    edit(() => undo.insert(0, 'one two '));
    edit(() => undo.delete(0, 4));
    meet();
    expect(bob.prune(new Map([[1, alice.version()]]))).toBe(6);
    expect(alice.prune(new Map([[2, bob.version()]]))).toBe(6);
    for (const update of undo.undo()) bob.apply(update);
    expect(`${bob}`).toBe('one two before');
    for (const update of undo.redo()) bob.apply(update);
    meet();
    // Two later groups push the first two off the undo stack.
    edit(() => undo.insert(0, 'three '));
    edit(() => undo.insert(0, 'four '));
    edit(() => undo.insert(0, 'five '));
    meet();
    expect(bob.prune(new Map([[1, alice.version()]]))).toBeGreaterThan(6);
    for (const update of [...undo.undo(), ...undo.undo(), ...undo.undo()]) bob.apply(update);
    meet();
    expect(`${bob}`).toBe('three two before');
  });

  it('can be read only by replicas with `pruning`', () => {
    const { alice } = prunedText();
    const plain = new Text({ replica: 9 });
    expect(codeOf(() => plain.apply(alice.updateSince()))).toBe('CRDT_FORMAT');
    expect(codeOf(() => Text.load(alice.save(), { replica: 9 }))).toBe('CRDT_FORMAT');
    expect(() => plain.prune(new Map())).toThrow(TypeError);
  });
});

describe('the stable cut', () => {
  /** Whether `a` is `b` or an ancestor of it, by walking the graph. */
  function isBefore(graph: EventGraph, a: number, b: number): boolean {
    return a === b || graph.parents(b).some((parent) => isBefore(graph, a, parent));
  }

  it('is the newest critical event that every replica has reported', async () => {
    const made = fc.record({ who: fc.nat(2), merges: fc.boolean(), from: fc.nat(2) });
    await fc.assert(
      fc.property(fc.array(made, { maxLength: 24 }), fc.nat(25), (steps, reportedAt) => {
        const graph = new EventGraph();
        const heads: number[][] = [[], [], []];
        let report: VersionVector = new Map();
        for (const [index, { who, merges, from }] of steps.entries()) {
          const both = [
            ...new Set([...(heads[who] ?? []), ...(merges ? (heads[from] ?? []) : [])]),
          ];
          const parents = both
            .filter((one) => both.every((other) => one === other || !isBefore(graph, one, other)))
            .sort((a, b) => a - b);
          heads[who] = [graph.append(who, 1, parents)];
          if (index === reportedAt) report = knownTo(graph, heads[1] ?? []);
        }
        const stable = Array.from({ length: graph.length }, (_, event) => event).filter((event) => {
          if (graph.sequenceOf(event) >= (report.get(graph.replicaOf(event)) ?? 0)) return false;
          for (let other = 0; other < graph.length; other += 1) {
            if (!isBefore(graph, event, other) && !isBefore(graph, other, event)) return false;
          }
          return true;
        });
        expect(
          stableCut(
            { graph, reaches: new RevertReach(), promises: new Map() },
            new Map([[1, report]]),
            0,
          ),
        ).toBe(stable.at(-1) ?? BEGINNING);
      }),
      { numRuns: 500 },
    );
  });

  function knownTo(graph: EventGraph, heads: readonly number[]): VersionVector {
    const known = new Map<number, number>();
    for (let event = 0; event < graph.length; event += 1) {
      if (!heads.some((head) => isBefore(graph, event, head))) continue;
      known.set(graph.replicaOf(event), graph.sequenceOf(event) + 1);
    }
    return known;
  }
});

it('a text is not pruned while another replica holds a concurrent edit of a departed one', () => {
  const [a, b, gone] = [1, 2, 3].map((replica) => new Text({ replica, pruning })) as [
    Text,
    Text,
    Text,
  ];
  a.insert(0, 'tea');
  for (const other of [b, gone]) other.apply(a.updateSince());
  gone.insert(0, 'green ');
  b.insert(3, ' please');
  for (const other of [gone, b]) a.apply(other.updateSince(a.version()));
  const reports = new Map([[1, a.version()]]);
  expect(b.prune(reports)).toBe(0);
  b.apply(a.updateSince(b.version()));
  expect(`${b}`).toBe('green tea please');
  expect(b.prune(reports)).toBe(3);
});

it('a text pruned up to an undo promise keeps the edits merged there', () => {
  const [a, b] = [1, 2].map((replica) => new Text({ replica, pruning })) as [Text, Text];
  a.insert(0, 'tea');
  b.insert(0, 'milk');
  a.apply(b.updateSince());
  const undo = new Undo(a, { maxGroups: 1 });
  const promise = a.edits;
  // The second promise releases the edits that the first retained.
  for (const word of [' and', ' sugar', ' please']) {
    undo.insert(a.length, word);
    undo.closeGroup();
  }
  const known = new Map([
    [1, promise + 1],
    [2, b.edits],
  ]);
  expect(a.prune(new Map([[2, known]]))).toBe(promise + 1 + b.edits);
  const loaded = Text.load(a.save(), { replica: 1, pruning });
  b.apply(loaded.updateSince(b.version()));
  b.insert(0, 'hot ');
  loaded.insert(0, 'sweet ');
  loaded.apply(b.updateSince(loaded.version()));
  expect(`${loaded}`).toMatch(/^(hot sweet|sweet hot) teamilk and sugar please$/);
});
