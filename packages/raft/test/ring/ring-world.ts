import { World } from '@ds/sim';
import { onTestFinished } from 'vitest';
import type { Ring } from '../../src/interfaces/ring.ts';
import { openRing, type RingOptions } from '../../src/ring/open-ring.ts';

interface RingWorld {
  readonly world: World;
  readonly problems: string[];
  readonly transports: Map<string, RingOptions['transport']>;
  start(id: string, own?: Partial<RingOptions>): void;
  on(id: string): Ring;
  ownersOn(id: string): string | undefined;
  until(holds: () => boolean): Promise<void>;
  settle<T>(call: Promise<T>): Promise<T>;
}

/** A world in which a has the priority to lead. No node runs yet. */
export function ringWorld(founders: string, common: Partial<RingOptions> = {}): RingWorld {
  const world = new World({ seed: 1 });
  onTestFinished(() => world.close());
  const problems: string[] = [];
  const transports = new Map<string, RingOptions['transport']>();
  const start = (id: string, own: Partial<RingOptions> = {}): void => {
    const open: Parameters<World['addNode']>[1] = ({ transport, fileSystem, clock, random }) => {
      transports.set(id, transport);
      return openRing({
        bootstrap: true,
        ...{ transport, fileSystem, clock, random, directory: 'ring', members: [...founders] },
        electionPriority: id === 'a' ? 1 : 0,
        onProblem: (problem) => void problems.push(problem),
        ...common,
        ...own,
      });
    };
    if (world.nodes.some((node) => node.id === id)) world.restart(id, open);
    else world.addNode(id, open);
  };
  const on = (id: string): Ring => world.node<Ring>(id).handle;
  const ownersOn = (id: string) =>
    on(id)
      .view()
      ?.nodes.map((node) => node.id)
      .join('');
  const until = (holds: () => boolean) => world.runUntil(holds, { withinMs: 15_000 });
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await until(() => isSettled);
    return call;
  };
  return { world, problems, transports, start, on, ownersOn, until, settle };
}

/** Starts the founders, of which a leads, and waits until they have a ring. */
export async function simulate(
  founders: string,
  common: Partial<RingOptions> = {},
): Promise<RingWorld> {
  const ring = ringWorld(founders, common);
  for (const id of founders) ring.start(id);
  await ring.world.runFor(100);
  await ring.settle(Promise.all([...founders].map((id) => ring.on(id).ready())));
  return ring;
}
