/**
 * Serves a module that opens the same member again. That may be a reload, after which nobody uses
 * the earlier handles, or a second evaluation beside the first, as in Next.js. The two cannot be told
 * apart, so the earlier handles keep working, and only the code that runs is replaced.
 *
 * Each `openCluster` that returns an open member begins a generation. A queue's workers replace those
 * of earlier generations. Sagas are shared instead; see reloaded-sagas.ts.
 */
import type { Queue } from '@ds/broker';
import { sharedByCopies } from '@ds/internal';

interface Closable {
  close(): Promise<unknown>;
}

interface Generations {
  current: number;
  readonly byName: Map<string, { readonly generation: number; readonly running: Set<Closable> }>;
  readonly queues: WeakSet<object>;
}

const byCluster = sharedByCopies('cluster/reloads', () => new WeakMap<object, Generations>());

function generationsOf(cluster: object): Generations {
  return byCluster.getOrInsertComputed(cluster, () => ({
    current: 0,
    byName: new Map(),
    queues: new WeakSet(),
  }));
}

export function noteReload(cluster: object): void {
  generationsOf(cluster).current += 1;
}

export function isOpenedAgain(cluster: object): boolean {
  return generationsOf(cluster).current > 0;
}

/** Closes what earlier generations run under `name`, and returns the set for what replaces it. */
function replaceEarlier(cluster: object, name: string): Set<Closable> {
  const { current, byName } = generationsOf(cluster);
  const known = byName.get(name);
  if (known?.generation === current) return known.running;
  const running = new Set<Closable>();
  byName.set(name, { generation: current, running });
  // A worker reports its failure through its own `done`.
  void Promise.allSettled([...(known?.running ?? [])].map((each) => each.close()));
  return running;
}

/** Makes `queue.work` replace the queue's workers of earlier generations. */
export function replacingWorkers<Q extends Pick<Queue, 'name' | 'work'>>(
  cluster: object,
  queue: Q,
): Q {
  const { queues } = generationsOf(cluster);
  if (queues.has(queue)) return queue;
  queues.add(queue);
  const work = queue.work.bind(queue);
  queue.work = (...given) => {
    // This comes first, so that invalid arguments leave the earlier workers running.
    const worker = work(...given);
    const running = replaceEarlier(cluster, `queue/${queue.name}`);
    running.add(worker);
    const forget = (): boolean => running.delete(worker);
    worker.done.then(forget, forget);
    return worker;
  };
  return queue;
}
