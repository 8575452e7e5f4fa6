/**
 * The faults that can be injected into one disk call of an engine test, and the aftermath of each.
 */
import type { DiskFault, DiskOperation, DiskOptions } from '../disk/disk-options.ts';

/**
 * The state of the machine after a fault.
 * - `'power cut'`: any subset of unsynced data and directory changes survives, torn at any byte or
 *   sector, with zeros or stale bytes where a file grew.
 * - `'kill'`: the process dies, and the page cache survives.
 * - `'runs on'`: the machine stays up and reopens the store.
 */
export type Aftermath = 'power cut' | 'power cut, all unsynced lost' | 'kill' | 'runs on';

export interface FaultKind {
  /** The fault injected into the call. Absent if the process dies before the call. */
  readonly call?: DiskFault;
  /** The only operation to which the fault applies. @default any */
  readonly only?: DiskOperation;
  readonly disk?: Partial<DiskOptions>;
  /** The disk stays full from this call until the store has failed and closed. */
  readonly staysFull?: true;
  /** The fault corrupts durable data, so reporting the corruption is an acceptable outcome. */
  readonly corrupts?: true;
  /** The fault becomes visible only after a later power loss clears the page cache. */
  readonly showsLater?: true;
  readonly aftermath: Aftermath;
}

/** A fault to inject into a disk call. See `DiskFault` for the effects. */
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

/** All faults, in the order in which a sweep injects them. */
export const FAULT_NAMES: readonly FaultName[] = Object.keys(KINDS) as FaultName[];

export function faultKind(name: FaultName): FaultKind {
  return KINDS[name];
}

export function appliesTo(name: FaultName, operation: DiskOperation): boolean {
  const { only } = faultKind(name);
  return only === undefined || only === operation;
}

/** Whether the page cache, and with it all unsynced data, survives the fault. */
export function keepsCache({ aftermath: fate }: FaultKind): boolean {
  return fate === 'kill' || fate === 'runs on';
}
