/**
 * Backs up a busy service (busy-service.ts) several times, by a job or by a member. During each backup a
 * group's leader is killed, and some meet a second fault that makes a hold end early. Each backup must fail
 * with `RAFT_TRANSFER_FAILED`, or restore as one instant with all that was acknowledged before it.
 */
import assert from 'node:assert/strict';
import { drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { backupRaftGroup, backupRaftMember } from '../../src/index.ts';
import { collect, finish } from './backup-scenario.ts';
import {
  checkBackup,
  GROUPS,
  NODES,
  openService,
  type Service,
  startCallers,
} from './busy-service.ts';

const BACKUPS = 2;
const SECOND_FAULTS = ['none', 'slow job', 'rival backup', 'paused node'] as const;

export interface ServiceBackupRun {
  readonly restored: number;
  readonly failed: number;
  /** The backups that had not ended when the leader was killed. */
  readonly killedMeanwhile: number;
  readonly events: number;
}

export async function runServiceBackups(seed: number): Promise<ServiceBackupRun> {
  const random = seededRandom(seed, 'program');
  const delay = { kind: 'log-normal', medianMs: 5, sigma: 1.2, maxMs: 150 } as const;
  const world = new World({ seed, network: { delay } });
  const serviceOn = (id: string): Service => world.node<Service>(id).handle;
  const isRunning = (id: string): boolean => world.node(id).state === 'running';

  /** A backup of any one group, which brings the others. */
  function backUpOn(id: string): Promise<Uint8Array> {
    const name = drawOne(random, GROUPS);
    if (NODES.includes(id)) return collect(backupRaftMember(serviceOn(id)[name]));

    const { transport, clock, random: ofJob } = world.node<NodeEnvironment>(id).handle;
    const members = [drawOne(random, NODES), ...NODES];
    return collect(backupRaftGroup({ name, members, transport, clock, random: ofJob }));
  }

  async function findLeader(): Promise<string> {
    const name = drawOne(random, GROUPS);
    const find = () => NODES.find((id) => serviceOn(id)[name].status().role === 'leader');
    await world.runUntil(() => NODES.every(isRunning) && !!find(), { withinMs: 30_000 });
    return find()!;
  }

  try {
    for (const id of NODES) world.addNode(id, openService);
    for (const id of ['job', 'rival']) world.addNode(id, (host) => host);
    const callers = await startCallers(world);
    const taken: { acknowledged: Record<string, number>; backup: Promise<Uint8Array> }[] = [];
    let killedMeanwhile = 0;

    for (let round = 0; round < BACKUPS; round += 1) {
      const leader = await findLeader();
      const survivor = drawOne(
        random,
        NODES.filter((id) => id !== leader),
      );
      const fault = drawOne(random, SECOND_FAULTS);
      if (fault === 'slow job') world.slow('job', 150);

      const hosts = [fault === 'slow job' || random() < 0.7 ? 'job' : survivor];
      if (fault === 'rival backup') hosts.push('rival');
      let running = hosts.length;
      const backups = hosts.map((id) => backUpOn(id).finally(() => (running -= 1)));
      for (const backup of backups)
        taken.push({ acknowledged: { ...callers.acknowledged }, backup });
      const ended = Promise.allSettled(backups);

      // An undisturbed backup takes about 400 ms here.
      await world.runFor(350 * random());
      killedMeanwhile += running;
      world.crash(leader, { disk: 'process' });
      if (fault === 'paused node') world.pause(survivor);
      await world.runFor(1_500 * random());
      world.restart(leader, openService);
      if (fault === 'paused node') world.resume(survivor);

      await world.runFor(1_500);
      world.slow('job', 0);
      await finish(world, ended);
    }

    assert.deepEqual(callers.errors, []);
    for (const { id } of world.nodes) world.crash(id);
    let failed = 0;
    for (const { acknowledged, backup } of taken) {
      const [outcome] = await Promise.allSettled([backup]);
      if (outcome.status === 'fulfilled') await checkBackup(world, outcome.value, acknowledged);
      else if (outcome.reason.code === 'RAFT_TRANSFER_FAILED') failed += 1;
      else throw outcome.reason;
    }
    const { events } = world.counts();
    return { restored: taken.length - failed, failed, killedMeanwhile, events };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}
