/**
 * Injects every fault at every disk call of a log workload, including recovery, and flips bits in
 * the resulting files. The injection points of one workload are spread over consecutive seeds.
 */
import { type DiskFault, type DiskOperation, seededRandom } from '@ds/sim';
import { StorageError } from '@ds/storage';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openRaftLog, RaftError } from '../../src/index.ts';
import { describeLog, LogViolation } from './log-model.ts';
import { DIRECTORY, IDENTITY, LogMachine, type PlantedLog } from './log-workload.ts';

/** Number of consecutive seeds that together cover one workload. */
export const SEEDS_PER_WORKLOAD = 40;

/** Actions before and after a clean reopen. */
const ACTIONS = 18;

/** Actions after the fault and two power losses. */
const ACTIONS_AFTER = 9;

/** Total actions per injection point. */
export const WORKLOAD_ACTIONS: number = 2 * ACTIONS + ACTIONS_AFTER;

const ROTTEN_BITS_PER_SEED = 6;

const FAULTS: readonly DiskFault[] = ['crash', 'fail', 'short', 'full'];

/** Injection counts by disk operation and fault. */
export type SweepCoverage = Record<string, number>;

interface Point {
  readonly at: number;
  readonly fault: DiskFault;
  /** How the run ends after the injected fault. */
  readonly fate: 'power cut' | 'process ends';
}

/** Runs the injection points of `seed`. @throws {Error} naming the first point with a violation. */
export async function sweepLog(
  seed: number,
  planted: PlantedLog = {},
  coverage: SweepCoverage = {},
): Promise<SweepCoverage> {
  const workload = Math.floor(seed / SEEDS_PER_WORKLOAD);
  const calls = await callsOf(workload);
  for (let at = seed % SEEDS_PER_WORKLOAD; at < calls.length; at += SEEDS_PER_WORKLOAD) {
    const operation = calls[at]!;
    for (const fault of FAULTS) {
      if (fault !== 'crash' && (fault === 'fail') === (operation === 'write')) continue;
      const fate = (at + workload) % 2 === 0 ? 'power cut' : 'process ends';
      const point: Point = { at, fault, fate };
      coverage[`${operation} ${fault}`] = (coverage[`${operation} ${fault}`] ?? 0) + 1;
      try {
        await meet(workload, point, planted);
      } catch (error) {
        const what = JSON.stringify({ workload, ...point, operation });
        throw new LogViolation(`${(error as Error).message}\nat ${what}`, { cause: error });
      }
    }
  }
  await sweepCorruption(seed, workload, planted);
  return coverage;
}

/** The disk calls of a workload without faults. */
async function callsOf(workload: number): Promise<DiskOperation[]> {
  const machine = new LogMachine(workload);
  const operations: DiskOperation[] = [];
  machine.disk.onCall(({ operation }) => {
    operations.push(operation);
    return 'ok';
  });
  await live(machine).catch((cause: Error) => {
    throw new LogViolation(`${cause.message}\nin workload ${workload}, without a fault`, { cause });
  });
  return operations;
}

async function live(machine: LogMachine): Promise<void> {
  await machine.open();
  await machine.work(ACTIONS);
  await machine.close();
  await machine.open();
  await machine.work(ACTIONS);
}

async function meet(workload: number, { at, fault, fate }: Point, planted: PlantedLog) {
  const machine = new LogMachine(workload, planted);
  const { disk } = machine;
  disk.failAt(at, fault);
  await live(machine).catch((error) => expectFailure(error));
  disk.clearFaults();
  if (fault === 'crash' || fate === 'power cut') disk.crash();
  else disk.crash('process');
  // Crash again during recovery, at a call that varies with the injection point.
  disk.failAt(disk.calls + (at % 31), 'crash');
  await machine.open().catch((error) => expectFailure(error));
  disk.clearFaults();
  disk.crash();
  await machine.open();
  await machine.work(ACTIONS_AFTER);
  await machine.close();
  disk.crash();
  await machine.open();
}

/** Accepts only disk failures: a crash must never be reported as corruption. */
function expectFailure(error: unknown): void {
  if (error instanceof RaftError && error.code === 'RAFT_FAILED') return;
  if (error instanceof StorageError) return;
  throw error;
}

/** A flipped bit must be reported, or leave the log's observable state unchanged. */
async function sweepCorruption(seed: number, workload: number, planted: PlantedLog): Promise<void> {
  const machine = new LogMachine(workload, planted);
  await live(machine);
  await machine.close();
  const whole = describeLog(machine.model.log);
  const random = seededRandom(seed, 'damage');
  for (let left = ROTTEN_BITS_PER_SEED; left > 0; left -= 1) {
    const copy = new MemoryFileSystem();
    copy.mkdir(DIRECTORY);
    const disk = machine.disk.fileSystem();
    const names = disk.list(DIRECTORY).filter((name) => name.startsWith('raft-log-'));
    const rotten = names[Math.floor(random() * names.length)]!;
    let place = '';
    for (const name of names) {
      const path = `${DIRECTORY}/${name}`;
      const file = disk.open(path, { mode: 'read' });
      const bytes = new Uint8Array(file.size());
      file.read(0, bytes);
      file.close();
      if (name === rotten) {
        const at = Math.floor(random() * bytes.length);
        bytes[at]! ^= 1 << Math.floor(random() * 8);
        place = `${path} at ${at}`;
      }
      copy.open(path, { mode: 'create' }).write(0, bytes);
    }
    await expectReported(copy, whole, `workload ${workload}, ${place}`);
  }
}

async function expectReported(
  fileSystem: MemoryFileSystem,
  whole: string,
  place: string,
): Promise<void> {
  try {
    const log = await openRaftLog({ fileSystem, directory: DIRECTORY, ...IDENTITY });
    if (describeLog(log) !== whole) throw new LogViolation(`corruption went undetected: ${place}`);
    await log.close();
  } catch (error) {
    if (!(error instanceof RaftError && error.code === 'RAFT_CORRUPT')) throw error;
  }
}
