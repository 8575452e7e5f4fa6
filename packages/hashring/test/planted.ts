/**
 * Mutants: placements and balancers with one bug each, modelled on bugs in other libraries.
 * Black-box properties must catch each mutant and hold for the original. `npm run planted --
 * hashring` prints the table.
 */
import {
  type Balancer,
  BoundedLoad,
  HashRing,
  LeastOutstanding,
  nextView,
  ownerSince,
  preferenceList,
  type Request,
  type View,
  type ViewOptions,
} from '../src/index.ts';
import { keys, type Make, names } from './placements.ts';

/** A property. Returns a description of the violation, if any. */
type Law<Subject> = (subject: Subject, draw: (below: number) => number) => string | undefined;

const keepsKeys: Law<Make> = (make, draw) => {
  const all = names(2 + draw(8));
  const gone = all[draw(all.length)]!;
  const before = make({ epoch: 1, nodes: all });
  const after = make({ epoch: 2, nodes: all.filter((id) => id !== gone) });
  const stray = keys.find((key) => {
    const { node } = before.ownerOf(key);
    return node !== gone && after.ownerOf(key).node !== node;
  });
  return stray && `${stray} moved between nodes that stayed`;
};

const heedsNoOrder: Law<Make> = (make, draw) => {
  const nodes = names(3 + draw(5));
  const [one, other] = [make({ epoch: 1, nodes }), make({ epoch: 1, nodes: nodes.toReversed() })];
  const stray = keys.find((key) => one.ownerOf(key).node !== other.ownerOf(key).node);
  return stray && `${stray} has two places`;
};

const spansZones: Law<typeof preferenceList> = (list, draw) => {
  const nodes = names(4 + draw(4)).map((id, i) => ({ id, zone: `zone-${i % 2}` }));
  const view = new HashRing({ epoch: 1, nodes });
  const zoneOf = new Map(nodes.map(({ id, zone }) => [id, zone]));
  const narrow = keys.find(
    (key) => new Set(list(view, key, 2).map((id) => zoneOf.get(id))).size < 2,
  );
  return narrow && `both copies of ${narrow} are in one zone`;
};

const staysBounded: Law<() => Balancer> = (make, draw) => {
  const balancer = make();
  for (let placed = 1; placed < 40; placed += 1) {
    const { node } = balancer.begin(`hot-${draw(3)}`);
    const servers = balancer.status();
    const { outstanding } = servers.find((server) => server.node === node)!;
    if (outstanding > Math.ceil((1.25 * placed) / servers.length)) return `${node} has too many`;
  }
  return undefined;
};

/** Server b is down and fails fast. */
const sparesTheBroken: Law<() => Balancer> = (make, draw) => {
  const balancer = make();
  const under: Request[] = [];
  let lost = 0;
  for (let i = 0; i < 500; i += 1) {
    const request = balancer.begin(`key-${draw(100)}`);
    if (request.node === 'b') lost += 1;
    if (request.node === 'b') request.end({ failed: true });
    else under.push(request);
    if (under.length > 6) under.shift()!.end();
  }
  return lost > 50 ? `${lost} of 500 requests went to a broken node` : undefined;
};

const knowsWhatIsStale: Law<typeof ownerSince> = (since, draw) => {
  const ring = new HashRing({ epoch: 1, nodes: names(3) });
  const key = keys[draw(keys.length)]!;
  const { node } = ring.ownerOf(key);
  const away = nextView(ring, { epoch: 2, nodes: ring.nodes.filter(({ id }) => id !== node) });
  const back = nextView(away, { epoch: 3, nodes: ring.nodes });
  return since([ring, away, back], key).epoch < 3 ? `${node} serves ${key} from before` : undefined;
};

interface Planted {
  readonly name: string;
  /** Checks the property on the original or on the mutant. */
  readonly judge: (isWrong: boolean, draw: (below: number) => number) => string | undefined;
}

function plant<Subject>(name: string, law: Law<Subject>, right: Subject, wrong: Subject): Planted {
  return { name, judge: (isWrong, draw) => law(isWrong ? wrong : right, draw) };
}

const ring = (options: ViewOptions): View => new HashRing(options);
const members = { epoch: 1, nodes: ['a', 'b', 'c', 'd'] };

/** Ignores request outcomes. */
class Deaf extends LeastOutstanding {
  override begin(): Request {
    const request = super.begin();
    return { ...request, end: () => request.end() };
  }
}

export const plantedBugs: readonly Planted[] = [
  plant('a node has fewer points the more nodes there are', keepsKeys, ring, (options) => {
    return new HashRing({ ...options, points: Math.ceil(800 / options.nodes.length) });
  }),
  plant('placement depends on the order of the nodes', heedsNoOrder, ring, (options) => {
    return new HashRing({ ...options, seed: options.nodes[0] === 'node-0' ? 1 : 2 });
  }),
  plant(
    'a preference list does not look at zones',
    spansZones,
    preferenceList,
    (view, key, count) => {
      const nodes = view.nodes.map(({ id }) => id);
      return preferenceList(new HashRing({ epoch: 1, nodes }), key, count);
    },
  ),
  plant(
    'the load bound is twice the mean',
    staysBounded,
    () => new BoundedLoad(members),
    () => new BoundedLoad({ ...members, factor: 2.5 }),
  ),
  plant(
    'a failure counts as a fast response',
    sparesTheBroken,
    () => new LeastOutstanding(members),
    () => new Deaf(members),
  ),
  plant('intermediate views are ignored', knowsWhatIsStale, ownerSince, (views, key) => {
    return ownerSince([views[0]!, views.at(-1)!], key);
  }),
];

export interface PlantedOptions {
  readonly firstSeed: number;
  readonly seeds: number;
  readonly signal: AbortSignal;
  progress(text: string): void;
}

export interface Caught {
  readonly name: string;
  readonly caught: boolean;
  readonly seeds: number;
  readonly events: number;
  readonly message?: string | undefined;
}

/** Runs seeds until one catches the bug. Throws if the original fails. */
export function hunt(
  { name, judge }: Planted,
  { firstSeed, seeds, signal }: PlantedOptions,
): Caught {
  for (let i = 0; i < seeds; i += 1) {
    signal.throwIfAborted();
    const right = judge(false, drawFrom(firstSeed + i));
    if (right !== undefined) throw new Error(`without "${name}", seed ${firstSeed + i}: ${right}`);
    const message = judge(true, drawFrom(firstSeed + i));
    if (message !== undefined) return { name, caught: true, seeds: i + 1, events: 1, message };
  }
  return { name, caught: false, seeds, events: 0 };
}

function drawFrom(seed: number): (below: number) => number {
  let state = seed >>> 0;
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

export async function run(options: PlantedOptions): Promise<{ bugs: Caught[] }> {
  return { bugs: plantedBugs.map((bug) => hunt(bug, options)) };
}
