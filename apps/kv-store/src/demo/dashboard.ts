/** The dashboard's HTTP API: state, event stream and commands. */
import { PageServer, type Send } from '@ds/demo';
import type { DemoState, DemoUpdate, Load } from './state.ts';

const LOADS: readonly string[] = ['off', 'light', 'heavy'] satisfies Load[];

/** The part of the supervisor that is exposed to browsers. */
export interface SupervisedDemo {
  state(): DemoState;
  update(afterSampleMs: number, afterEvent: number): DemoUpdate;
  onTick(listener: () => void): () => void;
  kill(id: string): Promise<void>;
  killLeader(): Promise<void>;
  setLoad(load: Load): Promise<void>;
  add(): Promise<unknown>;
  remove(id: string): Promise<void>;
  readonly cluster: {
    readonly ids: readonly string[];
    restart(id: string): Promise<void>;
    cut(id: string): Promise<void>;
    rejoin(id: string): Promise<void>;
  };
}

/** Serves the built page in `directory`. Port 0 picks a free port. */
export function openDashboard(
  supervisor: SupervisedDemo,
  directory: string,
  port = 0,
): Promise<PageServer> {
  return PageServer.listen({
    directory,
    port,
    reads: { '/api/state': () => supervisor.state() },
    follows: { '/api/events': (send) => follow(supervisor, send) },
    obey: (path) => obey(supervisor, path),
  });
}

function obey(supervisor: SupervisedDemo, path: string): Promise<unknown> | undefined {
  if (path === '/api/kill-leader') return supervisor.killLeader();
  if (path === '/api/nodes') return supervisor.add();
  const [, load] = path.match(/^\/api\/load\/(\w+)$/) ?? [];
  if (load !== undefined && LOADS.includes(load)) return supervisor.setLoad(load as Load);
  const [, id, verb] = path.match(/^\/api\/nodes\/(\w+)\/(\w+)$/) ?? [];
  const { cluster } = supervisor;
  if (id === undefined || !cluster.ids.includes(id)) return undefined;
  if (verb === 'kill') return supervisor.kill(id);
  if (verb === 'remove') return supervisor.remove(id);
  if (verb === 'restart' || verb === 'cut' || verb === 'rejoin') return cluster[verb](id);
  return undefined;
}

/** Sends the full state, then incremental updates. */
function follow(supervisor: SupervisedDemo, send: Send): () => void {
  const state = supervisor.state();
  let sampleMs = state.samples.at(-1)?.atMs ?? -1;
  let sequence = state.events.at(-1)?.sequence ?? 0;
  send('state', state);
  return supervisor.onTick(() => {
    const update = supervisor.update(sampleMs, sequence);
    // Under backpressure, skip this tick; the next update includes its data.
    if (!send('update', update)) return;
    sampleMs = update.samples.at(-1)?.atMs ?? sampleMs;
    sequence = update.events.at(-1)?.sequence ?? sequence;
  });
}
