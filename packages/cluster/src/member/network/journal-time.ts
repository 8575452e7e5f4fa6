/**
 * Keeps a clock that is ahead out of the journal.
 *
 * Each command of the journal carries its proposer's time, and the journal's own time never goes
 * back. One command from the future would therefore misdate every record until that day, and a
 * retention command would delete records early. The proposer cannot always know that its clock is
 * wrong: a client compares no clocks, and a member none before it has connected. The leader does.
 */
import { notLaterThan } from '@ds/journal/internal';
import type { RaftNode } from '@ds/raft';
import { type AgreedClock, CLOCK_TOLERANCE_MS } from './agreed-clock.ts';
import { rewritingJournalCommands } from './journal-commands.ts';

/** Returns a view of `node` that replaces a time too far ahead of the confirmed time by that time. */
export function limitingJournalTime(node: RaftNode, clock: AgreedClock): RaftNode {
  return rewritingJournalCommands(node, (command) => {
    // Members ping each other when they connect, so a leader rarely lacks every peer's time.
    const aheadMs = clock.unconfirmedMs();
    const confirmedMs = clock.now() - (Number.isFinite(aheadMs) ? aheadMs : 0);
    const maxMs = Math.max(0, Math.floor(confirmedMs));
    const isTolerated = notLaterThan(command, maxMs + CLOCK_TOLERANCE_MS) === command;
    return isTolerated ? command : notLaterThan(command, maxMs);
  });
}
