/**
 * Writes and verifies a converted Raft log.
 *
 * Every entry keeps its index and term, so versions, lease ids and session ids stay valid. After
 * the restart, Raft commits or discards the uncommitted entries just as it would have without the
 * migration.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  type HardState,
  type LogBase,
  type LogEntry,
  type LogPosition,
  openRaftLog,
  type RaftLog,
} from '@ds/raft';
import { compareBytes, crc32 } from '@ds/storage/internal';
import type { Conversion } from '../converter.ts';
import { MigrateError } from '../errors.ts';
import { tryParse } from './fields.ts';
import { convertRecords } from './machine-store.ts';
import type { Machine } from './machines.ts';
import { convertConfiguration, diskIdentity, encodeConfiguration } from './membership.ts';
import type { OldLog } from './old-log.ts';
import { encodeSnapshot, type OldSnapshot } from './snapshot.ts';

export interface LogSource {
  readonly path: string;
  readonly log: OldLog;
  readonly snapshot: OldSnapshot | undefined;
  readonly machine: Machine;
}

const ENTRIES_PER_WRITE = 256;
const MAX_SEGMENT_BYTES = 2 ** 30;

export function writeLog(source: LogSource, conversion: Conversion): Promise<void> {
  const { log, snapshot } = source;
  return withStagedLog(source, conversion, async (target) => {
    const reset = log.configuration && baseOf(log, log.base, log.configuration);
    target.write({ hardState: hardStateOf(log), reset, entries: [] });
    for (let first = 0; first < log.entries.length; first += ENTRIES_PER_WRITE) {
      const entries = log.entries.slice(first, first + ENTRIES_PER_WRITE);
      target.write({ entries: entries.map((entry) => convertEntry(entry, source)) });
      conversion.progress(entries.length);
    }
    if (snapshot === undefined) return;
    const stage = target.stageSnapshot(baseOf(log, snapshot, snapshot.configuration));
    for (const chunk of convertChunks(snapshot, source.machine)) stage.append(chunk);
    await stage.finish();
  });
}

export function verifyLog(source: LogSource, conversion: Conversion): Promise<void> {
  const { path, log, snapshot, machine } = source;
  const check = (isEqual: boolean, part: string): void => {
    if (isEqual) return;
    const message = `${path}: ${part} differs after conversion. The original is unchanged`;
    throw new MigrateError('MIGRATE_MISMATCH', message, { path });
  };
  return withStagedLog(source, conversion, (target) => {
    const { hardState, base, lastIndex, configurations } = target.recovered();
    check(isDeepStrictEqual(hardState, hardStateOf(log)), 'the term or vote');
    check(isDeepStrictEqual(base, log.base), 'the start of the log');
    check(lastIndex === log.base.index + log.entries.length, 'the end of the log');
    const expected = log.configuration && baseOf(log, log.base, log.configuration).configuration;
    // JSON, because a decoded configuration lists absent fields as undefined.
    const [found, wanted] = [configurations[0]?.configuration, expected].map((configuration) =>
      JSON.parse(JSON.stringify(configuration ?? null)),
    );
    check(isDeepStrictEqual(found, wanted), 'the membership');
    for (let next = base.index + 1; next <= lastIndex;) {
      const entries = target.read(next, lastIndex, 2 ** 20);
      for (const { command, ...fields } of entries) {
        const old = log.entries[next - base.index - 1]!;
        const { command: converted, ...oldFields } = convertEntry(old, source);
        const isEqual = compareBytes(command, converted) === 0;
        check(isEqual && isDeepStrictEqual(fields, oldFields), `entry ${next}`);
        next += 1;
      }
      conversion.progress(entries.length);
    }
    const staged = target.stagedSnapshot();
    const checksum = snapshot && checksumOf(convertChunks(snapshot, machine));
    check(staged?.index === snapshot?.index && staged?.term === snapshot?.term, 'the snapshot');
    check((staged && checksumOf(staged.chunks())) === checksum, 'the snapshot');
  });
}

async function withStagedLog(
  { path, log }: LogSource,
  { fileSystem, staging }: Conversion,
  use: (target: RaftLog) => void | Promise<void>,
): Promise<void> {
  const { self, clusterId } = log;
  const segmentBytes = Math.min(Math.max(log.segmentBytes, 4096), MAX_SEGMENT_BYTES);
  const directory = staging(path);
  const target = await openRaftLog({ fileSystem, directory, self, clusterId, segmentBytes });
  try {
    await use(target);
  } finally {
    await target.close();
  }
}

function hardStateOf({ hardState, clusterId, self }: OldLog): HardState {
  return { ...hardState, disk: diskIdentity(clusterId, self) };
}

function baseOf(log: OldLog, { index, term }: LogPosition, configuration: Uint8Array): LogBase {
  return { index, term, configuration: convertConfiguration(configuration, log.clusterId) };
}

function convertEntry(entry: LogEntry, { path, log, machine }: LogSource): LogEntry {
  if (entry.kind === 'configuration') {
    const configuration = convertConfiguration(entry.command, log.clusterId);
    return { ...entry, command: encodeConfiguration(configuration) };
  }
  if (entry.kind !== 'command') return entry;
  const command = tryParse(() => machine.command(entry.command));
  if (command !== undefined) return { ...entry, command };
  const message =
    `${path}: entry ${entry.index} is not a valid command of this state machine. ` +
    'Run the old release until it has compacted the log past that entry';
  throw new MigrateError('MIGRATE_UNSUPPORTED', message, { path });
}

function convertChunks(snapshot: OldSnapshot, machine: Machine): Iterable<Uint8Array> {
  if (snapshot.records === undefined) return snapshot.chunks();
  return encodeSnapshot(convertRecords(snapshot.records(), machine, snapshot.index));
}

function checksumOf(chunks: Iterable<Uint8Array>): number {
  let checksum = 0;
  for (const chunk of chunks) checksum = crc32(chunk, 0, chunk.length, checksum);
  return checksum;
}
