/**
 * Detects a data directory that was restored from an older copy. Such a member has lost votes and
 * acknowledged entries, yet has the correct name and disk id.
 *
 * Heartbeats and election messages carry the last committed entry known to be on each disk
 * (core/durable-watermarks.ts). A log that ends before its own watermark was rolled back. The
 * member then durably gives its disk a new id and stops, so the cluster treats the disk as wiped.
 *
 * Limit: a copy that is newer than every watermark known to the reachable members is not detected.
 * A member with later entries reports the divergence when it returns.
 */

import { randomId } from '../../configuration/configuration.ts';
import type { RaftCore } from '../../core/core.ts';
import type { RaftMessage } from '../../core/message.ts';
import { hasLostEntries } from '../../core/safety-rules.ts';
import { RaftError } from '../../errors.ts';
import type { DurableWatermark, RaftLog } from '../../log/raft-log.ts';
import type { OperatorAlerts } from '../monitoring/alerts.ts';

export interface LocalLog {
  readonly core: RaftCore;
  readonly log: RaftLog;
  readonly disk: number;
  readonly alerts: Pick<OperatorAlerts, 'advice' | 'directory'>;
  readonly random: () => number;
}

/**
 * If `message` proves that this log was rolled back, persists a new disk id and returns the error
 * with which the node must stop.
 */
export function detectRollback(message: RaftMessage, own: LocalLog): RaftError | undefined {
  const { core, log, disk, random } = own;
  const watermark = watermarksIn(message)?.find((each) => each.disk === disk);
  if (watermark === undefined || !hasLostEntries(watermark, core.end)) return undefined;
  const { term, votedFor } = core.status();
  const other = randomId(random);
  log.write({ hardState: { term, votedFor, disk: other }, entries: [] });
  // If the sync fails, the rollback is detected again after the next start.
  log.sync().catch(() => {});
  const text =
    `the log ends at entry ${core.end.index}, but this member has acknowledged entry ` +
    `${watermark.index}: ${own.alerts.directory} was replaced by an older copy. ` +
    own.alerts.advice.replacement;
  return new RaftError('RAFT_CORRUPT', text);
}

function watermarksIn(message: RaftMessage): readonly DurableWatermark[] | undefined {
  switch (message.kind) {
    case 'heartbeat':
    case 'pre-vote':
    case 'pre-vote-response':
    case 'vote':
    case 'vote-response':
      return message.watermarks;
    default:
      return undefined;
  }
}
