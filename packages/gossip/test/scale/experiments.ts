/** The simulated experiments of docs/benchmarks.md. All are deterministic. */
import { PRESETS } from '../../src/settings.ts';
import { CoreNetwork, type CoreNode } from './core-network.ts';

const PERIOD_MS = PRESETS.lan.probeIntervalMs;

/**
 * Measures the periods from a crash until any node first suspects the crashed one. Each trial
 * crashes 2% of the nodes together, and revives them once all have been suspected.
 */
export function firstDetection(
  size: number,
  trials: number,
  aligned: boolean,
): { crashes: number; mean: number; standardError: number } {
  const network = new CoreNetwork(size, 1, aligned);
  const periods: number[] = [];
  const crashedAt = new Map<string, number>();
  network.onChange = (_, { id, state }) => {
    const at = crashedAt.get(id);
    if (state !== 'suspect' || at === undefined) return;
    periods.push((network.now - at) / PERIOD_MS);
    crashedAt.delete(id);
  };
  network.runFor(2 * PERIOD_MS);
  for (let trial = 0; trial < trials; trial += 1) {
    const victims = new Set<CoreNode>();
    while (victims.size < size / 50)
      victims.add(network.nodes[Math.floor(network.random() * size)]!);
    for (const victim of victims) {
      victim.crashed = true;
      crashedAt.set(victim.core.self.id, network.now);
    }
    while (crashedAt.size > 0) network.runFor(PERIOD_MS);
    const phases = [...victims].map(() => (aligned ? 0 : Math.floor(network.random() * PERIOD_MS)));
    phases.sort((a, b) => a - b);
    const revivedAt = network.now;
    for (const [i, victim] of [...victims].entries()) {
      // A revived node starts a new period immediately, so its phase must be drawn again.
      network.runFor(revivedAt + phases[i]! - network.now);
      victim.crashed = false;
      // A new incarnation clears the suspicion.
      victim.core.setMetadata(`{"trial":"${trial}"}`);
      network.flush(victim);
    }
    network.runFor(revivedAt + 3 * PERIOD_MS - network.now);
  }
  const mean = periods.reduce((sum, each) => sum + each) / periods.length;
  const squares = periods.reduce((sum, each) => sum + (each - mean) ** 2, 0);
  return { crashes: periods.length, mean, standardError: Math.sqrt(squares) / periods.length };
}

/** Counts all messages per node and period in a cluster without changes. */
export function messageLoad(size: number, periods: number): number {
  const network = new CoreNetwork(size, 1, false);
  network.runFor(periods * PERIOD_MS);
  return network.messages / size / periods;
}

/**
 * Counts how often any node marks a healthy node dead, and how often a slow one. The messages of
 * 8 of 100 nodes are held for `blockedMs` and flow for 100 ms, in turn; their timers keep running.
 */
export function falsePositives(
  lifeguard: boolean,
  blockedMs: number,
  durationMs: number,
): { healthy: number; slow: number } {
  const network = new CoreNetwork(100, 1, false, { lifeguard });
  const slowNodes = network.nodes.slice(0, 8);
  const slowIds = new Set(slowNodes.map(({ core }) => core.self.id));
  const counts = { healthy: 0, slow: 0 };
  network.onChange = (_, { id, state }) => {
    if (state === 'dead') counts[slowIds.has(id) ? 'slow' : 'healthy'] += 1;
  };
  while (network.now < durationMs) {
    for (const node of slowNodes) node.blockedUntil = network.now + blockedMs;
    network.runFor(blockedMs + 100);
  }
  return counts;
}
