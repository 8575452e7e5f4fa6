/**
 * The shared workload: lookups, building a view, and removing one node. It measures CPU time, which
 * is more stable than wall time on a shared machine.
 *
 * `--nodes=N` sets the node count for lookups. `--only=look-ups` skips the rest.
 */
import { parseArgs } from 'node:util';
import { type Measurements, runContender } from '../contender.ts';
import { cpuMs, meanCpuMs } from '../timing.ts';

const { values } = parseArgs({
  options: { nodes: { type: 'string', default: '100' }, only: { type: 'string' } },
});
const NODES = Number(values.nodes);
const MANY_NODES = 1_000;
const REMOVALS_PER_VIEW = 50;

/** More than any of them caches, so that each look-up is a whole one; the same for all. */
const KEYS: readonly string[] = Array.from({ length: 20_000 }, (_, i) => `user:${i}:session-data`);
/** Two thirds of their characters take two bytes in UTF-8. */
const CYRILLIC_KEYS: readonly string[] = KEYS.map((_, i) => `пользователь:${i}`);

/** Names of servers as they stand in a list of Memcached's or of a proxy's. */
function names(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `10.0.${i >> 8}.${i & 255}:11211`);
}

/** How a library does it. */
export interface Placement<View> {
  make(nodes: readonly string[]): View;
  /** The name of the node that has a key. */
  find(view: View, key: string): string;
  /** The owner of a key, and its successor. */
  findTwo?(view: View, key: string): readonly string[];
  /** The view, or one like it, with this node. */
  add?(view: View, node: string, all: readonly string[]): View;
  /** The view, or one like it, without this node. */
  remove?(view: View, node: string, others: readonly string[]): View;
}

/** Nanoseconds of CPU time a look-up. */
export function lookUp<View>(
  { make, find }: Placement<View>,
  nodes: readonly string[] = names(NODES),
  keys: readonly string[] = KEYS,
): Measurements[string] {
  const view = make(nodes);
  return async (durationMs) => {
    let letters = 0;
    const ms = await meanCpuMs(durationMs, () => {
      for (const key of keys) letters += find(view, key).length;
    });
    if (letters === 0) throw new Error('no key has an owner');
    return (ms * 1e6) / keys.length;
  };
}

/** The calls of the README's first example, on its nodes. */
export function readmeCalls<View>(placement: Placement<View>): Measurements {
  const { make, find, findTwo, add } = placement;
  const three = ['cache-1', 'cache-2', 'cache-3'];
  const four = [...three, 'cache-4'];

  async function join(durationMs: number): Promise<number> {
    let spentMs = 0;
    let joins = 0;
    while (spentMs < durationMs) {
      const views = Array.from({ length: 50 }, () => make([...three]));
      spentMs += cpuMs(() => {
        for (const view of views) find(add!(view, 'cache-4', four), 'key');
      });
      joins += views.length;
    }
    return spentMs / joins;
  }

  return {
    'README: the owner among 3 nodes': lookUp(placement, three),
    ...(findTwo && {
      'README: two replicas among 3 nodes': lookUp(
        { make, find: (view, key) => findTwo(view, key)[1]! },
        three,
      ),
    }),
    'README: the owner of a Cyrillic key among 3 nodes': lookUp(placement, three, CYRILLIC_KEYS),
    'README: a ring of 3 nodes is made': (durationMs) => meanCpuMs(durationMs, () => make(three)),
    'README: a fourth node joins': join,
  };
}

/** Milliseconds of CPU time to make a view of many nodes. */
export function build<View>({ make }: Placement<View>): Measurements[string] {
  const nodes = names(MANY_NODES);
  return async (durationMs) => meanCpuMs(durationMs, () => make(nodes));
}

/**
 * Milliseconds of CPU time to remove one of many nodes, each time another one. The view is built
 * again, outside the measurement, before it has shrunk noticeably.
 */
export function change<View>({ make, find, remove }: Placement<View>): Measurements[string] {
  return async (durationMs) => {
    let spentMs = 0;
    let removals = 0;
    while (spentMs < durationMs) {
      const nodes = names(MANY_NODES);
      let view = make([...nodes]);
      for (let left = REMOVALS_PER_VIEW; left > 0 && spentMs < durationMs; left -= 1) {
        const node = nodes.pop()!;
        spentMs += cpuMs(() => {
          view = remove!(view, node, nodes);
          // Some libraries do the work at the next look-up.
          find(view, 'key');
        });
        removals += 1;
      }
    }
    return spentMs / removals;
  };
}

/** The keys of the busiest node, divided by the mean. It shows what a cheaper lookup gives up. */
export function imbalance<View>({ make, find }: Placement<View>): Measurements[string] {
  return async () => {
    const view = make(names(NODES));
    const counts = new Map<string, number>();
    for (const key of KEYS) {
      const node = find(view, key);
      counts.set(node, (counts.get(node) ?? 0) + 1);
    }
    return Math.max(...counts.values()) / (KEYS.length / NODES);
  };
}

/** Runs every measurement; a short pace, as there is neither a disk nor a network to wait for. */
export function run(
  about: Parameters<typeof runContender>[0],
  measurements: Measurements,
): Promise<void> {
  const chosen = Object.entries(measurements).filter(
    ([name]) => values.only !== 'look-ups' || name.includes('look-up'),
  );
  return runContender(about, Object.fromEntries(chosen), { warmUpMs: 250, durationMs: 300 });
}
