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
 * If the evidence is inconclusive, the result is `'unknown'` and the lock is treated as held.
 */
import { execFileSync } from 'node:child_process';
import { fstatSync, readFileSync, readlinkSync, statfsSync } from 'node:fs';
import { hostname } from 'node:os';
import { flock } from './flock.ts';

/** The owner stored in a lock record. A field is `null` if the host does not provide it. */
export interface Owner {
  readonly pid: number;
  /** When the process started: on Linux in clock ticks after boot, elsewhere as `ps` prints it. */
  readonly startTime: string | null;
  readonly bootId: string | null;
  readonly pidNamespace: string | null;
  readonly host: string;
  /** Device and inode of the record itself, which a copy of the record does not have. */
  readonly file: string | null;
  /** Whether the owner keeps the record locked by flock(2). */
  readonly flock: boolean;
}

export type Liveness = 'alive' | 'dead' | 'unknown';

type Process = Omit<Owner, 'file' | 'flock'>;

let self: Process | undefined;

function thisProcess(): Process {
  self ??= {
    pid: process.pid,
    startTime: startTimeOf(process.pid),
    bootId: bootId(),
    pidNamespace: attempt(() => readlinkSync('/proc/self/ns/pid')),
    host: hostname(),
  };
  return self;
}

/** This process, as the owner of the record that is open as `descriptor`; locks the record. */
export function ownerOf(descriptor: number): Owner {
  const isLocked = flock(descriptor, 'exclusive') === 'locked';
  return { ...thisProcess(), file: fileOf(descriptor), flock: isLocked };
}

/** Whether `owner`, whose record in `directory` is open as `descriptor`, still runs. */
export function livenessOf(owner: Owner, descriptor: number, directory: string): Liveness {
  const here = thisProcess();
  const isShared = isSharedByHosts(directory);
  const isSameBoot =
    owner.bootId === here.bootId && (here.bootId !== null || owner.host === here.host);
  if (owner.flock) {
    const lock = flock(descriptor, 'shared');
    if (lock === 'busy') return 'alive';
    // On a network file system, another host's locks may not be visible here.
    if (lock === 'locked' && (isSameBoot || isShared === false)) return 'dead';
  }
  if (!isSameBoot) return livenessOverBoots(owner, isShared, fstatSync(descriptor).mtimeMs);
  // A different inode means that this record is a copy. Network file systems may renumber inodes
  // per mount, so the test does not apply there.
  const isCopy = owner.file !== null && owner.file !== fileOf(descriptor);
  return isCopy && isShared !== true ? 'dead' : livenessOfProcess(owner);
}

/**
 * For an owner on another machine, in a container with a boot id of its own, or from before a
 * reboot.
 */
function livenessOverBoots(owner: Owner, isShared: boolean | null, writtenMs: number): Liveness {
  const here = thisProcess();
  if (owner.bootId === null || here.bootId === null || isShared === true) return 'unknown';
  if (isShared === null) return owner.host === here.host ? 'dead' : 'unknown';
  // No owner survives a reboot. A record newer than the boot was written by another host or a
  // container.
  const bootedMs = Date.now() - Number(process.hrtime.bigint() / 1_000_000n);
  return writtenMs < bootedMs ? 'dead' : 'unknown';
}

function livenessOfProcess(owner: Owner): Liveness {
  const { pidNamespace } = thisProcess();
  const isKnown = pidNamespace !== null || process.platform !== 'linux';
  if (!isKnown || owner.pidNamespace !== pidNamespace) return 'unknown';
  if (!hasProcess(owner.pid)) return 'dead';
  const startTime = startTimeOf(owner.pid);
  if (startTime === ENDED) return 'dead';
  return startTime === null || owner.startTime === null || startTime === owner.startTime
    ? 'alive'
    : 'dead';
}

function fileOf(descriptor: number): string | null {
  return attempt(() => {
    const { dev, ino } = fstatSync(descriptor, { bigint: true });
    return `${dev}:${ino}`;
  });
}

/** Stands in for the start time of a zombie process. */
const ENDED = 'ended';

function startTimeOf(pid: number): string | null {
  if (process.platform === 'linux') {
    const stat = attempt(() => readFileSync(`/proc/${pid}/stat`, 'latin1'));
    if (stat === null) return null;
    // The second field is the command in parentheses, and may hold spaces and parentheses itself.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    const [state] = fields;
    // The 22nd field of the whole line.
    return state === 'Z' || state === 'X' ? ENDED : (fields[19] ?? null);
  }
  if (process.platform === 'win32') return null;
  const env = { ...process.env, LC_ALL: 'C', TZ: 'UTC' };
  return attempt(() =>
    execFileSync('ps', ['-o', 'lstart=', '-p', String(pid)], { encoding: 'utf8', env }).trim(),
  );
}

function bootId(): string | null {
  if (process.platform === 'linux') {
    return attempt(() => readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim());
  }
  if (process.platform !== 'darwin') return null;
  return attempt(() =>
    execFileSync('sysctl', ['-n', 'kern.bootsessionuuid'], { encoding: 'utf8' }).trim(),
  );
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
function isSharedByHosts(directory: string): boolean | null {
  if (process.platform !== 'linux') return null;
  const type = attempt(() => statfsSync(directory).type);
  return type === null ? null : !LOCAL_FILE_SYSTEMS.has(type >>> 0);
}

/** Runs a host query, and returns `null` if it is unsupported or denied. */
function attempt<T>(ask: () => T): T | null {
  try {
    return ask();
  } catch {
    return null;
  }
}
