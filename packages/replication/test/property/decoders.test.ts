import { decode, encode, gCounter } from '@ds/crdt';
import { ReplayWindow } from '@ds/internal/calls';
import { KvError } from '@ds/kv';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  contextOf,
  decodeState,
  EMPTY,
  encodeState,
  isTombstone,
  type KeyState,
  summarizeState,
} from '../../src/conflicts/key-state.ts';
import { Resolution } from '../../src/conflicts/resolution.ts';
import { formatVersion, parseVersion } from '../../src/conflicts/version.ts';
import { crdtMerge } from '../../src/index.ts';
import { decodeRequest, decodeResponse } from '../../src/leaderless/messages.ts';

const KEY = Uint8Array.of(1);
const replica = fc.nat(2);
const step = fc.tuple(fc.constantFrom('put', 'replace', 'delete', 'sync'), replica, replica);

/** The states of three replicas after a random history. */
function histories(resolution: Resolution): fc.Arbitrary<KeyState[]> {
  return fc.array(step, { maxLength: 20 }).map((steps) => {
    const states = [EMPTY, EMPTY, EMPTY];
    for (const [at, [action, writer, other]] of steps.entries()) {
      const seen =
        action === 'sync' ? states[other]! : action === 'put' ? EMPTY : contextOf(states[other]!);
      const base = resolution.join(states[writer]!, seen);
      const value = action === 'delete' ? undefined : Uint8Array.of(at);
      states[writer] =
        action === 'sync' ? base : resolution.write(base, { writer, stamp: at + 1 }, value);
    }
    return states;
  });
}

describe.each(['siblings', 'last-wins'] as const)('key states under %s', (conflicts) => {
  const resolution = new Resolution(conflicts);
  const join = (a: KeyState, b: KeyState): KeyState => resolution.join(a, b);

  it('form a semilattice', async () => {
    await fc.assert(
      fc.property(histories(resolution), (states) => {
        const [a, b, c] = states as [KeyState, KeyState, KeyState];
        expect(join(a, a)).toEqual(a);
        expect(join(a, b)).toEqual(join(b, a));
        expect(join(join(a, b), c)).toEqual(join(a, join(b, c)));
      }),
    );
  });

  it('have the same summary as their encoding', async () => {
    await fc.assert(
      fc.property(histories(resolution), ([state, other]) => {
        const superseded = resolution.join(state!, contextOf(other!, other!.siblings.at(-1)));
        for (const each of [state!, superseded]) {
          const summary = { writers: each.vector.length, hasValue: !isTombstone(each) };
          expect(summarizeState(encodeState(each))).toEqual(summary);
        }
      }),
    );
  });

  it('survive encoding, as bytes and as a version of one key', async () => {
    await fc.assert(
      fc.property(histories(resolution), ([state]) => {
        expect(decodeState(encodeState(state!))).toEqual(state);
        const version = formatVersion(KEY, contextOf(state!));
        expect(parseVersion(KEY, version)).toEqual(contextOf(state!));
        expect(() => parseVersion(Uint8Array.of(2), version)).toThrow(RangeError);
      }),
    );
  });
});

describe('decoders', () => {
  it('accept only canonical states', async () => {
    const damaged = fc.tuple(histories(new Resolution('siblings')), fc.nat(), fc.nat(255));
    await fc.assert(
      fc.property(damaged, ([[state], at, byte]) => {
        const bytes = encodeState(state!);
        bytes[at % bytes.length] = byte;
        let decoded: KeyState;
        try {
          decoded = decodeState(bytes);
        } catch (error) {
          return error instanceof KvError && error.code === 'KV_CORRUPT';
        }
        return Buffer.compare(encodeState(decoded), bytes) === 0;
      }),
      { numRuns: 500 },
    );
  });

  it('reject arbitrary versions and messages', async () => {
    await fc.assert(
      fc.property(fc.string(), fc.jsonValue({ depthSize: 'medium' }), (text, plain) => {
        expect(() => parseVersion(KEY, text)).toThrow(RangeError);
        expect(() => decodeRequest(plain)).toThrow(TypeError);
        expect(() => decodeResponse(plain)).toThrow(TypeError);
      }),
    );
  });

  it.each([
    ['read', [new Uint8Array(0)]],
    ['apply', [[KEY, Uint8Array.of(1)]]],
    ['hashes', [0, [256]]],
    ['range', [KEY, null, 0, false]],
    ['write', [KEY, null, null, 'two', 1]],
    ['constructor', null],
  ])('reject a malformed %s', (method, argument) => {
    const header = ['', 0, 0, true];
    expect(decodeRequest([header, 1, 1, 'ping', null])).toHaveLength(5);
    expect(() => decodeRequest([header, 1, 1, method, argument])).toThrow(/malformed/);
  });
});

it('a replay window admits each request once, in any order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 12 })), fc.nat(4), (sequences, sealed) => {
      const window = new ReplayWindow();
      window.seal(sealed);
      const admitted = sequences.filter((sequence) => window.admit(sequence));
      expect(admitted).toEqual([...new Set(sequences)].filter((sequence) => sequence > sealed));
    }),
  );
});

it('crdtMerge joins encoded states', () => {
  const [a, b] = [1, 2].map((id) => encode(gCounter, gCounter.mutators.increment([], id, id)));
  expect(gCounter.value(decode(gCounter, crdtMerge(gCounter).merge(a!, b!)))).toBe(3);
});
