/** UTF-8 cannot encode a lone surrogate, so every replica must hold U+FFFD in its place. */
import { drawOne, seededRandom } from '@ds/sim';
import { describe, expect, it } from 'vitest';
import { Document, richText } from '../../src/document.ts';
import {
  decode,
  encode,
  gSet,
  type Lattice,
  lwwElementSet,
  lwwMap,
  lwwRegister,
  mvRegister,
  orderedList,
  orMap,
  orSet,
  type Plain,
  twoPhaseSet,
} from '../../src/index.ts';

const set = orSet<string>();
const growing = gSet<string>();
const phased = twoPhaseSet<string>();
const lastSet = lwwElementSet<string>();
const lastMap = lwwMap<string, Plain>();
const lastWrite = lwwRegister<Plain>();
const register = mvRegister<Plain>();
const registers = orMap(register);
const sets = orMap(set);
const list = orderedList<Plain>();

const UNITS = ['\ud83d', '\ude00', '\ud800', '\ufffd', 'a'];

interface Step {
  readonly key: string;
  readonly value: Plain;
  readonly removes: boolean;
}

function itRoundTrips<State>(
  name: string,
  type: Lattice<State>,
  change: (state: State, step: Step) => State,
): void {
  it.each([1, 2, 3])(`${name} equals the decoding of its encoding (seed %i)`, (seed) => {
    const random = seededRandom(seed, name);
    const pick = <T>(from: readonly T[]): T => drawOne(random, from);
    const string = (): string => pick(UNITS) + pick(['', ...UNITS]);
    const [writer, reader] = [type.initial(), type.initial()];
    for (let step = 0; step < 30; step += 1) {
      const nested = { [string()]: [string(), Uint8Array.of(1)], [string()]: null };
      const value = pick<Plain>([string(), nested, { [string()]: 1 }]);
      const delta = change(writer, { key: string(), value, removes: pick([true, false, false]) });
      type.absorb(writer, delta);
      type.absorb(reader, decode(type, encode(type, delta)));
      expect(type.value(reader)).toEqual(type.value(writer));
      expect(decode(type, encode(type, writer))).toEqual(writer);
    }
  });
}

describe('with lone surrogates', () => {
  itRoundTrips('gSet', growing, (state, { key }) => growing.mutators.add(state, 1, key));
  itRoundTrips('twoPhaseSet', phased, (state, { key, removes }) =>
    phased.mutators[removes ? 'remove' : 'add'](state, 1, key),
  );
  itRoundTrips('orSet', set, (state, { key, removes }) =>
    set.mutators[removes ? 'remove' : 'add'](state, 1, key),
  );
  itRoundTrips('lwwElementSet', lastSet, (state, { key, removes }) =>
    lastSet.mutators[removes ? 'remove' : 'add'](state, 1, key, 0),
  );
  itRoundTrips('lwwMap', lastMap, (state, { key, value, removes }) =>
    removes
      ? lastMap.mutators.remove(state, 1, key, 0)
      : lastMap.mutators.set(state, 1, key, value, 0),
  );
  itRoundTrips('lwwRegister', lastWrite, (state, { value }) =>
    lastWrite.mutators.set(state, 1, value, 0),
  );
  itRoundTrips('orMap of mvRegisters', registers, (state, { key, value, removes }) =>
    removes
      ? registers.mutators.remove(state, 1, key)
      : registers.mutators.update(state, 1, key, (inner) => register.mutators.set(inner, 1, value)),
  );
  itRoundTrips('orderedList', list, (state, { value }) => list.mutators.insert(state, 1, 0, value));

  it('the string that added an element removes it', () => {
    const state = set.initial();
    set.absorb(state, set.mutators.add(state, 1, '😀\ud800'));
    expect([...set.value(state)]).toEqual(['😀\ufffd']);
    set.absorb(state, set.mutators.remove(state, 1, '😀\ud800'));
    expect(set.value(state).size).toBe(0);
  });

  it('a mark has the same name on every replica', () => {
    const schema = { body: richText({ 'comment:*': 'none' }) };
    const writer = new Document({ replica: 1, schema });
    const reader = new Document({ replica: 2, schema });
    const update = writer.change(({ body }) => {
      body.insert(0, 'a');
      body.mark(0, 1, 'comment:\ud800');
    });
    reader.apply(update);
    expect(writer.value.body).toEqual([{ text: 'a', marks: { 'comment:\ufffd': true } }]);
    expect(reader.value).toEqual(writer.value);
  });
});

it('a value without lone surrogates is not copied', () => {
  const value = { '😀': ['😀'] };
  expect(lastWrite.mutators.set(lastWrite.initial(), 1, value, 0).current).toBe(value);
});

describe('duplicate keys', () => {
  const bytesOf = (hex: string): Uint8Array => Uint8Array.from(Buffer.from(hex, 'hex'));
  const malformed = expect.objectContaining({ code: 'CRDT_MALFORMED' }) as Error;
  // Written by 0.6.0 with the keys '\ud800', '\ud801' and '\ud802', in this order.
  const OR_SET = '49020101020313efbfbd020113efbfbd040113efbfbd0601';
  /** The sets under the keys are {x}, {y} and {x}. */
  const OR_MAP = '51020101020313efbfbd011178020113efbfbd011179040113efbfbd0111780601';
  /** The values are 1, 2 and 3, written at the times 10, 30 and 20. */
  const LWW_MAP = '610313efbfbd0a0101030213efbfbd1e0101030413efbfbd1401010306';

  it('of an orSet keep every addition', () => {
    const state = decode(set, bytesOf(OR_SET));
    expect(state.store.get('\ufffd')).toHaveLength(3 * 2);
    expect(set.value(decode(set, encode(set, state)))).toEqual(new Set(['\ufffd']));
    set.absorb(state, set.mutators.remove(state, 2, '\ud801'));
    expect(set.value(state).size).toBe(0);
  });

  it('of an orMap merge their values', () => {
    const state = decode(sets, bytesOf(OR_MAP));
    expect(sets.value(state)).toEqual(new Map([['\ufffd', new Set(['x', 'y'])]]));
  });

  it('of an lwwMap keep the last write', () => {
    expect(lastMap.value(decode(lastMap, bytesOf(LWW_MAP)))).toEqual(new Map([['\ufffd', 2]]));
  });

  it('that share a dot hold it once, so that the state can be saved again', () => {
    const state = set.mutators.add(set.initial(), 1, 'a');
    state.store.set('\ud800', [1, 2]).set('\ud801', [1, 2]);
    expect(decode(set, encode(set, state)).store.get('\ufffd')).toEqual([1, 2]);
  });

  it('without U+FFFD are rejected', () => {
    const renamed = (hex: string): Uint8Array => bytesOf(hex.replaceAll('efbfbd', '616263'));
    expect(() => decode(set, renamed(OR_SET))).toThrow(malformed);
    expect(() => decode(sets, renamed(OR_MAP))).toThrow(malformed);
    expect(() => decode(lastMap, renamed(LWW_MAP))).toThrow(malformed);
  });
});
