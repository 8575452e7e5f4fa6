/** The simulations of the store, by name. The name selects what replicates the shards. */
import { type BankRun, runBank } from './bank-scenario.ts';
import { type ModelRun, runModel } from './model-scenario.ts';
import { onIdealLogs, onRaft } from './simulated-stores.ts';

export const SCENARIOS = {
  /** At least 20,000 checked calls. */
  features: (seed: number): Promise<ModelRun> =>
    runModel(onIdealLogs, { callers: 100, rounds: 2, callsPerRound: 10_000 }, seed),
  /** Few calls beside many alterations, backups and faults. */
  alterations: (seed: number): Promise<ModelRun> =>
    runModel(onIdealLogs, { callers: 4, rounds: 3, callsPerRound: 300 }, seed),
  'features-on-raft': (seed: number): Promise<ModelRun> =>
    runModel(onRaft, { callers: 24, rounds: 1, callsPerRound: 2_000 }, seed),
  bank: (seed: number): Promise<BankRun> => runBank(onIdealLogs, seed),
  'bank-on-raft': (seed: number): Promise<BankRun> => runBank(onRaft, seed),
};

/**
 * The same, with fewer callers in the two largest. Each caller makes as many calls per round, so the
 * load lasts as long and meets the same alterations and faults. With fewer calls per caller, it
 * would often end before the first fault.
 */
export const SMALL_SCENARIOS: typeof SCENARIOS = {
  ...SCENARIOS,
  features: (seed) => runModel(onIdealLogs, { callers: 12, rounds: 1, callsPerRound: 1_200 }, seed),
  'features-on-raft': (seed) =>
    runModel(onRaft, { callers: 6, rounds: 1, callsPerRound: 500 }, seed),
};
