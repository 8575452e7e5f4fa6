import { decodeJournalCommand, encodeJournalOperation } from '@ds/journal/internal';
import type { RaftNode } from '@ds/raft';
import { encodeCommand } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import { expect, it } from 'vitest';
import { enforcingDeletions } from '../../src/member/network/conditional-deletions.ts';

const SUSPENDED = ['delete', 's', null, 7];
const ENFORCED = ['delete', 's', 7];
const UNCONDITIONAL = ['delete', 's'];

const commandOf = (operation: unknown[]) => encodeJournalOperation(operation as never, 1);

it.each([
  [SUSPENDED, ENFORCED],
  [ENFORCED, ENFORCED],
  [UNCONDITIONAL, UNCONDITIONAL],
])('a leader logs %j as %j', async (proposed, operation) => {
  const log: Uint8Array[] = [];
  const node = { propose: async (command: Uint8Array) => log.push(command) } as unknown as RaftNode;
  await enforcingDeletions(node).propose(
    encodeCommand({ kind: 'apply', command: commandOf(proposed) }),
  );
  const { command } = decodeCommand(log[0]!) as { command: Uint8Array };
  expect(decodeJournalCommand(command)).toEqual({ now: 1, operation });
});

it('a stored log with a suspended condition replays without it', () => {
  expect(decodeJournalCommand(commandOf(SUSPENDED))).toEqual({ now: 1, operation: UNCONDITIONAL });
});
