/**
 * A member whose directory was replaced by an older copy has forgotten votes and entries that it
 * had acknowledged, and bears its right name and the right identity of its disk.
 *
 * Detection: heartbeats and election messages carry the last committed entry known to be on each
 * disk (core/durable-watermarks.ts). A log that ends before its own watermark was rolled back. The
 * member then durably gives its disk a new id and stops, so the cluster treats the disk as wiped.
 *
 * What nobody can see: a copy that is newer than all that the members it meets have ever heard of
 * its disk. Whoever knows more notices the contradiction later.
 */
import type { RaftCore } from '../../core/core.ts';
import type { RaftMessage } from '../../core/message.ts';
import type { Rules } from '../../core/safety-rules.ts';
import { RaftError } from '../../errors.ts';
import type { DurableWatermark, RaftLog } from '../../log/raft-log.ts';
import { randomId } from '../../members/configuration.ts';

export interface LocalLog {
  readonly self: string;
  readonly core: RaftCore;
  readonly log: RaftLog;
  readonly disk: number;
  readonly rules: Rules;
  readonly random: () => number;
}

/**
 * Looks whether `message` shows that this log is an older copy. If so, the disk becomes another
 * one, durably, and the result is why the member has to stop.
 */
export function detectRollback(message: RaftMessage, own: LocalLog): RaftError | undefined {
  const { self, core, log, disk, rules, random } = own;
  const held = watermarksIn(message)?.find((holding) => holding.disk === disk);
  if (held === undefined || !rules.hasLostEntries(held, core.end)) return undefined;
  const { term, votedFor } = core.status();
  const other = randomId(random);
  log.write({ hardState: { term, votedFor, disk: other }, entries: [] });
  // Should it fail, the next opening finds out again.
  log.sync().catch(() => {});
  const text =
    `the log ends at entry ${core.end.index}, and this member has acknowledged entry ` +
    `${held.index}: its directory was replaced by an older copy; remove '${self}' ` +
    'from the group, then add it again';
  return new RaftError('RAFT_CORRUPT', text);
}

function watermarksIn(message: RaftMessage): readonly DurableWatermark[] | undefined {
  switch (message.kind) {
    case 'heartbeat':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'vote':
    case 'vote-response':
      return message.holdings;
    default:
      return undefined;
  }
}
