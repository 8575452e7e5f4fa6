/** Tries seeds with random faults until a check fails, and shrinks that run by delta debugging. */
import { Schedule, seededRandom, shrink, type World } from '@ds/sim';
import { CATALOG } from './catalog.ts';
import { randomFaults } from './faults.ts';
import { MAX_SEED, type Plan, sizeOf } from './link.ts';
import { runPlan } from './run.ts';
import { PLANTED_REQUESTS } from './scenarios/raft.ts';

const MAX_SEEDS = 300;
const FAULTS_PER_RUN = 4;

export interface Hunt {
  /** The seeds tried, including the failing one. */
  readonly seeds: number;
  /** The runs that shrinking took. */
  readonly runs: number;
  readonly original: Plan;
  readonly shrunk: Plan;
}

class Violation extends Error {}

export async function findBug(
  firstSeed: number,
  onProgress: (text: string) => void,
): Promise<Hunt> {
  for (let seeds = 1; seeds <= MAX_SEEDS; seeds += 1) {
    const seed = (firstSeed + seeds - 1) % (MAX_SEED + 1);
    onProgress(`Searching: seed ${seed}, with random crashes, partitions and clock skew…`);
    const schedule = new Schedule<World>();
    const original = planOf(seed, (step) => schedule.takes(step));
    const error = await violationOf(original, schedule);
    if (error === undefined) continue;

    let smallest = original;
    const scenario = async (_seed: number, attempt: Schedule<World>): Promise<void> => {
      onProgress(`Seed ${seed} fails. Shrinking: ${sizeOf(smallest)} so far…`);
      const plan = planOf(seed, (step) => attempt.takes(step));
      const violation = await violationOf(plan, attempt);
      if (violation === undefined) return;
      if (violation.message === error.message) smallest = plan;
      throw violation;
    };
    const { steps, runs } = await shrink({ scenario, seed, error, steps: schedule.steps });
    const shrunk = planOf(seed, (step) => steps.some(({ name }) => name === step));
    return { seeds, runs, original, shrunk };
  }
  throw new Error(`no run failed in ${MAX_SEEDS} seeds from ${firstSeed}; try another seed`);
}

/** The random faults and the requests of a seed, without those that the shrinker omits. */
function planOf(seed: number, takes: (step: string) => boolean): Plan {
  const faults = randomFaults(CATALOG['planted-bug'], seededRandom(seed, 'faults'), FAULTS_PER_RUN);
  const requests = Array.from({ length: PLANTED_REQUESTS }, (_, index) => index + 1);
  return {
    scenario: 'planted-bug',
    seed,
    faults: faults.filter(({ kind, node }, index) => takes(`${kind} ${node} ${index}`)),
    requests: requests.filter((number) => takes(`request any ${number}`)),
  };
}

async function violationOf(plan: Plan, schedule: Schedule<World>): Promise<Violation | undefined> {
  // The world is not created with the schedule, which would add steps that a link cannot express.
  const onWorld = (world: World): void => schedule.govern(world);
  const { checks } = await runPlan(plan, { isRecorded: false, onWorld });
  const failed = checks.find(({ holds }) => !holds);
  return failed && new Violation(failed.property);
}
