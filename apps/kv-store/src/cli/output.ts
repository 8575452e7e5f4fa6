/** Prints entries and status tables to standard output, with backpressure. */

import { columns, writeOut } from '@ds/internal/command';
import { escapeControls, printable, printableJson } from '@ds/internal/terminal';
import type { KvEntry, NodeStatus } from '../client/http-client.ts';
import { KvError } from '../errors.ts';
import { entryToJson } from '../formats/json-codec.ts';

export type EntryForm = 'text' | 'keys' | 'json';

/** Prints one entry per line. The text forms escape binary data. */
export async function printEntry(entry: KvEntry, form: EntryForm): Promise<void> {
  if (form === 'json') return writeOut(`${printableJson(entryToJson(entry))}\n`);
  const key = printable(entry.key);
  return writeOut(form === 'keys' ? `${key}\n` : `${key}\t${printable(entry.value)}\n`);
}

/**
 * Prints a table with one row per node.
 * @throws {KvError} `KV_NO_LEADER` after printing, if no node is the leader.
 */
export async function printStatus(
  endpoints: readonly string[],
  statuses: readonly (NodeStatus | Error)[],
  json: boolean,
): Promise<void> {
  if (json) {
    const documents = statuses.map((status, i) =>
      status instanceof Error ? { endpoint: endpoints[i], error: status.message } : status,
    );
    await writeOut(`${printableJson(documents, 2)}\n`);
  } else {
    const rows = statuses.map((status, i) => statusRow(endpoints[i] ?? '', status));
    await writeOut(table(HEADINGS, rows));
    for (const status of statuses) await printProblems(status);
  }
  if (!statuses.some((status) => !(status instanceof Error) && status.role === 'leader')) {
    throw new KvError('KV_NO_LEADER', 'no node reports being the leader');
  }
}

async function printProblems(status: NodeStatus | Error): Promise<void> {
  if (status instanceof Error) {
    await printLine(status.message);
    return;
  }
  if (status.isMember && !status.voters.includes(status.id)) {
    await printLine(`${status.id} is a learner: 'dskv add-node ${status.id}' promotes it to voter`);
  }
  for (const problem of status.problems) await printLine(`${status.id}: ${problem}`);
}

/** One line per member. */
export async function printMembers({
  members,
  voters,
}: {
  readonly members: readonly string[];
  readonly voters: readonly string[];
}): Promise<void> {
  const rows = members.map((id) => [id, voters.includes(id) ? 'votes' : 'learns']);
  await writeOut(table(['node', 'part'], rows));
}

const HEADINGS = ['node', 'endpoint', 'role', 'term', 'commit', 'applied', 'log', 'put p50/p99 ms'];

function statusRow(endpoint: string, status: NodeStatus | Error): string[] {
  if (status instanceof Error) {
    const isRefused = status instanceof KvError && status.code === 'KV_UNAUTHORIZED';
    const part = isRefused ? 'unauthorized' : 'unreachable';
    return ['?', endpoint, part, '', '', '', '', ''];
  }
  const { id, term, commitIndex, appliedIndex, firstIndex, lastIndex, latency } = status;
  const { p50Ms, p99Ms } = latency.write;
  return [
    id,
    endpoint,
    partOf(status),
    String(term),
    String(commitIndex),
    String(appliedIndex),
    `${firstIndex}..${lastIndex}`,
    p50Ms === null || p99Ms === null ? '-' : `${p50Ms.toFixed(1)} / ${p99Ms.toFixed(1)}`,
  ];
}

function partOf({ id, role, isMember, voters, isolated }: NodeStatus): string {
  const part = !isMember ? 'not a member' : voters.includes(id) ? role : 'learner';
  return isolated ? `${part}, isolated` : part;
}

function table(headings: readonly string[], body: readonly (readonly string[])[]): string {
  const rows = [headings, ...body].map((row) => row.map(escapeControls));
  return `${columns(rows).join('\n')}\n`;
}

/** Prints a message on one line, with its control characters escaped. */
export function printLine(text: string): Promise<void> {
  return writeOut(`${escapeControls(text)}\n`);
}
