/** The page's side of the worker. */
import { useEffect, useState } from 'preact/hooks';
import type { Outcome } from '../../src/lab.ts';
import type { Plan } from '../../src/link.ts';
import type { Report } from './worker.ts';

export interface Simulation {
  /** The latest finished run, which is that of an earlier plan while `progress` is set. */
  readonly outcome?: Outcome | undefined;
  readonly progress?: string;
  readonly problem?: string;
}

const STARTING = 'Running the simulator…';

/** Kept between runs, because its code has been loaded and compiled. */
let idle: Worker | undefined;

export function useSimulation(plan: Plan): Simulation {
  const [state, setState] = useState<Simulation & { plan?: Plan }>({});
  useEffect(() => {
    const worker = idle ?? new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
    let isBusy = true;
    idle = undefined;
    worker.onmessage = ({ data }: MessageEvent<Report>) => {
      if (!('progress' in data)) [isBusy, idle] = [false, worker];
      setState(({ outcome }) => ({ plan, ...('progress' in data && { outcome }), ...data }));
    };
    worker.onerror = ({ message }) =>
      setState({ plan, problem: message || 'its script could not be loaded' });
    worker.postMessage(plan);
    return () => {
      if (isBusy) worker.terminate();
    };
  }, [plan]);
  return state.plan === plan ? state : { outcome: state.outcome, progress: STARTING };
}
