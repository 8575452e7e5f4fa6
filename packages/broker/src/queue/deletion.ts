/**
 * Deletes a queue with a log record that voids everything before it, and trims its streams to it.
 *
 * The streams themselves stay, so versions, sequence numbers and fencing tokens never recur, and a
 * process that has not seen the deletion conflicts like any stale one. No replay is needed, so a
 * queue with a damaged history can be deleted.
 */
import { BrokerError } from '../errors.ts';
import { codeOf } from '../session.ts';
import { BATCH_SIZE } from './job-transitions.ts';
import type { QueueLog } from './log.ts';
import { LogIndex } from './log-index.ts';
import { type Changes, readChanges } from './records.ts';

const MAX_CONFLICTS = 100;

export async function deleteQueue(log: QueueLog): Promise<void> {
  for (let conflicts = 0; conflicts < MAX_CONFLICTS; conflicts += 1) {
    // Also ends the inbox with a record without jobs, since retention keeps the last one.
    const yielded = await log.requestTurn();
    const ended = (await log.head(log.archive)) > 0 ? await log.endArchive() : undefined;
    const version = await log.head(log.stream);
    const last = await log.record({ stream: log.stream, reverse: true });
    const changes = last && readChanges(last);
    const { sequence = 0, token = 0, position, admitted = 0 } = changes?.counters ?? {};
    // The newest records may be the lost ones. Each has issued fewer numbers than this.
    const lost = Math.max(0, version - (last?.version ?? 0)) * BATCH_SIZE;
    const counters = {
      sequence: sequence + lost,
      token: token + lost,
      ...(position !== undefined && { position }),
      admitted: Math.max(admitted, yielded),
      completed: 0,
      live: 0,
    };
    const data: Changes = {
      format: 2,
      counters,
      remove: [],
      update: [],
      put: [],
      isDeletion: true,
    };
    try {
      await log.append(log.stream, [{ type: 'changes', id: log.newId(), data }], version);
    } catch (error) {
      if (codeOf(error) === 'JOURNAL_CONFLICT') continue;
      throw error;
    }
    await log.retain(log.stream, version + 1);
    await log.retain(log.inbox, yielded);
    if (ended !== undefined) await log.retain(log.archive, ended);
    await new LogIndex(log).clear().catch((error: unknown) => {
      // The process that is extending the index drops the old runs itself.
      if (codeOf(error) !== 'JOURNAL_CONFLICT') throw error;
    });
    return;
  }
  const message = `other processes won ${MAX_CONFLICTS} appends to '${log.stream}'; pause the queue and delete it again`;
  throw new BrokerError('BROKER_TIMEOUT', message);
}

/** Whether the queue was deleted, and has got no job or schedule since. */
export async function isDeleted(log: QueueLog): Promise<boolean> {
  const last = await log.record({ stream: log.stream, reverse: true });
  const changes = last?.data as Partial<Changes> | null | undefined;
  if (!changes?.isDeletion) return false;
  try {
    for await (const page of log.peekInbox(changes.counters?.admitted)) {
      if (page.some(({ type }) => type !== 'yield')) return false;
    }
    return true;
  } catch (error) {
    // Workers have admitted and trimmed new jobs in the meantime.
    if (codeOf(error) === 'JOURNAL_REMOVED') return false;
    throw error;
  }
}
