/** `npm run soak -- raft [--scenario NAME]`: every seed in each of Raft's simulations. */
import { type SoakOptions, type SoakResult, soak } from '@ds/sim';
import { sweepLog } from './log/log-sweep.ts';
import { runSharedLog } from './log/shared-log-scenario.ts';
import { runFounders } from './ring/founders-scenario.ts';
import { runOperator } from './ring/operator-scenario.ts';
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
import { runServiceBackups } from './simulation/service-backup-scenario.ts';
import { runTables } from './simulation/tables-scenario.ts';

/** Each resolves to the counters of one run, and rejects if the run violates a property. */
const SCENARIOS: Readonly<Record<string, (seed: number) => Promise<object>>> = {
  cluster: (seed) => runRaft(seed, deferralOf(seed)),
  schedules: async (seed) => {
    const { broken, coverage, actions } = await runSchedule(seed);
    if (broken !== undefined) throw broken;
    return { actions: actions.length, ...coverage };
  },
  'log-faults': (seed) => sweepLog(seed),
  'shared-log': runSharedLog,
  groups: runGroups,
  batches: runBatches,
  members: runMembers,
  execute: runExecute,
  'deploy-accidents': (seed) => runDeploy(seed, variantOf(seed, ACCIDENTS)),
  'rolling-deploy': runRollingDeploy,
  'deploy-restarts': (seed) => runDeployEvent(seed, variantOf(seed, DEPLOYS)),
  'replace-hosts': (seed) => runReplacement(seed, variantOf(seed, REPLACEMENTS)),
  backups: runBackups,
  'service-backups': runServiceBackups,
  tables: runTables,
  founders: runFounders,
  operator: runOperator,
  kv: async (seed) => ({ calls: (await runKv(seed)).length }),
};

export const scenarios: readonly string[] = Object.keys(SCENARIOS);

/** `seeds` of the result is the number that every selected scenario completed. */
export async function run(options: SoakOptions, only?: string): Promise<SoakResult> {
  const failed: SoakResult['failed'] = [];
  const coverage: SoakResult['coverage'] = {};
  let { seeds } = options;
  for (const scenario of only === undefined ? scenarios : [only]) {
    const progress = (text: string): void => options.progress(`${scenario}: ${text}`);
    const result = await soak({ ...options, progress }, SCENARIOS[scenario]!);
    seeds = Math.min(seeds, result.seeds);
    for (const { seed, message } of result.failed) {
      failed.push({ seed, message: `${scenario}: ${message}` });
    }
    for (const [name, count] of Object.entries(result.coverage)) {
      coverage[`${scenario}.${name}`] = count;
    }
  }
  return { seeds, failed, coverage };
}

function variantOf<Variant>(seed: number, variants: readonly Variant[]): Variant {
  return variants[seed % variants.length]!;
}
