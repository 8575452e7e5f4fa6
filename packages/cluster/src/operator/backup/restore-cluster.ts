/**
 * Restores a backup as the first member of a new cluster.
 *
 * 1. Verify the whole backup, before anything is created.
 * 2. Write a log that starts at the snapshot, with a new group id and this member as sole voter.
 * 3. Load the snapshot into the store.
 * 4. Append entries that delete the catalog of stores and the records of objects, whose data the
 *    backup does not have. A listed object would be unreadable, and `rclone sync` would skip it.
 *
 * The log comes first so that, after a crash in step 3, the directory fails to open instead of
 * opening as an empty cluster.
 */
import { anything, checkOptions, type Fields, integer, name, required } from '@ds/internal';
import { type Configuration, type LogBase, openRaftLog, type RaftLog } from '@ds/raft';
import { encodeCommand, openCoordinationMachine } from '@ds/raft/coordination';
import { type File, type FileSystem, StorageError } from '@ds/storage';
import { openLsmStore } from '@ds/storage-lsm';
import { memberFileSystem } from '../../member/files/member-file-system.ts';
import { type Bytes, Input, STORES_MAGIC } from '../../member/state-backup/framing.ts';
import { readBackup, verifyBackup } from '../../member/state-backup/state-format.ts';
import { AUTHORITIES, OBJECTS, RECORDS } from '../../stores/keys-and-channels.ts';
import { type BackupKeyOptions, checkSecret, unseal } from './envelope.ts';
import { clusterStateOf } from './verify-backup.ts';

/** Every object has at least two records. */
const DELETIONS_PER_WRITE = 10_000;
const READ_BYTES = 2 ** 18;

/** Options of {@link restoreCluster}. */
export interface RestoreClusterOptions extends BackupKeyOptions {
  /**
   * A regular file from `ds-cluster backup`, `backupStores` or `cluster.backup()`. The cluster's own
   * keys and journal are restored from it. `restoreStores` then restores its stores.
   */
  readonly file: string;
  /** The new cluster's name, which may differ from the old one. */
  readonly name: string;
  /** The first member's data directory. It must not hold member data. */
  readonly directory: string;
  /** The first member's name. @default 'a' */
  readonly self?: string | undefined;
  /**
   * How many versions to skip, so that the versions and fencing tokens issued after the backup are
   * not issued again. An integer up to 10^12. @default 1000000000
   */
  readonly skipVersions?: number | undefined;
}

/** The result of {@link restoreCluster}. */
export interface RestoreClusterResult {
  /** Every write up to this version was restored. */
  readonly keptVersion: number;
}

const FIELDS: Fields<RestoreClusterOptions> = {
  file: required(name),
  name: required(name),
  directory: required(name),
  self: name,
  encryptionKey: anything,
  skipVersions: integer(0, 10 ** 12),
};

/**
 * Creates the data directory of a new cluster's first member from a backup. Then open the members
 * as usual, the others with empty directories.
 *
 * @throws {ClusterError} `CLUSTER_INVALID_BACKUP`: nothing was created
 * @throws {RangeError} if the directory already holds member data
 * @example
 * ```ts
 * await writeFile('shop.backup', cluster.backup(), { flush: true });
 * await restoreCluster({ file: 'shop.backup', name: 'shop', directory: 'data/restored' });
 * ```
 */
export async function restoreCluster(
  options: RestoreClusterOptions,
): Promise<RestoreClusterResult> {
  const given = checkOptions('restoreCluster', options, FIELDS);
  checkSecret('restoreCluster', given.encryptionKey);
  return restoreClusterOn(memberFileSystem(given.directory), given);
}

/** `restoreCluster` on an injected file system. */
export async function restoreClusterOn(
  fileSystem: FileSystem,
  options: RestoreClusterOptions,
  random: () => number = Math.random,
): Promise<RestoreClusterResult> {
  let file: File | undefined;
  // One handle serves both passes, even if the file is replaced in between.
  const read = (): Bytes => chunksOf((file ??= fileSystem.open(options.file, { mode: 'read' })));
  try {
    return await restoreClusterFrom(read, fileSystem, options, random);
  } finally {
    file?.close();
  }
}

/** Reads the backup twice with `read`. `options.file` only names it in errors. */
export async function restoreClusterFrom(
  read: () => Bytes,
  fileSystem: FileSystem,
  options: RestoreClusterOptions,
  random: () => number = Math.random,
): Promise<RestoreClusterResult> {
  const { name: clusterId, directory, self = 'a', skipVersions = 1_000_000_000 } = options;
  const [logDirectory, storeDirectory] = [`${directory}/log`, `${directory}/store`];
  const occupied = (): RangeError =>
    new RangeError(
      `restoreCluster: '${directory}' already holds member data: pass a new directory`,
    );
  if (hasFiles(fileSystem, logDirectory) || hasFiles(fileSystem, storeDirectory)) throw occupied();
  const state = (): Bytes => stateOf(unseal(read(), options.encryptionKey));
  const { index, term } = await verifyBackup(state(), options.file);
  const log = await openRaftLog({ fileSystem, directory: logDirectory, self, clusterId });
  try {
    // Another process may have used the directory during the verification.
    if (log.recovered().configurations.length > 0) throw occupied();
    const base = { index: index + skipVersions, term, configuration: soleVoter(self, random) };
    await startLog(log, base);
    const chunks = readBackup(state(), options.file);
    const catalogKeys = await loadStore(fileSystem, storeDirectory, base, chunks);
    await appendDeletions(log, base, catalogKeys);
  } finally {
    await log.close();
  }
  return { keptVersion: index };
}

function* chunksOf(file: File): Generator<Uint8Array> {
  for (let at = 0, size = file.size(); at < size; at += READ_BYTES) {
    const chunk = new Uint8Array(Math.min(READ_BYTES, size - at));
    yield chunk.subarray(0, file.read(at, chunk));
  }
}

/** Yields the cluster's own state from a backup of either format. */
async function* stateOf(backup: Bytes): AsyncGenerator<Uint8Array> {
  const input = new Input(backup);
  try {
    const magic = await input.upTo(STORES_MAGIC.length);
    const whole = (async function* () {
      yield magic;
      yield* input.rest();
    })();
    yield* String.fromCharCode(...magic) === STORES_MAGIC ? clusterStateOf(whole) : whole;
  } finally {
    await input.close();
  }
}

/** As in a bootstrap of one member, one random id serves as both group id and disk id. */
function soleVoter(self: string, random: () => number): Configuration {
  const id = 1 + Math.floor(random() * (2 ** 30 - 1));
  return {
    voters: [self],
    outgoing: [],
    learners: [],
    learnersNext: [],
    votersNext: [],
    autoLeave: false,
    group: id,
    places: { [self]: { disk: id, address: '', maxMessageBytes: 0 } },
  };
}

function startLog(log: RaftLog, reset: LogBase): Promise<void> {
  const hardState = { term: reset.term, votedFor: undefined, disk: reset.configuration.group };
  log.write({ hardState, reset, entries: [] });
  return log.sync();
}

async function appendDeletions(
  log: RaftLog,
  base: LogBase,
  keys: readonly Uint8Array[],
): Promise<void> {
  for (let at = 0; at < keys.length; at += DELETIONS_PER_WRITE) {
    const entries = keys.slice(at, at + DELETIONS_PER_WRITE).map((key, i) => ({
      index: base.index + 1 + at + i,
      term: base.term,
      kind: 'command' as const,
      command: encodeCommand({ kind: 'delete', key }),
    }));
    log.write({ entries });
    await log.sync();
  }
}

/** Returns the keys of the catalog of stores, and of the records of objects. */
async function loadStore(
  fileSystem: FileSystem,
  directory: string,
  base: LogBase,
  chunks: AsyncIterable<Uint8Array>,
): Promise<Uint8Array[]> {
  const store = await openLsmStore({ fileSystem, directory });
  try {
    const machine = await openCoordinationMachine({ store });
    await machine.restore(base, chunks);
    const catalog = [RECORDS, AUTHORITIES, OBJECTS].flatMap((prefix) =>
      Array.from(machine.entries(prefix), ([key]) => key),
    );
    await machine.close();
    return catalog;
  } finally {
    await store.close();
  }
}

function hasFiles(fileSystem: FileSystem, directory: string): boolean {
  try {
    return fileSystem.list(directory).length > 0;
  } catch (error) {
    if (error instanceof StorageError && error.code === 'STORAGE_NOT_FOUND') return false;
    throw error;
  }
}
