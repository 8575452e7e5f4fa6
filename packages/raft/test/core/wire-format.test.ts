/** Examples of each message and of each malformed field. ../property/hostile has random ones. */
import { expect, it } from 'vitest';
import {
  decodeMessage,
  encodeMessage,
  MAX_TERM,
  type RaftMessage,
} from '../../src/core/message.ts';
import { configurationOf } from './lone-core.ts';
import { append, at, heartbeat, snapshot, vote, voteResponse, watermark } from './messages.ts';

const NO_BYTES = new Uint8Array(0);
const watermarks = [watermark('b', at(5, 4)), watermark('c', at(7, 6))];

const withoutCommands = (['no-op', 'register-session'] as const).map((kind, nth) => ({
  ...at(nth + 1, 1),
  kind,
  command: NO_BYTES,
  tag: undefined,
}));

it.each([
  heartbeat(9, 8),
  heartbeat(9, 8, watermarks),
  vote(9, at(8, 7), watermarks),
  voteResponse('vote-response', 9, at(8, 7), watermarks),
  append(MAX_TERM, at(8, 7), [7, MAX_TERM], 3),
  { ...append(1, at(0, 0), []), entries: withoutCommands } as RaftMessage,
  snapshot(9, at(8, 7), configurationOf()),
  { kind: 'snapshot-response', term: 9, id: 8, offset: 7 } as const,
])('a $kind is decoded as it was encoded (%#)', (message) => {
  expect(decodeMessage(encodeMessage(message))).toEqual(message);
});

const wireOf = (message: RaftMessage): unknown[] => [...encodeMessage(message)];
const TIMEOUT_NOW = wireOf({ kind: 'timeout-now', term: 1 });
const APPEND = wireOf(append(1, at(0, 0), [1]));

it.each([
  ['an entry of a lower term than the one before', wireOf(append(3, at(0, 0), [2, 1]))],
  ['an entry of a lower term than the previous entry', wireOf(append(3, at(1, 2), [1]))],
  ["an entry of a higher term than the sender's", wireOf(append(3, at(0, 0), [4]))],
  ['an entry of term 0', wireOf(append(3, at(0, 0), [0]))],
  ["a previous term above the sender's", wireOf(append(3, at(1, 4), []))],
  ['an unknown kind of entry', APPEND.with(5, 8 + 5).with(6, NO_BYTES)],
  ['a no-op with a command', APPEND.with(5, 8 + 3)],
  ['a command that is no bytes', APPEND.with(6, 'text')],
  ['a negative index', APPEND.with(2, -1)],
  ['an unknown kind', TIMEOUT_NOW.with(0, 14)],
  ...[-1, 1.5, '1', MAX_TERM + 1].map((term) => [`the term ${term}`, TIMEOUT_NOW.with(1, term)]),
  ['a number for a flag', wireOf(vote(1, at(0, 0))).with(2, 1)],
  ['a further field', [...TIMEOUT_NOW, 0]],
  ['a missing field', TIMEOUT_NOW.slice(0, -1)],
] as [string, unknown[]][])('a message with %s is rejected', (_, wire) => {
  expect(() => decodeMessage(wire)).toThrow(TypeError);
});
