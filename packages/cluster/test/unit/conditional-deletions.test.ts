import {
  decodeJournalCommand,
  encodeJournalOperation,
  withDeletionCondition,
} from '@ds/journal/internal';
import type { RaftNode } from '@ds/raft';
import { encodeCommand, openCoordinationMachine } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { gatingDeletions } from '../../src/member/network/conditional-deletions.ts';

const PROPOSED = withDeletionCondition(encodeJournalOperation(['delete', 's', 7], 1), () => false);
const [IGNORED, ENFORCED] = [
  ['delete', 's'],
  ['delete', 's', 7],
];

it("a deletion's condition counts from when all members have reported it, until one is rolled back", async () => {
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  let index = 0;

  /** The operation that members apply if a leader who knows of these releases gets the deletion. */
  async function loggedBy(releases: Record<string, number>): Promise<unknown> {
    const log: Uint8Array[] = [];
    const node = {
      status: () => ({ role: 'leader', members: ['a', 'b', 'c'] }),
      propose: async (command: Uint8Array) => log.push(command),
    } as unknown as RaftNode;
    const gated = gatingDeletions(node, machine, (member) => releases[member]);
    await gated.propose(encodeCommand({ kind: 'apply', command: PROPOSED }));

    const deletion = decodeCommand(log.pop()!) as { command: Uint8Array };
    for (const command of log) {
      await machine.apply([{ index: ++index, term: 1, kind: 'command', tag: undefined, command }]);
    }
    return (decodeJournalCommand(deletion.command) as { operation: unknown }).operation;
  }

  expect(await loggedBy({ a: 16, b: 16, c: 15 })).toEqual(IGNORED);
  expect(await loggedBy({ a: 16, b: 16 })).toEqual(IGNORED);
  expect(await loggedBy({ a: 16, b: 16, c: 16 })).toEqual(ENFORCED);
  expect(await loggedBy({ a: 16, b: 16 })).toEqual(ENFORCED);
  expect(await loggedBy({ a: 16, c: 15 })).toEqual(IGNORED);
  expect(await loggedBy({ a: 16, b: 16 })).toEqual(IGNORED);
});

it('a leader of the previous release logs a condition that all members ignore', () => {
  expect(decodeJournalCommand(PROPOSED)).toEqual({ now: 1, operation: IGNORED });
});
