/**
 * Every member must be able to decode a leader's entries, from the wire and from disk. So any input
 * that passes argument validation must round-trip through the decoders.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { MemberChange } from '../../src/configuration/configuration.ts';
import { decodeMessage, encodeMessage } from '../../src/core/message.ts';
import type { SessionTag } from '../../src/index.ts';
import type { LogEntry } from '../../src/log/entry.ts';
import { decodeRecord, RecordWriter, recordEnd } from '../../src/log/segment-format.ts';
import { checkedCommand, checkedProposeOptions } from '../../src/node/validate.ts';
import { Group } from '../unit/group.ts';

const edges = [0, -1, 0.5, 2 ** 32, 2 ** 49 - 1, 2 ** 49, 2 ** 49 + 1, 2 ** 53 - 1, 2 ** 53];
const odd = fc.constantFrom<unknown>(undefined, null, true, 'hello', 7n, Number.NaN, [], {}, [1]);
const number = fc.oneof(fc.nat(), fc.constantFrom(...edges), odd);
const tag = fc.oneof(
  fc.record({ session: number, sequence: number, acknowledged: number }),
  fc.record({
    session: fc.nat(),
    sequence: fc.constantFrom(...edges),
    acknowledged: fc.constantFrom(...edges),
  }),
  odd,
);
const command = fc.oneof(
  fc.uint8Array({ maxLength: 9 }),
  fc.uint8Array({ maxLength: 9 }).map((bytes) => Buffer.from(bytes)),
  fc.uint8Array({ maxLength: 9 }).map((bytes) => new Uint16Array(bytes)),
  odd,
);

/** The entry that a member would append, or `undefined` if it rejects the arguments. */
function admitted(given: unknown, options: unknown): LogEntry | undefined {
  try {
    const bytes = checkedCommand(given as Uint8Array, 8);
    const { tag } = checkedProposeOptions(options as { tag: SessionTag });
    return { index: 1, term: 1, kind: 'command', command: bytes, tag };
  } catch (error) {
    expect(error instanceof TypeError || error instanceof RangeError).toBe(true);
    return undefined;
  }
}

it('an accepted proposal round-trips through the wire and disk formats', async () => {
  let taken = 0;
  await fc.assert(
    fc.property(command, fc.oneof(fc.record({ tag }), odd), (given, options) => {
      const entry = admitted(given, options);
      if (entry === undefined) return;
      taken += 1;
      const heads = { term: 1, previousIndex: 0, previousTerm: 0, commitIndex: 0 };
      const append = { kind: 'append', ...heads, entries: [entry] } as const;
      expect(decodeMessage(encodeMessage(append))).toEqual(append);
      const writer = new RecordWriter();
      writer.start(0);
      writer.add({ kind: 'entry', entry });
      expect(recordEnd(writer.bytes, 0, 0)).toBe(writer.bytes.length);
      expect(decodeRecord(writer.bytes, 0)).toEqual({ kind: 'entry', entry });
    }),
    { numRuns: 3_000 },
  );
  expect(taken).toBeGreaterThan(100);
});

it('mutating arguments after propose does not change the log', () => {
  const [bytes, tag] = [Uint8Array.of(1), { session: 1, sequence: 1, acknowledged: 0 }];
  const entry = admitted(bytes, { tag })!;
  bytes[0] = 2;
  tag.sequence = 2 ** 60;
  expect([entry.command[0], entry.tag?.sequence]).toEqual([1, 1]);
});

it('no membership change stops a leader or produces an entry that a follower rejects', async () => {
  const id = fc.oneof(fc.constantFrom('a', 'b', 'c', 'd', '', '\ud800', 'é'.repeat(65)), odd);
  const type = fc.oneof(fc.constantFrom('voter', 'learner', 'remove', 'promote'), odd);
  await fc.assert(
    fc.property(fc.array(fc.record({ type, id }), { maxLength: 4 }), (changes) => {
      const group = new Group({ a: {}, b: {}, c: {} });
      group.elect('a');
      group.ask('a', changes as MemberChange[]);
      group.settle();
      group.propose('a');
      group.settle();
      for (const { core } of group.members.values()) {
        expect(core.status().messagesRefused).toBe(0);
      }
    }),
    { numRuns: 500 },
  );
});
