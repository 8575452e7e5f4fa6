/** Mistakes of assembly that the simulation must detect: `npm run planted -- compose`. */
import { RateLimiter } from '@ds/ratelimit';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { LIMIT } from '../src/rules.ts';
import { type Mutant, runShop, Violation } from './simulation/scenario.ts';

/** Each name begins with the package whose check must fail. */
export const plantedBugs: Readonly<Record<string, Mutant>> = {
  'raft: a command is proposed twice': ({ stock }) => {
    const propose = (command: Uint8Array) =>
      stock.client.propose(command).then(() => stock.client.propose(command));
    return { stock: { ...stock, client: { propose } } };
  },
  'cache: a write invalidates nothing': ({ cache }) => ({
    cache: {
      fetch: cache.fetch.bind(cache),
      status: cache.status.bind(cache),
      delete: async () => {},
    },
  }),
  'ratelimit: each node counts alone': (_, { clock }) => ({
    limiter: new RateLimiter({ ...LIMIT, clock }),
  }),
  'clock: received timestamps are ignored': ({ timestamps }) => ({
    timestamps: { now: () => timestamps.now(), update: () => {} },
  }),
};

export function hunt(name: string, options: SoakOptions): Promise<CaughtBug> {
  return findPlantedBug(name, options, async (seed) => {
    try {
      await runShop(seed, plantedBugs[name]);
      return undefined;
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      const isExpected = error.message.split(':')[0] === name.split(':')[0];
      return isExpected ? { events: 0, message: error.message } : undefined;
    }
  });
}

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const name of Object.keys(plantedBugs)) bugs.push(await hunt(name, options));
  return { bugs };
}
