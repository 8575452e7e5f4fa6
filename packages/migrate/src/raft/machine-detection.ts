/**
 * Infers which state machine a member ran, which version 1 did not record.
 *
 * A built-in machine is chosen only if all commands, records and answers parse in its format, and
 * some of them are too structured to do so by chance. If the data fits only in part, or too weakly,
 * the operator must name the machine: a wrong guess would silently change the data.
 */
import type { Entry } from '@ds/storage';
import { tryParse } from './fields.ts';
import { convertRecords, SPACE } from './machine-store.ts';
import { MACHINES, type MachineName } from './machines.ts';
import type { OldLog } from './old-log.ts';
import type { OldSnapshot } from './snapshot.ts';

/** The data of one member. The log or the store may be absent. */
export interface MemberData {
  readonly log: OldLog | undefined;
  readonly snapshot: OldSnapshot | undefined;
  readonly records: (() => Iterable<Entry>) | undefined;
}

const KV_STORE_DEFAULT_CLUSTER = 'ds-kv';

/** Returns `undefined` if the data is ambiguous. */
export function detectMachine(data: MemberData): MachineName | undefined {
  if (data.snapshot && !data.snapshot.records) return 'custom';
  const entries = data.log?.entries ?? [];
  const commands = entries.filter(({ kind }) => kind === 'command').map(({ command }) => command);
  let isAmbiguous = false;
  for (const name of ['coordination', 'kv-store'] as const) {
    const parsed = commands.filter((bytes) => tryParse(() => MACHINES[name].command(bytes)));
    if (commands.length > 0 && parsed.length === 0) continue;
    const counts = tryParse(() => countRecords(data, name));
    if (counts === undefined || commands.length + counts.user + counts.answers === 0) continue;
    // Parsing alone is weak evidence. Almost any 9 bytes parse as a lease command, and any text as
    // a kv-store value. So require data that is unlikely to fit by chance.
    const isDistinctive =
      name === 'coordination'
        ? counts.user > 0 || parsed.some((bytes) => bytes.length > 9)
        : parsed.length > 0 || data.log?.clusterId === KV_STORE_DEFAULT_CLUSTER;
    if (isDistinctive && parsed.length === commands.length) return name;
    isAmbiguous = true;
  }
  return isAmbiguous ? undefined : 'custom';
}

function countRecords(
  { records, snapshot }: MemberData,
  name: MachineName,
): { user: number; answers: number } {
  const counts = { user: 0, answers: 0 };
  for (const converted of [
    convertRecords(records?.() ?? [], MACHINES[name]),
    convertRecords(snapshot?.records?.() ?? [], MACHINES[name], snapshot?.index),
  ]) {
    for (const { key } of converted) {
      if (key[0] === SPACE.user) counts.user += 1;
      if (key[0] === SPACE.answer) counts.answers += 1;
    }
  }
  return counts;
}
