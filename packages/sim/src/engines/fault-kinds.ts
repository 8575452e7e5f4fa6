/**
 * The faults that the disk or the machine can have at one call of a run, and what happens after
 * them.
 */
import type { DiskFault, DiskOperation, DiskOptions } from '../disk/disk-options.ts';

/**
 * - `'power cut'`: unsynced bytes and names survive in any combination, torn at any byte or sector,
 *   with zeros or old bytes where the file has grown.
 * - `'kill'`: the process dies; what it handed to the system stays.
 * - `'runs on'`: the same machine opens the store again.
 */
export type Aftermath = 'power cut' | 'power cut, all unsynced lost' | 'kill' | 'runs on';

export interface FaultKind {
  /** What becomes of the call; nothing for a process that dies before it. */
  readonly call?: DiskFault;
  /** The only operation that it can happen to. @default any */
  readonly only?: DiskOperation;
  readonly disk?: Partial<DiskOptions>;
  /** From this call on nothing more fits on the disk, until the store has failed and closed. */
  readonly staysFull?: true;
  /** Bytes that were durable change: an error may be all that is left. */
  readonly corrupts?: true;
  /** It shows when what was written is read from the device itself, after a later power cut. */
  readonly showsLater?: true;
  readonly aftermath: Aftermath;
}

/** A fault that a call to the disk can meet in a trial; see `DiskFault` for what each does. */
export type FaultName =
  | 'power cut'
  | 'power cut, all unsynced lost'
  | 'power cut, stale tails'
  | 'kill'
  | 'I/O error'
  | 'I/O error, then power cut'
  | 'disk full'
  | 'disk full, then power cut'
  | 'disk stays full'
  | 'short write'
  | 'short write, then power cut'
  | 'bit rot'
  | 'write that lands elsewhere';

const CUT = 'power cut';

const KINDS: Readonly<Record<FaultName, FaultKind>> = {
  'power cut': { call: 'crash', aftermath: CUT },
  'power cut, all unsynced lost': { aftermath: 'power cut, all unsynced lost' },
  'power cut, stale tails': { call: 'crash', disk: { staleTail: 1 }, aftermath: CUT },
  kill: { aftermath: 'kill' },
  'I/O error': { call: 'fail', aftermath: 'runs on' },
  'I/O error, then power cut': { call: 'fail', aftermath: CUT },
  'disk full': { call: 'full', aftermath: 'runs on' },
  'disk full, then power cut': { call: 'full', aftermath: CUT },
  'disk stays full': { staysFull: true, aftermath: 'runs on' },
  'short write': { call: 'short', only: 'write', aftermath: 'runs on' },
  'short write, then power cut': { call: 'short', only: 'write', aftermath: CUT },
  'bit rot': { call: 'rot', only: 'read', corrupts: true, aftermath: 'runs on' },
  'write that lands elsewhere': {
    call: 'misdirect',
    only: 'write',
    corrupts: true,
    showsLater: true,
    aftermath: 'runs on',
  },
};

/** For a run without a fault. */
export const NO_FAULT: FaultKind = { aftermath: 'runs on' };

/** All there are, in the order in which a sweep tries them. */
export const FAULT_NAMES: readonly FaultName[] = Object.keys(KINDS) as FaultName[];

export function faultKind(name: FaultName): FaultKind {
  return KINDS[name];
}

export function appliesTo(name: FaultName, operation: DiskOperation): boolean {
  const { only } = faultKind(name);
  return only === undefined || only === operation;
}

/** Whether the machine's cache outlives the fault, and with it all that was handed to it. */
export function keepsCache({ aftermath: fate }: FaultKind): boolean {
  return fate === 'kill' || fate === 'runs on';
}
