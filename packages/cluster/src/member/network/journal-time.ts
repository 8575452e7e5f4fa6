/**
 * Keeps a clock that is ahead out of the journal.
 *
 * Each command of the journal carries its proposer's time, and the journal's own time never goes
 * back. One command from the future would therefore misdate every record until that day, and a
 * retention command would delete records early. The proposer cannot always know that its clock is
 * wrong: a client compares no clocks, and a member none before it has connected. The leader does.
 */
import { Buffer } from 'node:buffer';
import { notLaterThan } from '@ds/journal/internal';
import type { RaftNode } from '@ds/raft';
import { encodeCommand } from '@ds/raft/coordination';
import { decodeCommand } from '@ds/raft/internal';
import { withOverrides } from '../locks/deferred-joins.ts';
import { type AgreedClock, CLOCK_TOLERANCE_MS } from './agreed-clock.ts';

/** Returns a view of `node` that replaces a time too far ahead of the confirmed time by that time. */
export function limitingJournalTime(node: RaftNode, clock: AgreedClock): RaftNode {
  const [header] = encodeCommand({ kind: 'apply', command: new Uint8Array() });
  return withOverrides(node, {
    propose: (command, options) => {
      if (command[0] !== header) return node.propose(command, options);
      // Members ping each other when they connect, so a leader rarely lacks every peer's time.
      const aheadMs = clock.unconfirmedMs();
      const confirmedMs = clock.now() - (Number.isFinite(aheadMs) ? aheadMs : 0);
      return node.propose(limited(command, confirmedMs), options);
    },
  });
}

function limited(bytes: Uint8Array, nowMs: number): Uint8Array {
  const decoded = decodeCommand(bytes);
  if (decoded?.kind !== 'apply') return bytes;
  const { command } = decoded;
  const maxMs = Math.max(0, Math.floor(nowMs));
  try {
    if (notLaterThan(command, maxMs + CLOCK_TOLERANCE_MS) === command) return bytes;
  } catch {
    // The command is malformed, which the state machine reports to its proposer.
    return bytes;
  }
  const head = bytes.subarray(0, bytes.length - command.length);
  return Buffer.concat([head, notLaterThan(command, maxMs)]);
}
