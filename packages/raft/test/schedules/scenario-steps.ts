/** Building blocks of scenarios: single actions, message exchanges and restarts. */
import type { Random } from '@ds/sim';
import type { Action } from './action.ts';
import type { ScheduleWorld } from './schedule-world.ts';

/** Returns the next action, or `undefined` when the step is finished. */
export type Step = () => Action | undefined;

export interface ScenarioContext {
  readonly random: Random;
  readonly world: ScheduleWorld;
  readonly change: (node: string) => Action;
  /** Complete the writes of every disk, with no lagging node. */
  readonly isThorough?: boolean;
}

/** The current leader, the next leader, and all nodes including those two. */
export interface Roles {
  readonly leader: string;
  readonly successor: string;
  readonly nodes: readonly string[];
}

export function pickOne<T>(random: Random, values: readonly T[]): T {
  return values[Math.floor(random() * values.length)]!;
}

export function once(action: Action): Step {
  const left = [action];
  return () => left.pop();
}

export function sometimes(random: Random, chance: number, ...steps: readonly Step[]): Step[] {
  return random() < chance ? [...steps] : [];
}

export function wake(node: string): Step {
  return once({ do: 'wake', node, random: 0 });
}

/** Restarts a node, keeping its writes and losing its volatile state. */
export function restart(node: string): Step {
  return once({ do: 'crash', node, kept: 9 });
}

export function cut(...nodes: readonly string[]): Step[] {
  return nodes.map((node) => once({ do: 'cut', node }));
}

export function join(...nodes: readonly string[]): Step[] {
  return nodes.map((node) => once({ do: 'join', node }));
}

export function persist(node: string, writes = 100): Step {
  return once({ do: 'persist', node, writes });
}

/** Delivers one message from a node to each other node and one back, `times` times. */
export function rounds(from: string, others: readonly string[], times = 1): Step[] {
  const round = (): Step[] => [
    ...others.map((to) => once({ do: 'deliver', from, to })),
    ...others.flatMap((to) => [persist(to), once({ do: 'deliver', from: to, to: from })]),
    persist(from),
  ];
  return Array.from({ length: times }, round).flat();
}

/**
 * `id` campaigns after restarting the `voters`, so that none waits for an earlier leader. A node
 * that has missed a term learns it from the first attempt and must campaign again.
 */
export function takeOver(id: string, voters: readonly string[], times = 1): Step[] {
  const ask = (): Step[] => [wake(id), ...rounds(id, voters, 2)];
  return [...[id, ...voters].map(restart), ...Array.from({ length: times }, ask).flat()];
}

/** Delivers messages among these nodes and completes their writes, except possibly on one node. */
export function exchange(context: ScenarioContext, nodes: readonly string[], steps: number): Step {
  const { random, world, isThorough = false } = context;
  const lazy = !isThorough && random() < 0.5 ? pickOne(random, nodes) : undefined;
  let left = steps;
  return () => {
    if (left === 0) return undefined;
    left -= 1;
    const links = world.busyLinks().filter((link) => link.every((id) => nodes.includes(id)));
    const disks = nodes.filter((id) => id !== lazy && world.nodes.get(id)!.isWriting);
    const arriving = nodes.filter((id) => id !== lazy && world.nodes.get(id)!.isStaging);
    if (arriving.length > 0 && random() < 0.2) {
      return { do: 'stage', node: pickOne(random, arriving) };
    }
    if (disks.length > 0 && (links.length === 0 || random() < 0.4)) {
      return { do: 'persist', node: pickOne(random, disks), writes: pickOne(random, [1, 100]) };
    }
    if (links.length === 0) return undefined;
    const [from, to] = pickOne(random, links);
    return { do: 'deliver', from, to };
  };
}
