/** The job service and the throttles of the sagas' simulations, on the journal of a cluster whose members crash too. */
import { drawOne } from '@ds/sim';
import { simulation } from '@ds/sim/vitest';
import { expect } from 'vitest';
// @boundaries-ignore the cluster's tests know how to simulate its members
import { connectSimulated, MEMBERS } from '../../../../packages/cluster/test/simulated-member.ts';
// @boundaries-ignore as above
import { SimulatedCluster } from '../../../../packages/cluster/test/stores/simulated-cluster.ts';
// @boundaries-ignore the workload and its ledger are those of the sagas' own simulation
import { type JobSite, runJobsAt } from '../../../../packages/saga/test/simulation/jobs.ts';
// @boundaries-ignore as above
import { runThrottlesAt } from '../../../../packages/saga/test/simulation/throttles.ts';

async function onCluster<Run>(seed: number, run: (site: JobSite) => Promise<Run>): Promise<Run> {
  await using cluster = new SimulatedCluster({ world: { seed } });
  const { world } = cluster;
  for (const id of MEMBERS) await cluster.member(id);

  return await run({
    world,
    connect: async (host) =>
      (await connectSimulated(host, undefined, { servers: MEMBERS })).journal,
    disturb(random) {
      const id = drawOne(random, MEMBERS);
      world.crash(id);
      world.after(500, () => world.restart(id));
    },
  });
}

simulation(
  'on a cluster, no job starves, exceeds its limit or gets a foreign report',
  { seeds: 10 },
  async (seed) => {
    const { overtakes, watched } = await onCluster(seed, runJobsAt);
    expect(Math.min(overtakes, watched)).toBeGreaterThan(0);
  },
);

simulation('on a cluster, no period exceeds its throttle', { seeds: 10 }, async (seed) => {
  expect((await onCluster(seed, runThrottlesAt))['full periods']).toBeGreaterThan(0);
});
