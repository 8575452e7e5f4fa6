/** The entry point that the page's worker and the command line share. */

import type { Hunt } from './bug-search.ts';
import type { Plan } from './link.ts';
import type { Recording } from './recording.ts';
import { runPlan } from './run.ts';

export interface Outcome {
  readonly recording: Recording;
  /** Present if the run is the result of a search for the planted bug. */
  readonly hunt?: Hunt | undefined;
}

export async function runLab(plan: Plan, onProgress: (text: string) => void): Promise<Outcome> {
  if (plan.scenario !== 'planted-bug' || plan.faults !== undefined) {
    return { recording: await runPlan(plan) };
  }
  const { findBug } = await import('./bug-search.ts');
  const hunt = await findBug(plan.seed, onProgress);
  return { recording: await runPlan(hunt.shrunk), hunt };
}
