/** The faults that a visitor can inject, and the conditions that they leave. */
import type { DiskOptions } from '@ds/sim';
import type { DiskFault, ScenarioInfo } from './catalog.ts';

export type ClockSetting = 'correct' | 'ahead' | 'behind' | 'fast' | 'slow';

export const CLOCKS: Readonly<
  Record<ClockSetting, { label: string; offsetMs: number; driftPpm: number }>
> = {
  correct: { label: 'correct', offsetMs: 0, driftPpm: 0 },
  ahead: { label: '2 s ahead', offsetMs: 2_000, driftPpm: 0 },
  behind: { label: '2 s behind', offsetMs: -2_000, driftPpm: 0 },
  fast: { label: '50% fast', offsetMs: 0, driftPpm: 500_000 },
  slow: { label: '50% slow', offsetMs: 0, driftPpm: -500_000 },
};

export type DiskSetting = 'healthy' | DiskFault;

const HEALTHY = { slowdown: 1, capacityBytes: 2 ** 30, failSync: 0 };

export const DISKS: Readonly<Record<DiskSetting, Partial<DiskOptions>>> = {
  healthy: HEALTHY,
  slow: { ...HEALTHY, slowdown: 150 },
  // Files keep their size, and cannot grow.
  full: { ...HEALTHY, capacityBytes: 1 },
  failing: { ...HEALTHY, failSync: 1 },
};

export type Action =
  | { readonly kind: 'crash' | 'restart' | 'isolate' | 'reconnect'; readonly node: string }
  | { readonly kind: 'cut' | 'heal'; readonly node: string; readonly peer: string }
  | { readonly kind: 'clock'; readonly node: string; readonly setting: ClockSetting }
  | { readonly kind: 'disk'; readonly node: string; readonly setting: DiskSetting };

/** An action that follows all events up to `atMs`, a whole millisecond. */
export type Fault = Action & { readonly atMs: number };

export interface Conditions {
  readonly crashed: Set<string>;
  /** Links by {@link linkName}. */
  readonly cut: Set<string>;
  /** Only the clocks that are wrong. */
  readonly clocks: Map<string, ClockSetting>;
  /** Only the disks that are faulty. */
  readonly disks: Map<string, DiskFault>;
}

export function linkName(one: string, other: string): string {
  return one < other ? `${one} ${other}` : `${other} ${one}`;
}

/** The conditions after all faults up to `atMs`. `faults` must be in order of time. */
export function conditionsAt(
  { nodes, repairMs }: ScenarioInfo,
  faults: readonly Fault[],
  atMs: number,
): Conditions {
  const conditions: Conditions = {
    crashed: new Set(),
    cut: new Set(),
    clocks: new Map(),
    disks: new Map(),
  };
  if (atMs >= repairMs) return conditions;
  const { crashed, cut, clocks, disks } = conditions;
  for (const fault of faults.filter((each) => each.atMs <= atMs)) {
    const { kind, node } = fault;
    if (kind === 'crash') crashed.add(node);
    else if (kind === 'restart') crashed.delete(node);
    else if (kind === 'clock') {
      if (fault.setting === 'correct') clocks.delete(node);
      else clocks.set(node, fault.setting);
    } else if (kind === 'disk') {
      if (fault.setting === 'healthy') disks.delete(node);
      else disks.set(node, fault.setting);
    } else {
      for (const peer of 'peer' in fault ? [fault.peer] : nodes.filter((id) => id !== node)) {
        if (kind === 'cut' || kind === 'isolate') cut.add(linkName(node, peer));
        else cut.delete(linkName(node, peer));
      }
    }
  }
  return conditions;
}

export function describeAction(action: Action): string {
  const { node } = action;
  switch (action.kind) {
    case 'crash':
      return `${node} crashes`;
    case 'restart':
      return `${node} restarts from its disk`;
    case 'isolate':
      return `${node} is cut off`;
    case 'reconnect':
      return `${node} is reconnected`;
    case 'cut':
      return `The link ${node}–${action.peer} is cut`;
    case 'heal':
      return `The link ${node}–${action.peer} is restored`;
    case 'clock':
      return `The clock of ${node} is ${CLOCKS[action.setting].label}`;
    case 'disk':
      return `The disk of ${node} is ${action.setting}`;
  }
}

/** Whether the action ends a fault. */
export function isRepair(action: Action): boolean {
  if ('setting' in action) return action.setting === 'correct' || action.setting === 'healthy';
  return ['restart', 'reconnect', 'heal'].includes(action.kind);
}

/** Partitions are drawn most often, because they leave nodes running on outdated knowledge. */
const DRAWN_KINDS = ['isolate', 'isolate', 'isolate', 'cut', 'crash', 'clock'] as const;

export type DrawnKind = (typeof DRAWN_KINDS)[number] | 'disk';

/** Draws `count` faults, each with the action that ends it unless the final repair comes first. */
export function randomFaults(
  info: ScenarioInfo,
  random: () => number,
  count: number,
  kinds: readonly DrawnKind[] = DRAWN_KINDS,
): Fault[] {
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)]!;
  const faults: Fault[] = [];
  for (let drawn = 0; drawn < count; drawn += 1) {
    const [kind, node] = [pick(kinds), pick(info.nodes)];
    const atMs = Math.floor(random() * info.repairMs);
    const endMs = atMs + Math.floor(random() * (kind === 'crash' ? 2_000 : 5_000));
    if (kind === 'cut') {
      const peer = pick(info.nodes.filter((id) => id !== node));
      faults.push({ atMs, kind, node, peer }, { atMs: endMs, kind: 'heal', node, peer });
    } else if (kind === 'clock') {
      const setting = pick(['ahead', 'behind', 'fast', 'slow'] as const);
      faults.push({ atMs, kind, node, setting }, { atMs: endMs, kind, node, setting: 'correct' });
    } else if (kind === 'disk') {
      const setting = pick(info.diskFaults);
      faults.push({ atMs, kind, node, setting }, { atMs: endMs, kind, node, setting: 'healthy' });
    } else {
      const end = kind === 'crash' ? 'restart' : 'reconnect';
      faults.push({ atMs, kind, node }, { atMs: endMs, kind: end, node });
    }
  }
  return faults.filter(({ atMs }) => atMs < info.repairMs).sort((a, b) => a.atMs - b.atMs);
}
