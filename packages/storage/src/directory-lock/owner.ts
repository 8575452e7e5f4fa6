/**
 * Identifies the owner of a lock and determines whether it is still alive.
 *
 * If the `flock` program is available, the kernel decides: an owner keeps its record locked, and
 * the kernel releases that lock however the owner dies (killed, container removed, worker thread
 * terminated). This works across pid namespaces and containers with their own boot ids. It also
 * distinguishes a copied record from the original, because the copy is not locked.
 *
 * Without `flock`, only the record's contents are available. Process ids are reused, so an owner is
 * identified by its pid, process start time, boot id and pid namespace.
 *
 * On Windows, record.ts also asks the kernel: see sharing-mode.ts.
 *
 * If the evidence is inconclusive, the result is `'unknown'` and the lock is treated as held.
 */
import { execFileSync } from 'node:child_process';
import { fstatSync, readFileSync, readlinkSync, statfsSync } from 'node:fs';
import { hostname, uptime } from 'node:os';
import { resolve } from 'node:path';
import { askHost, READ_PROC, RUN, STATFS } from '../node-permissions.ts';
import { flock, type OpenFile } from './flock.ts';

/** The owner stored in a lock record. A field is `null` if the host does not provide it. */
export interface Owner {
  readonly pid: number;
  /** When the process started: on Linux in clock ticks after boot, elsewhere as `ps` prints it. */
  readonly startTime: string | null;
  readonly bootId: string | null;
  readonly pidNamespace: string | null;
  readonly host: string;
  /**
   * The device and inode of the file in which this owner was recorded. A copy of that file has
   * another inode, which shows that the owner does not hold the copy's lock.
   */
  readonly file: string | null;
  /** Whether the owner keeps the record locked by flock(2). */
  readonly flock: boolean;
}

export type Liveness = 'alive' | 'dead' | 'unknown';

type Process = Omit<Owner, 'file' | 'flock'>;

/**
 * The host name that is recorded for a process that is not permitted to ask for the real name, as
 * under Deno.
 */
const UNNAMED_HOST = 'an unnamed host';

let self: Process | undefined;

function thisProcess(): Process {
  self ??= {
    pid: process.pid,
    startTime: startTimeOf(process.pid),
    bootId: bootId(),
    pidNamespace: askHost(READ_PROC, () => readlinkSync('/proc/self/ns/pid')),
    host: askHost({ name: 'sys', kind: 'hostname' }, hostname) ?? UNNAMED_HOST,
  };
  return self;
}

/** This process, as the owner of `record`; locks the record. */
export function ownerOf(record: OpenFile): Owner {
  const isLocked = flock(record, 'exclusive') === 'locked';
  return { ...thisProcess(), file: fileOf(record.descriptor), flock: isLocked };
}

export function isOfThisHost(owner: Owner): boolean {
  return owner.host === thisProcess().host;
}

/** Whether `owner`, whose `record` is in `directory`, still runs. */
export function livenessOf(owner: Owner, record: OpenFile, directory: string): Liveness {
  const { descriptor } = record;
  const here = thisProcess();
  const isShared = isSharedByHosts(directory);
  const isSameBoot = mayBeSameBoot(owner, here);
  if (owner.flock) {
    const lock = flock(record, 'shared');
    if (lock === 'busy') return 'alive';
    // On a network file system, another host's locks may not be visible here.
    if (lock === 'locked' && (isSameBoot || isShared === false)) return 'dead';
    // If either side could not identify its host, the kernel's lock is the only evidence.
    const isUnnamed = owner.host === UNNAMED_HOST || here.host === UNNAMED_HOST;
    if (lock === 'locked' && isUnnamed && isShared === null) return 'dead';
  }
  if (!isSameBoot) return livenessOverBoots(owner, isShared, fstatSync(descriptor).mtimeMs);
  // If the lock's record has another inode than its owner noted, the directory was copied, and the
  // owner does not hold this copy. Network file systems may renumber inodes per mount, so the test
  // does not apply there.
  const isCopy = owner.file !== null && owner.file !== fileOf(descriptor);
  return isCopy && isShared !== true ? 'dead' : livenessOfProcess(owner);
}

/** A check that starts no process. Its `'dead'` is certain, but its `'alive'` may be a reused id. */
export function livenessByProcessId(owner: Owner): Liveness {
  if (!mayBeSameBoot(owner, thisProcess()) || !isInThisNamespace(owner)) return 'unknown';
  return hasProcess(owner.pid) ? 'alive' : 'dead';
}

/** Whether a living owner of a record in `directory` would run under this kernel. */
export function isOfThisKernel(owner: Owner, directory: string): boolean {
  return mayBeSameBoot(owner, thisProcess()) || isSharedByHosts(directory) === false;
}

function isInThisNamespace(owner: Owner): boolean {
  const { pidNamespace } = thisProcess();
  const isKnown = pidNamespace !== null || process.platform !== 'linux';
  return isKnown && owner.pidNamespace === pidNamespace;
}

function mayBeSameBoot(owner: Owner, here: Process): boolean {
  if (owner.bootId !== null && here.bootId !== null) return owner.bootId === here.bootId;
  // One side has no boot id, so compare host names. On macOS that is enough: after a reboot, the
  // later check of the process's start time shows that the owner is dead.
  return (
    owner.host === here.host && (owner.bootId === here.bootId || process.platform === 'darwin')
  );
}

/**
 * Decides whether a lock's owner is dead when it did not run under this boot of this kernel. It may
 * have run before a reboot, on another machine, or in a container with its own boot id.
 */
function livenessOverBoots(owner: Owner, isShared: boolean | null, writtenMs: number): Liveness {
  const here = thisProcess();
  if (owner.bootId === null || here.bootId === null || isShared === true) return 'unknown';
  // The same host name with another boot id normally means a reboot, so the owner is dead. On Linux
  // it may instead be a live container that uses its host's name.
  const mayBeContainer = process.platform === 'linux' && isShared === false;
  if (owner.host === here.host && !mayBeContainer) return 'dead';
  if (isShared === null) return 'unknown';
  // No owner survives a reboot, so a record written before this boot has a dead owner. A later
  // record was written by another host or a container, whose owner may be alive.
  const upMs = sinceBootMs();
  return upMs !== null && writtenMs < Date.now() - upMs ? 'dead' : 'unknown';
}

/**
 * Too short a time would make a live owner look dead, so this takes the longer of two. A container
 * may report its own uptime, and only Node's `hrtime` starts at the boot: its origin is unspecified.
 */
function sinceBootMs(): number | null {
  const seconds = askHost({ name: 'sys', kind: 'osUptime' }, uptime);
  if (seconds === null) return null;
  return Math.max(1_000 * seconds, Number(process.hrtime.bigint() / 1_000_000n));
}

function livenessOfProcess(owner: Owner): Liveness {
  if (!isInThisNamespace(owner)) return 'unknown';
  if (!hasProcess(owner.pid)) return 'dead';
  const startTime = startTimeOf(owner.pid);
  if (startTime === ENDED) return 'dead';
  return startTime === null || owner.startTime === null || startTime === owner.startTime
    ? 'alive'
    : 'dead';
}

function fileOf(descriptor: number): string {
  const { dev, ino } = fstatSync(descriptor, { bigint: true });
  return `${dev}:${ino}`;
}

/** Stands in for the start time of a zombie process. */
const ENDED = 'ended';

function startTimeOf(pid: number): string | null {
  if (process.platform === 'linux') {
    const stat = askHost(READ_PROC, () => readFileSync(`/proc/${pid}/stat`, 'latin1'));
    if (stat === null) return null;
    // The second field is the command in parentheses, and may hold spaces and parentheses itself.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state] = fields;
    // The 22nd field of the whole line.
    return state === 'Z' || state === 'X' ? ENDED : (fields[19] ?? null);
  }
  if (process.platform === 'win32') return null;
  return outputOf('/bin/ps', '-o', 'lstart=', '-p', String(pid));
}

function bootId(): string | null {
  if (process.platform === 'linux') {
    return askHost(READ_PROC, () =>
      readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim(),
    );
  }
  if (process.platform !== 'darwin') return null;
  return outputOf('/usr/sbin/sysctl', '-n', 'kern.bootsessionuuid');
}

/** Signal 0 only tests for existence. EPERM means that the process belongs to another user. */
function hasProcess(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

/**
 * statfs(2) magic numbers of local file systems: ext2 to ext4, XFS, Btrfs, ZFS, F2FS, Bcachefs,
 * JFS, ReiserFS, NTFS, FAT, exFAT, tmpfs, ramfs, overlayfs, eCryptfs, UBIFS, JFFS2, NILFS2. Any
 * other, such as NFS, SMB, Ceph, GPFS, BeeGFS or FUSE, may be shared with other hosts.
 */
const LOCAL_FILE_SYSTEMS: ReadonlySet<number> = new Set([
  0xef53, 0x58465342, 0x9123683e, 0x2fc12fc1, 0xf2f52010, 0xca451a4e, 0x3153464a, 0x52654973,
  0x5346544e, 0x7366746e, 0x4d44, 0x2011bab0, 0x01021994, 0x858458f6, 0x794c7630, 0xf15f,
  0x24051905, 0x72b6, 0x3434,
]);

/** Returns `null` if the file system type is unknown. */
export function isSharedByHosts(directory: string): boolean | null {
  if (process.platform === 'darwin') {
    // macOS takes its host name from the network, so the name may change over a reboot, and it
    // helps to know that the disk is local. macOS has no fixed numbers for file system types, but
    // only a local file system is mounted from a device under `/dev/`.
    const mount = outputOf('/bin/df', '-P', resolve(directory))?.split('\n')[1];
    return mount?.startsWith('/dev/') ? false : null;
  }
  if (process.platform !== 'linux') return null;
  const type = askHost(STATFS, () => statfsSync(directory).type);
  return type === null ? null : !LOCAL_FILE_SYSTEMS.has(type >>> 0);
}

/** `program` is a full path, because the PATH of cron lacks `/usr/sbin`. */
function outputOf(program: string, ...args: string[]): string | null {
  const env = { LC_ALL: 'C', TZ: 'UTC' };
  const options = { encoding: 'utf8', stdio: 'pipe', env } as const;
  return askHost(RUN, () => execFileSync(program, args, options).trim());
}
