/** Lets the leader change a command of the journal before it enters the log. */
import { Buffer } from 'node:buffer';
import type { RaftNode } from '@ds/raft';
import { encodeCommand } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import { withOverrides } from '../locks/deferred-joins.ts';

/** Returns its argument to change nothing. It may throw for a malformed command. */
type Rewrite = (command: Uint8Array) => Uint8Array;

/** Returns a view of `node` that passes the journal's commands through `rewrite`. */
export function rewritingJournalCommands(node: RaftNode, rewrite: Rewrite): RaftNode {
  const [header] = encodeCommand({ kind: 'apply', command: new Uint8Array() });
  return withOverrides(node, {
    propose: (bytes, options) =>
      node.propose(bytes[0] === header ? rewritten(bytes, rewrite) : bytes, options),
  });
}

function rewritten(bytes: Uint8Array, rewrite: Rewrite): Uint8Array {
  const decoded = decodeCommand(bytes);
  if (decoded?.kind !== 'apply') return bytes;
  const { command } = decoded;
  try {
    const changed = rewrite(command);
    if (changed === command) return bytes;
    return Buffer.concat([bytes.subarray(0, bytes.length - command.length), changed]);
  } catch {
    // The command is malformed, which the state machine reports to its proposer.
    return bytes;
  }
}
