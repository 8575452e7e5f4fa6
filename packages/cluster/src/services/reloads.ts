/**
 * Stops the queue workers and sagas of a module that has been reloaded, which would otherwise go on
 * running its old code beside the new.
 *
 * Each `openCluster` that returns an open member begins a generation. What a generation starts
 * replaces what earlier ones have started under the same name, and nothing else.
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
  const generations = byCluster.get(cluster) ?? {
    current: 0,
    byName: new Map(),
    queues: new WeakSet(),
  };
  byCluster.set(cluster, generations);
  return generations;
}

export function noteReload(cluster: object): void {
  generationsOf(cluster).current += 1;
}

/**
 * Closes what earlier generations run under `name`. The caller adds what it starts to `running`.
 * `closed` never rejects: a worker reports its failure through its own `done`.
 */
export function replaceEarlier(
  cluster: object,
  name: string,
): { readonly running: Set<Closable>; readonly closed: Promise<unknown> } {
  const { current, byName } = generationsOf(cluster);
  const known = byName.get(name);
  const isCurrent = known?.generation === current;
  const running = isCurrent ? known.running : new Set<Closable>();
  byName.set(name, { generation: current, running });
  const earlier = isCurrent ? [] : [...(known?.running ?? [])];
  return { running, closed: Promise.allSettled(earlier.map((each) => each.close())) };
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
    const { running } = replaceEarlier(cluster, `queue/${queue.name}`);
    running.add(worker);
    const forget = (): boolean => running.delete(worker);
    worker.done.then(forget, forget);
    return worker;
  };
  return queue;
}
