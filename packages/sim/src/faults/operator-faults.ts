/**
 * Operator faults: mistakes and accidents that a crash model does not cover. The disk holds valid
 * data, but the wrong data; or the machine works, but with a wrong clock or no free space.
 *
 * A fault is plain data, so a failing run can print it. Unlike `chaos`, these faults have no budget:
 * they may hit a quorum or every node, and the store must then report its loss or refuse to serve.
 */
import {
  argument,
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  name,
  number,
  object,
  oneOf,
  required,
} from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { DiskCopy } from '../disk/disk.ts';
import { drawInteger, drawOne, type Random } from '../kernel/random.ts';
import type { World } from '../world.ts';

/**
 * - `'foreign-disk'`: nodes start on disks of another installation with the same names.
 * - `'wiped-disk'`: nodes start on empty disks.
 * - `'old-restore'`: nodes start on copies that were all taken at one earlier instant.
 * - `'live-restore'`: nodes start on copies that were taken under load, one after another.
 * - `'cancelled-change'`: a membership change is started, and withdrawn before it commits.
 * - `'clock-step'`: one wall clock jumps forwards or backwards, and is later corrected.
 * - `'full-disk'`: disks have no free space for a while.
 */
export type OperatorFaultKind =
  | 'foreign-disk'
  | 'wiped-disk'
  | 'old-restore'
  | 'live-restore'
  | 'cancelled-change'
  | 'clock-step'
  | 'full-disk';

/** Every {@link OperatorFaultKind}. */
export const OPERATOR_FAULT_KINDS: readonly OperatorFaultKind[] = [
  'foreign-disk',
  'wiped-disk',
  'old-restore',
  'live-restore',
  'cancelled-change',
  'clock-step',
  'full-disk',
];

/** An operator's mistake as plain data, for {@link injectOperatorFault}. */
export interface OperatorFault {
  /** What happens to the nodes. */
  readonly kind: OperatorFaultKind;
  /** The nodes that the fault hits. */
  readonly nodes: readonly NodeId[];
  /**
   * The size of a `'clock-step'`, drawn from two minutes to ten years. Negative sets the clock
   * back.
   */
  readonly stepMs?: number | undefined;
}

/** The inputs that only the scenario can supply. */
export interface OperatorFaultOptions {
  /**
   * The disk that a node gets, from `disk.copy()`. Required for a restore and for a foreign disk,
   * which may come from a second `World`.
   */
  readonly copyOf?: ((node: NodeId) => DiskCopy) | undefined;
  /**
   * Starts a membership change, and returns the function that cancels it. Required for
   * `'cancelled-change'`.
   */
  readonly startChange?: (() => () => void) | undefined;
}

const MINUTE_MS = 60_000;
const DAY_MS = 24 * 60 * MINUTE_MS;
/** A missed NTP update, a wrong time zone, a wrong date, and a wrong year. */
const CLOCK_STEPS_MS = [2 * MINUTE_MS, 300 * MINUTE_MS, 30 * DAY_MS, 3650 * DAY_MS];

const KIND = oneOf(...OPERATOR_FAULT_KINDS);
const FAULT: Fields<OperatorFault> = {
  kind: required(KIND),
  nodes: required(arrayOf(name)),
  stepMs: number(-Number.MAX_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
};
const OPTIONS: Fields<OperatorFaultOptions> = { copyOf: callable, startChange: callable };

/**
 * Chooses a random operator fault that hits one, several or all of `nodes`. A foreign or wiped disk
 * always spares one node, since nothing of the installation would remain otherwise. Those two
 * faults are therefore never chosen if there is only one node.
 */
export function drawOperatorFault(
  random: Random,
  nodes: readonly NodeId[],
  kinds: readonly OperatorFaultKind[] = OPERATOR_FAULT_KINDS,
): OperatorFault {
  argument('drawOperatorFault: the RNG', random, callable);
  argument('drawOperatorFault: the nodes', nodes, arrayOf(name));
  argument('drawOperatorFault: the kinds', kinds, arrayOf(KIND));
  const possible = kinds.filter((kind) => nodes.length > (sparesOneNode(kind) ? 1 : 0));
  if (possible.length === 0) {
    throw new RangeError(`drawOperatorFault: none of [${kinds}] can hit ${nodes.length} nodes`);
  }
  const kind = drawOne(random, possible);
  if (kind === 'cancelled-change') return { kind, nodes: [] };
  if (kind === 'clock-step') {
    const stepMs = drawOne(random, CLOCK_STEPS_MS) * drawOne(random, [-1, 1]);
    return { kind, nodes: [drawOne(random, nodes)], stepMs };
  }
  const hit = [...nodes];
  const count = drawInteger(random, 1, nodes.length - (sparesOneNode(kind) ? 1 : 0));
  while (hit.length > count) hit.splice(drawInteger(random, 0, hit.length - 1), 1);
  return { kind, nodes: hit };
}

function sparesOneNode(kind: OperatorFaultKind): boolean {
  return kind === 'foreign-disk' || kind === 'wiped-disk';
}

/**
 * Injects `fault`. Nodes that get another disk all stop before the first of them restarts.
 * @returns a function that corrects the clock, frees the space or cancels the change. It does not
 * bring back a replaced disk.
 */
export function injectOperatorFault(
  world: World,
  fault: OperatorFault,
  options: OperatorFaultOptions = {},
): () => void {
  argument('injectOperatorFault: the world', world, object<World>('a World', 'node', 'restart'));
  const { kind, nodes, stepMs } = checkOptions('injectOperatorFault', fault, FAULT);
  const { copyOf, startChange } = checkOptions('injectOperatorFault', options, OPTIONS);
  const machines = nodes.map((id) => world.node(id));
  const need = <T>(field: string, value: T | undefined): T => {
    if (value === undefined) throw new TypeError(`injectOperatorFault: '${kind}' needs ${field}`);
    return value;
  };
  world.record('operator-fault', fault);
  switch (kind) {
    case 'cancelled-change':
      return need('startChange', startChange)();
    case 'clock-step': {
      const byMs = need('stepMs', stepMs);
      for (const { clock } of machines) clock.step(byMs);
      return () => {
        for (const { clock } of machines) clock.step(-byMs);
      };
    }
    case 'full-disk': {
      const before = machines.map(({ disk }) => ({ disk, ...disk.status() }));
      for (const { disk, bytes } of before) disk.configure({ capacityBytes: Math.max(1, bytes) });
      return () => {
        for (const { disk, capacityBytes } of before) disk.configure({ capacityBytes });
      };
    }
    case 'wiped-disk':
      for (const { disk } of machines) disk.crash('lost');
      break;
    default:
      for (const { id, disk } of machines) disk.mount(need('copyOf', copyOf)(id));
  }
  for (const id of nodes) world.restart(id);
  return () => {};
}
