import { expect, it } from 'vitest';
import { CommandRefusal, RaftError } from '../../src/index.ts';

it.each([
  ['sold-out', true],
  ['duplicate', true],
  [undefined, false],
  ['unknown-command', false],
  ['unknown-query', false],
  ['$index-building', false],
])('the refusal %s is marked as final for a saga: %s', (refusalCode, isFinal) => {
  expect(new RaftError('RAFT_REFUSED', 'refused', { refusalCode }).isFinalRefusal).toBe(isFinal);
  // A member's query rejects with the refusal itself.
  if (refusalCode) expect(new CommandRefusal(refusalCode).isFinalRefusal).toBe(isFinal);
});
