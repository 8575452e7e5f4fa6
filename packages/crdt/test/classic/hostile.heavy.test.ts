/** Untrusted bytes either decode to a joinable state or are rejected with a code. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { CrdtError, decode, encode } from '../../src/index.ts';
import { decodeSyncMessage } from '../../src/sync/sync-message.ts';
import { DeltaReplica } from '../../src/sync.ts';
import { subjects } from './subjects.ts';

function refused(act: () => void): boolean {
  try {
    act();
    return false;
  } catch (error) {
    expect(error).toBeInstanceOf(CrdtError);
    return true;
  }
}

const change = fc.record({ at: fc.nat(1_000_000), value: fc.nat(255) });
const draws = fc.iterator(fc.double({ min: 0, max: 0.999, noNaN: true }), {
  minLength: Number.POSITIVE_INFINITY,
});

describe.each(subjects)('$name', ({ type, change: mutate }) => {
  it('survives arbitrary bytes as a state and as an update', async () => {
    await fc.assert(
      fc.property(draws, fc.array(change, { maxLength: 3 }), fc.nat(3), (chance, changes, cut) => {
        const random = (): number => chance.next().value as number;
        const replica = new DeltaReplica({ type, replica: 1, maxDeltas: 4 });
        for (let step = 0; step < 8; step += 1) replica.change((state) => mutate(state, 1, random));
        const damage = (bytes: Uint8Array): Uint8Array => {
          const damaged = bytes.slice(0, bytes.length - cut);
          for (const { at, value } of changes) damaged[at % damaged.length] = value;
          return damaged;
        };
        const own = replica.state;
        refused(() => {
          const state = decode(type, damage(encode(type, own)));
          type.value(type.join(type.join(own, state), own));
          encode(type, type.join(state, own));
        });
        const other = new DeltaReplica({ type, replica: 2 });
        refused(() => other.apply(damage(replica.updateSince())));
        other.change((state) => mutate(state, 2, random));
        encode(type, other.state);
      }),
      { numRuns: 150 },
    );
  });

  it('bytes of another type or a later format are recognized', () => {
    const bytes = encode(type, type.initial());
    for (const head of [0, (bytes[0] as number) + 1, 255]) {
      const other = bytes.slice();
      other[0] = head;
      expect(() => decode(type, other)).toThrow(
        expect.objectContaining({ code: 'CRDT_FORMAT' }) as Error,
      );
    }
  });
});

describe('messages', () => {
  it('are validated field by field', () => {
    const bytes = new Uint8Array(0);
    for (const plain of [
      null,
      1,
      {},
      { kind: 'exchange' },
      { kind: 'other', bytes },
      { kind: 'update', bytes: [] },
    ]) {
      expect(refused(() => void decodeSyncMessage(plain))).toBe(true);
    }
    expect(decodeSyncMessage({ kind: 'request', bytes, more: 1 })).toEqual({
      kind: 'request',
      bytes,
    });
  });
});
