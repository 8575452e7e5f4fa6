/**
 * Soak test: `npm run soak -- raft`. Each seed runs a full cluster simulation, a schedule, a
 * share of the log's disk faults, the groups' shared log, nodes with many groups, batched proposals,
 * typed members with their deploys and backups, and a cluster behind the `Kv` port.
 */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { sweepLog } from './log/log-sweep.ts';
import { runSharedLog } from './log/shared-log-scenario.ts';
import { runFounders } from './ring/founders-scenario.ts';
import { runSchedule } from './schedules/run-schedule.ts';
import { runBackups } from './simulation/backup-scenario.ts';
import { runBatches } from './simulation/batch-scenario.ts';
import { DEPLOYS, runDeployEvent } from './simulation/deploy-events-scenario.ts';
import { ACCIDENTS, runDeploy } from './simulation/deploy-scenario.ts';
import { runExecute } from './simulation/execute-scenario.ts';
import { runGroups } from './simulation/groups-scenario.ts';
import { runKv } from './simulation/kv-scenario.ts';
import { runMembers } from './simulation/member-scenario.ts';
import { REPLACEMENTS, runReplacement } from './simulation/replace-hosts-scenario.ts';
import { runRollingDeploy } from './simulation/rolling-deploy-scenario.ts';
import { deferralOf, runRaft } from './simulation/scenario.ts';

export function run(options: SoakOptions): Promise<SoakResult> {
  return soak(options, async (seed) => {
    const { broken, coverage, actions } = await runSchedule(seed);
    if (broken !== undefined) throw broken;
    const { leaders, committed, configurations } = coverage;
    const schedule = { actions: actions.length, leaders, committed, configurations };
    const prefixed = Object.entries(schedule).map(([name, count]) => [`schedule ${name}`, count]);
    const points = Object.values(await sweepLog(seed)).reduce((sum, count) => sum + count, 0);
    const { sharedSyncs } = await runSharedLog(seed);
    const others = {
      'log faults': points,
      'shared syncs': sharedSyncs,
      'writes to groups': (await runGroups(seed)).acknowledged,
      batches: (await runBatches(seed)).batches,
      'typed commands': (await runMembers(seed)).acknowledged,
      'executed commands': (await runExecute(seed)).acknowledged,
      'queries after a deploy': (await runDeploy(seed, ACCIDENTS[seed % ACCIDENTS.length]!))
        .queries,
      'orders during a deploy': (await runRollingDeploy(seed)).orders,
      'orders during restarts': (await runDeployEvent(seed, DEPLOYS[seed % DEPLOYS.length]!))
        .orders,
      'orders while hosts are replaced': (
        await runReplacement(seed, REPLACEMENTS[seed % REPLACEMENTS.length]!)
      ).orders,
      backups: (await runBackups(seed)).backups,
      'commands while founders retire': (await runFounders(seed)).acknowledged,
      'Kv calls': (await runKv(seed)).length,
    };
    return {
      ...(await runRaft(seed, deferralOf(seed))),
      ...Object.fromEntries(prefixed),
      ...others,
    };
  });
}
