/**
 * One seeded run of an operator's work on a store that is in use. The seed chooses the topology and a
 * few steps: alterations, member changes, repairs, backups, and mistakes with disks and names. Each
 * command runs beside a crash, pause or partition, which may last until the command has ended. Some
 * runs end with the loss of the majority, or with the restore of a backup. It checks:
 *  1. Every command ends. Once the fault is over, repeating it succeeds or is refused.
 *  2. `status` becomes clean after each step, and then the store serves.
 *  3. The store and every backup have the acknowledged writes and the bank's total.
 *  4. Every index equals a scan.
 *  5. A member on a foreign disk does not serve, and a removed one does not rejoin.
 *  6. A reader with a saved position misses no record of the journal, and keeps no lost one.
 *  7. A daily limit is not renewed, not even by a rolling restart.
 */
import { drawOne, seededRandom } from '@ds/sim';
import type { StoreDefinition } from '../../src/index.ts';
import * as sharedStateModule from '../../src/services/leader-call-server.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';
import type { DailyLimit } from './daily-limit.ts';
import type { Readers } from './readers.ts';
import { NAMES, Site } from './site.ts';
import { loseMajority, restartAll, restore, STEPS, type Step } from './steps.ts';
import { Workload } from './workload.ts';

export const DEFINITIONS: readonly StoreDefinition[] = [
  { topology: 'raft', shards: 2 },
  { topology: 'single-leader' },
  { topology: 'chain' },
  { topology: 'multi-leader' },
  { topology: 'leaderless' },
  { topology: 'single' },
  { topology: 'raft', changes: true, engine: 'btree' },
  { topology: 'single-leader', mode: 'synchronous' },
  { topology: 'single-leader', mode: 'asynchronous' },
  { topology: 'chain', shards: 2 },
  { topology: 'raft' },
];
const STEPS_PER_RUN = 2;
const DISASTER_SHARE = 0.15;
const RESTORE_EVERY = 5;
const DEPLOY_EVERY = 3;

export type OperationsRun = Site['counts'] &
  DailyLimit['counts'] &
  Readers['counts'] & {
    readonly acknowledged: number;
    readonly transfers: number;
    readonly crashes: number;
    readonly events: number;
  };

/** @param steps replaces the steps that the seed would choose */
export async function runOperations(seed: number, steps?: readonly Step[]): Promise<OperationsRun> {
  const random = seededRandom(seed, 'operations');
  const definition = DEFINITIONS[seed % DEFINITIONS.length]!;
  const members = NAMES.slice(0, drawOne(random, [3, 3, 4]));
  const drawn = Array.from({ length: STEPS_PER_RUN }, () => drawOne(random, STEPS));
  if (random() < DISASTER_SHARE) drawn[STEPS_PER_RUN - 1] = loseMajority;
  // By the remainder, so that a few consecutive seeds include one.
  if (seed % RESTORE_EVERY === 0) drawn.push(restore);
  if (seed % DEPLOY_EVERY === 0) drawn.push(restartAll);

  await using cluster = new SimulatedCluster({
    members: [...members],
    world: { seed },
    options: () => ({ sharedStateModule }),
  });
  const client = await cluster.connect('x', members);
  const store = await cluster.run(client.store('s', definition, { encoding: 'json' }));
  const workload = new Workload(cluster.world, random, store);
  await cluster.run(workload.fill());
  const site = new Site(cluster, random, workload, members);
  try {
    await site.dailyLimit.advance(site.operator.id);
    for (const step of steps ?? drawn) {
      workload.start();
      site.moveOperator();
      await step(site, await site.info());
      await site.awaitHealth();
      await site.readers.advance(site.operator.id);
      await site.dailyLimit.advance(site.operator.id);
    }
    await cluster.run(workload.stop());
    // A multi-leader replica learns of the last write a moment later.
    await cluster.world.runFor(definition.topology === 'multi-leader' ? 2_000 : 0);
    const { indexes = {} } = (await site.info()).definition;
    await cluster.run(workload.verify(Object.keys(indexes)));
  } catch (error) {
    const context = [JSON.stringify(definition), ...site.history].join('\n    ');
    throw new Error(`${(error as Error).message}\n    ${context}`, { cause: error });
  }
  const { events, crashes } = cluster.world.counts();
  const { transfers, acknowledged } = workload;
  return {
    ...site.counts,
    ...site.readers.counts,
    ...site.dailyLimit.counts,
    acknowledged: acknowledged.length,
    transfers,
    crashes,
    events,
  };
}
