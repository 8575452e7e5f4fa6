/** Mistakes of assembly that the simulation must detect: `npm run planted -- compose`. */
import { type Patch, withPatch } from '@ds/internal/planted';
import { RateLimiter } from '@ds/ratelimit';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import { LIMIT } from '../src/rules.ts';
import { type Mutant, runShop, Violation } from './simulation/scenario.ts';
import type { Effects } from './simulation/year/application.ts';
import { formsOf, liveYear } from './simulation/year/scenario.ts';

/** Each name begins with the package whose check must fail. */
export const plantedBugs: Readonly<Record<string, Mutant>> = {
  'raft: a command is proposed twice': ({ stock }) => {
    const propose: typeof stock.propose = (command) =>
      stock.propose(command).then(() => stock.propose(command));
    return { stock: { ...stock, propose } };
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

/** Mistakes in the steps of `year`. Each name begins with the ledger's check that must fail. */
export const plantedSteps: Readonly<Record<string, (effects: Effects) => Partial<Effects>>> = {
  'charge: a call is repeated under a new key': ({ charge }) => ({
    charge(order, card, key) {
      for (const attempt of [1, 2]) charge(order, card, `${key}/${attempt}`);
    },
  }),
  'signal: an entry is booked twice': ({ book }) => ({
    book: (entry, key) => book(entry, key).then(() => book(entry, `${key}/again`)),
  }),
};

/** Bugs that the web tier's simulation must detect. Each name begins with the check that must fail. */
export const plantedInWebTier: Readonly<Record<string, Patch>> = {
  'cache: a deletion is confirmed before every process has dropped its copy': {
    file: 'apps/compose/src/storefront.ts',
    find: 'await this.#parts.cache.delete(counter);',
    replace: 'void this.#parts.cache.delete(counter).catch(() => {});',
  },
  'saga: an order is acknowledged before it is stored': {
    file: 'apps/compose/src/storefront.ts',
    find: "await this.#parts.sagas.startByName('order', id, id);",
    replace: "void this.#parts.sagas.startByName('order', id, id).catch(() => {});",
  },
};

type WebScenario = typeof import('./simulation/web-scenario.ts');
const WEB_SCENARIO = new URL('./simulation/web-scenario.ts', import.meta.url);

export function huntInWebTier(name: string, options: SoakOptions): Promise<CaughtBug> {
  const attempt = withPatch<WebScenario>(WEB_SCENARIO, plantedInWebTier[name]!, (scenario, seed) =>
    failureOf(name, scenario.runWebTier(seed)),
  );
  return findPlantedBug(name, options, attempt);
}

/** Bugs that the simulation of deploys must detect. Each name begins with the check that must fail. */
export const plantedInDeploys: Readonly<Record<string, ['clean' | 'faulty', Patch]>> = {
  'cache: an owner releases its keys before its leases have ended': [
    'faulty',
    {
      file: 'packages/cache/src/cluster/directory.ts',
      find: 'if (earlier.length > 0) return false;',
      replace: '',
    },
  ],
  'cache: a sharer confirms a revocation, and keeps its lease': [
    'clean',
    {
      file: 'packages/cache/src/cluster/cluster-cache.ts',
      find: 'this.#leases.revoke(owner);',
      replace: '',
    },
  ],
  'latency: a ring closes without a handover': [
    'clean',
    {
      file: 'packages/raft/src/ring/open-ring.ts',
      find: 'if (this.#canHandOver(self))',
      replace: 'if (false)',
    },
  ],
  'latency: a closed cache stops answering before the handover': [
    'clean',
    {
      file: 'packages/cache/src/cluster/hosting.ts',
      find: 'if (this.#leaveHost === undefined) ',
      replace: '',
    },
  ],
  'latency: an owner that opens late stays silent about it': [
    'clean',
    {
      file: 'packages/cache/src/cluster/first-requests.ts',
      find: 'pending.owner === owner',
      replace: 'false',
    },
  ],
};

type DeployScenario = typeof import('./simulation/deploy-scenario.ts');
const DEPLOY_SCENARIO = new URL('./simulation/deploy-scenario.ts', import.meta.url);

export function huntInDeploys(name: string, options: SoakOptions): Promise<CaughtBug> {
  const [kind, patch] = plantedInDeploys[name]!;
  const attempt = withPatch<DeployScenario>(DEPLOY_SCENARIO, patch, (scenario, seed) =>
    failureOf(name, scenario.runDeploy(seed, kind)),
  );
  return findPlantedBug(name, options, attempt);
}

/** Bugs that the week of the ticket shop must detect. Each name begins with the check that must fail. */
export const plantedInWeek: Readonly<Record<string, Patch>> = {
  'seats: a backup takes its groups one after another': {
    file: 'packages/raft/src/backup/begin-backup.ts',
    find: 'await beginTogether(sources);',
    replace: `await Promise.all(
      sources.map((source, at) => sleep(clock, 1_000 * at).then(() => Transfer.begin(source))),
    );`,
  },
  'index: a write maintains only the indexes of its own release': {
    file: 'packages/storage/src/tables/view.ts',
    find: 'if (!entries.covers(key)) continue;',
    replace: `if (!entries.covers(key)) continue;
      if (!this.#table.indexes.some((own) => isSameIndex(own, entries.index))) continue;`,
  },
  'limit: a new owner of keys drops the counts that it has pulled': {
    file: 'packages/ratelimit/src/leases/takeover.ts',
    find: 'limiters.merge(response.copies);',
    replace: '',
  },
  "limit: a throttle does not count the other workers' permits": {
    file: 'packages/saga/src/core/permits.ts',
    find: '...holds.map(([, , count]) => count)',
    replace: '',
  },
  'fairness: all tenants wait in one line': {
    file: 'packages/saga/src/core/rank.ts',
    find: 'tenant === undefined ? rank : { ...rank, tenant }',
    replace: 'rank',
  },
};

/** Importing this module's type would bring the tutorial's files into a program that rejects them. */
interface WeekScenario {
  runSmallWeek(seed: number): Promise<unknown>;
}
const WEEK_SCENARIO = new URL('./simulation/week/scenario.ts', import.meta.url);

function huntInWeek(name: string, options: SoakOptions): Promise<CaughtBug> {
  const attempt = withPatch<WeekScenario>(WEEK_SCENARIO, plantedInWeek[name]!, (scenario, seed) =>
    failureOf(name, scenario.runSmallWeek(seed)),
  );
  return findPlantedBug(name, options, attempt);
}

/** Rejects if the run fails another check than the one that begins the bug's name. */
function failureOf(name: string, run: Promise<unknown>) {
  return run.then(
    () => undefined,
    (error: Error) => {
      if (error.message.split(':')[0] !== name.split(':')[0]) throw error;
      return { events: 0, message: error.message };
    },
  );
}

export function huntInYear(name: string, options: SoakOptions): Promise<CaughtBug> {
  const plant = (effects: Effects): Effects => ({ ...effects, ...plantedSteps[name]!(effects) });
  const isExpected = ({ check }: { check: string }): boolean => name.startsWith(`${check}:`);
  return findPlantedBug(name, options, async (seed) => {
    const { stock, sagas } = formsOf(seed);
    const order: typeof sagas.order = (effects, version) => sagas.order(plant(effects), version);
    const account: typeof sagas.account = (effects) => sagas.account(plant(effects));
    const forms = { stock, sagas: { ...sagas, order, account } };
    const { counts, violations } = await liveYear(seed, forms, isExpected);
    const found = violations.find(isExpected);
    return found && { events: counts.events!, message: found.message };
  });
}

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
  for (const name of Object.keys(plantedInWebTier)) bugs.push(await huntInWebTier(name, options));
  for (const name of Object.keys(plantedInDeploys)) bugs.push(await huntInDeploys(name, options));
  for (const name of Object.keys(plantedSteps)) bugs.push(await huntInYear(name, options));
  for (const name of Object.keys(plantedInWeek)) bugs.push(await huntInWeek(name, options));
  return { bugs };
}
