/**
 * Finds Raft logs and state machine stores of version 1, and converts them.
 *
 * A member is a log and the store next to it; either may be absent. All members with one cluster
 * id form one unit, so they are replaced together or not at all.
 */
import { dirname } from 'node:path';
import type { Entry, FileSystem } from '@ds/storage';
import { readFirstBytes, readWholeFile } from '@ds/storage/internal';
import type { Claim, Conversion, Converter, Scan, ScannedDirectory, Unit } from '../converter.ts';
import { verifyStore, writeStore } from '../engines/current-store.ts';
import { findOldStore, type OldStore } from '../engines/old-store.ts';
import { MigrateError } from '../errors.ts';
import { type LogSource, verifyLog, writeLog } from './log-conversion.ts';
import { detectMachine } from './machine-detection.ts';
import { convertRecords, isOldPosition } from './machine-store.ts';
import { MACHINES, type MachineName } from './machines.ts';
import { HEADER_BYTES, isOldSegment, readOldLog, readOwner, SEGMENT_NAME } from './old-log.ts';
import { readOldSnapshot, SNAPSHOT_NAME } from './snapshot.ts';

/** A file in the log's or the store's directory that names the state machine. */
const MACHINE_FILE = 'ds-migrate-machine';
const OTHER_LOG_FILES = [SNAPSHOT_NAME, 'snapshot.part', 'log.part'];

interface FoundLog {
  readonly claim: Claim;
  /** Absent if no segment has a valid header. */
  readonly clusterId: string | undefined;
}

interface Member {
  readonly log?: FoundLog | undefined;
  readonly store?: OldStore | undefined;
}

export const raftConverter: Converter = {
  detect(scan) {
    const logs = scan.directories.flatMap((directory) => findLog(scan, directory) ?? []);
    const stores = scan.directories.flatMap((directory) => findStore(scan, directory, logs) ?? []);
    const clusters = new Map<string | FoundLog, Member[]>();
    const unpaired = new Set(stores);
    for (const log of logs) {
      const [store, other] = stores.filter((each) => isAdjacent(log, each));
      const isPair = store && !other && logs.filter((each) => isAdjacent(each, store)).length === 1;
      if (isPair) unpaired.delete(store);
      const key = log.clusterId ?? log;
      clusters.set(key, [...(clusters.get(key) ?? []), { log, store: isPair ? store : undefined }]);
    }
    return [
      ...[...clusters.values()].map((members) => unitOf('Raft cluster', members, scan)),
      ...[...unpaired].map((store) => unitOf('Raft state machine', [{ store }], scan)),
    ];
  },
};

function findLog({ fileSystem }: Scan, { path, files }: ScannedDirectory): FoundLog | undefined {
  const segments = files.filter((name) => SEGMENT_NAME.test(name));
  const headers = segments.map((name) =>
    readFirstBytes(fileSystem, `${path}/${name}`, HEADER_BYTES),
  );
  if (!headers.some(isOldSegment)) return undefined;
  const others = files.filter((name) => OTHER_LOG_FILES.includes(name));
  const clusterId = headers.map((header) => readOwner(header)).find(Boolean)?.clusterId;
  return { claim: { path, files: [...segments, ...others], lock: 'lock' }, clusterId };
}

function findStore(
  { fileSystem, codecs }: Scan,
  directory: ScannedDirectory,
  logs: readonly FoundLog[],
): OldStore | undefined {
  const files = directory.files.filter((name) => !SEGMENT_NAME.test(name));
  const store = findOldStore(fileSystem, { ...directory, files }, codecs);
  if (store === undefined) return undefined;
  try {
    const [first] = store.entries();
    return first && isOldPosition(first) ? store : undefined;
  } catch (error) {
    if (!(error instanceof MigrateError)) throw error;
    // The store is unreadable, and converting it will report the error. If a Raft log lies next to
    // it, treat it as that log's store, so that the log is not converted alone.
    return logs.some((log) => isAdjacent(log, store)) ? store : undefined;
  }
}

/** Whether the directories are the same, siblings, or parent and child. */
function isAdjacent({ claim: log }: FoundLog, { claim: store }: OldStore): boolean {
  return [log.path, dirname(log.path)].some((path) =>
    [store.path, dirname(store.path)].includes(path),
  );
}

function claimsOf({ log, store }: Member): Claim[] {
  return [log?.claim, store?.claim].filter((claim) => claim !== undefined);
}

function unitOf(kind: string, members: readonly Member[], scan: Scan): Unit {
  const machineFiles = (path: string): string[] =>
    scan.fileSystem.list(path).filter((name) => name === MACHINE_FILE);
  const claims = members
    .flatMap(claimsOf)
    .map((claim) => ({ ...claim, files: [...claim.files, ...machineFiles(claim.path)] }));
  // Members are read one at a time, to bound memory.
  const forEachMember =
    (onLog: typeof writeLog, onStore: typeof writeStore) =>
    async (conversion: Conversion): Promise<void> => {
      for (const member of members) {
        const { log, records } = readMember(conversion.fileSystem, member);
        if (log) await onLog(log, conversion);
        if (member.store === undefined) continue;
        const { claim, layout } = member.store;
        await onStore(conversion, conversion.staging(claim.path), layout(), records);
      }
    };
  return {
    kind,
    claims,
    convert: forEachMember(writeLog, writeStore),
    verify: forEachMember(verifyLog, verifyStore),
  };
}

/** Reads a member's log, chooses its machine, and returns the converted records of its store. */
function readMember(
  fileSystem: FileSystem,
  member: Member,
): { log: LogSource | undefined; records: Iterable<Entry> } {
  const { store } = member;
  const paths = claimsOf(member).map((claim) => claim.path);
  const path = paths[0]!;
  if (path === paths[1]) {
    const remedy = 'Move the log segments and any snapshot file to a directory next to it';
    throw unsupported(path, `holds both a Raft log and a store. ${remedy}`);
  }
  const log = member.log && readOldLog(fileSystem, path);
  const snapshot = member.log && readOldSnapshot(fileSystem, path);
  const name =
    readMachineFile(fileSystem, paths) ?? detectMachine({ log, snapshot, records: store?.entries });
  if (name === undefined) {
    const remedy = `Write custom, coordination or kv-store to the file ${path}/${MACHINE_FILE}`;
    const hint = log ? '' : ', or run ds-migrate on a directory that also contains its Raft log';
    throw unsupported(path, `does not show which state machine wrote it. ${remedy}${hint}`);
  }
  const machine = MACHINES[name];
  function* records(): Generator<Entry> {
    try {
      yield* convertRecords(store?.entries() ?? [], machine);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      const remedy = `Remove foreign keys with the old release, or correct ${MACHINE_FILE}`;
      throw unsupported(paths.at(-1)!, `is not a ${name} machine: ${error.message}. ${remedy}`);
    }
  }
  return { log: log && { path, log, snapshot, machine }, records: records() };
}

function readMachineFile(
  fileSystem: FileSystem,
  directories: readonly string[],
): MachineName | undefined {
  const directory = directories.find((each) => fileSystem.list(each).includes(MACHINE_FILE));
  if (directory === undefined) return undefined;
  const path = `${directory}/${MACHINE_FILE}`;
  // An editor may have added a byte order mark.
  const decoder = new TextDecoder('utf-8', { ignoreBOM: false });
  const name = decoder.decode(readWholeFile(fileSystem, path)).trim();
  if (Object.hasOwn(MACHINES, name)) return name as MachineName;
  throw unsupported(path, `must contain custom, coordination or kv-store, got '${name}'`);
}

function unsupported(path: string, problem: string): MigrateError {
  return new MigrateError('MIGRATE_UNSUPPORTED', `${path} ${problem}`, { path });
}
