/**
 * Gateways purge while they crash and are partitioned, with a log so short that it overflows.
 *
 * Properties: after a purge that all have confirmed, no gateway trusts an older response; once the
 * network heals, that holds for every purge; and then the gateways fall silent.
 */
import { drawInteger, drawOne, drawPartition, type NodeEnvironment, World } from '@ds/sim';
import { PurgeLog, type PurgeLogOptions } from '../../src/cache/purge-log.ts';

export type Mutation = (options: PurgeLogOptions) => PurgeLogOptions;

/** A model of a cache: the step at which each key was requested, and that time on its own clock. */
type Trusted = Map<string, { readonly step: number; readonly atMs: number }>;

const NAMES = ['a', 'b', 'c'];
const KEYS = Array.from({ length: 12 }, (_, index) => `/${index}`);

export const MUTANTS: Readonly<Record<string, Mutation>> = {
  'never doubts its responses': (options) => ({ ...options, doubt: () => {} }),
  'trusts a peer that has restarted': (options) => ({
    ...options,
    doubt: (untilMs) => untilMs >= options.clock.monotonic() && options.doubt(untilMs),
  }),
  'ignores a gap in the log': (options) => ({
    ...options,
    doubt: (untilMs) => untilMs < options.clock.monotonic() && options.doubt(untilMs),
  }),
};

export async function runPurges(
  seed: number,
  mutate: Mutation = (same) => same,
): Promise<{ events: number }> {
  const world = new World({ seed, network: { loss: 0.05 } });
  const random = world.fork('workload');
  const purgedAt = new Map<string, number>();
  const confirmedAt = new Map<string, number>();
  let applied = 0;

  function start({ transport, clock, random }: NodeEnvironment) {
    const trusted: Trusted = new Map();
    const options: PurgeLogOptions = {
      transport,
      clock,
      random,
      capacity: 3,
      gateways: () => NAMES,
      apply({ value }) {
        applied += 1;
        trusted.delete(value);
      },
      doubt(untilMs) {
        for (const [key, { atMs }] of trusted) if (atMs <= untilMs) trusted.delete(key);
      },
    };
    const log = new PurgeLog(mutate(options));
    return { log, trusted, clock, stop: () => log.close() };
  }

  const nodes = NAMES.map((name) => world.addNode(name, start));
  const outdated = (since: ReadonlyMap<string, number>): string | undefined => {
    for (const { id, state, handle } of nodes.filter(({ state }) => state === 'running')) {
      for (const [key, { step }] of handle.trusted) {
        if (step < (since.get(key) ?? 0)) return `${id} is ${state} and trusts an old ${key}`;
      }
    }
    return undefined;
  };
  world.always('a confirmed purge holds everywhere', () => outdated(confirmedAt));

  try {
    for (let step = 1; step <= 50; step += 1) {
      await world.runFor(drawInteger(random, 1, 400));
      const node = drawOne(random, nodes);
      const [key, dice] = [drawOne(random, KEYS), random()];
      if (node.state !== 'running') world.restart(node.id);
      else if (dice < 0.03) world.crash(node.id);
      else if (dice < 0.1) world.partition(drawPartition(random, NAMES));
      else if (dice < 0.12) world.heal();
      else if (dice < 0.45) {
        const { trusted, clock } = node.handle;
        for (const each of KEYS)
          if (!trusted.has(each)) trusted.set(each, { step, atMs: clock.monotonic() });
      } else {
        const { log } = node.handle;
        purgedAt.set(key, step);
        log.append({ kind: 'url', value: key, hostname: '' });
        void log.pendingAfter(2_000).then((pending) => {
          if (pending.length === 0) confirmedAt.set(key, Math.max(step, confirmedAt.get(key) ?? 0));
        });
      }
    }
    world.heal();
    for (const { id, state } of nodes) if (state !== 'running') world.restart(id);
    await world.runFor(60_000);
    const problem = outdated(purgedAt);
    if (problem !== undefined) throw world.violated('every purge arrives', problem);
    const before = applied;
    await world.runFor(10_000);
    if (applied > before) throw world.violated('relaying ends', 'purges still circulate');
    return { events: world.counts().events };
  } finally {
    await world.close();
  }
}
