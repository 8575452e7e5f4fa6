/**
 * What a scenario builds on: a simulated world, and a recorder of node states and narration.
 *
 * Invariant: a view only reads, so a run has the same trace hash whether or not it is recorded.
 */
import { checkConvergence, type NodeEnvironment, type NodeFactory, World } from '@ds/sim';
import { CATALOG, type ScenarioInfo } from './catalog.ts';
import type { Action } from './faults.ts';
import type { Plan } from './link.ts';
import { isDiskError } from './machine.ts';
import type { Check, Label, NodeView, Note, Tone } from './recording.ts';

/** Adds the nodes and the workload to the stage. */
export type Scenario = (stage: Stage) => Setup;

export interface Setup {
  /** Names a message. It is called once for each, in the order of sending. */
  label(message: unknown, channel: string, from: string): Label;
  /** Sends a visitor's request to a running node. `name` is one of the catalog's `buttons`. */
  call?(node: string, name: string): Promise<void>;
  /** The faults of a plan that lists none. */
  script(director: Director): Promise<void>;
  /** Whether the cluster has recovered from the faults, so that the run can end. */
  isSettled(): boolean;
  checks(): Check[];
}

export interface Director {
  wait(ms: number): Promise<void>;
  /** Runs until `holds` returns true, or else until the final repair. */
  until(holds: () => boolean): Promise<void>;
  /** Does nothing once the final repair is due. */
  inject(action: Action): Promise<void>;
}

/** `news` is narrated whenever it changes. An empty one lets the same news be told again. */
export type View<Handle> = (handle: Handle, id: string) => NodeView & { news?: string | undefined };

/** Returns the handle of a node, unless it is down or starting. */
export type Handles<Handle> = (id: string) => Handle | undefined;

export class Stage {
  readonly plan: Plan;
  readonly info: ScenarioInfo;
  readonly world: World;
  readonly notes: Note[] = [];
  readonly views: Record<string, (NodeView & { atMs: number })[]> = {};
  /** The nodes whose latest start failed on a faulty disk. They wait for a restart. */
  readonly unstarted: Set<string> = new Set();
  readonly #isRecorded: boolean;

  constructor(plan: Plan, isRecorded: boolean) {
    this.plan = plan;
    this.info = CATALOG[plan.scenario];
    this.#isRecorded = isRecorded;
    const [minMs, maxMs] = this.info.latencyMs;
    // Other distributions need `Math.log`, whose last digit may differ between JavaScript engines.
    const uniform = (minMs: number, maxMs: number) => ({ kind: 'uniform', minMs, maxMs }) as const;
    this.world = new World({
      seed: plan.seed,
      trace: isRecorded,
      maxEvents: 500_000,
      network: {
        delay: uniform(minMs, maxMs),
        connect: uniform(20, 20),
        detect: uniform(600, 600),
      },
      disk: { sync: uniform(2, 2) },
    });
  }

  get isRepaired(): boolean {
    return this.world.now >= this.info.repairMs;
  }

  addNodes<Handle>(
    ids: readonly string[],
    factory: NodeFactory<Handle>,
    view: View<Handle>,
  ): Handles<Handle> {
    for (const id of ids)
      this.world.addNode(id, (environment) => this.#start(factory, environment));
    const handles: Handles<Handle> = (id) => {
      const node = this.world.node<Handle>(id);
      return node.state === 'running' ? node.handle : undefined;
    };
    if (this.#isRecorded) for (const id of ids) this.#record(id, handles, view);
    return handles;
  }

  /** Calls `fire` with 1, 2, 3 and so on, from `firstMs` until the run ends. */
  every(firstMs: number, intervalMs: number, fire: (count: number) => void | Promise<void>): void {
    const schedule = (delayMs: number, count: number): void => {
      this.world.after(delayMs, () => {
        schedule(intervalMs, count + 1);
        return fire(count);
      });
    };
    schedule(firstMs, 1);
  }

  note(kind: Note['kind'], node: string | undefined, text: string, tone: Tone = 'accent'): void {
    this.notes.push({ atMs: Math.ceil(this.world.now), kind, node, text, tone });
  }

  /** Notes an alert of a library, whose text does not say which node it concerns. */
  alert(node: string, problem: string): void {
    this.note('protocol', node, `${node} reports: ${problem}`, 'warn');
  }

  /** Checks that the nodes are in the same state now. */
  convergence(ids: readonly string[], stateOf: (id: string) => string | undefined): Check {
    const atMs = this.world.now;
    const observations = ids.map((node) => ({ atMs, node, state: stateOf(node) ?? 'no state' }));
    const quietAtMs = Math.min(this.info.repairMs, atMs);
    const bounds = { quietAtMs, withinMs: atMs - quietAtMs, minStates: 1 };
    const { violation } = checkConvergence(observations, bounds);
    return {
      property: 'Convergence',
      holds: violation === undefined,
      detail: violation?.message ?? `After the repair, all ${ids.length} nodes agree.`,
    };
  }

  async #start<Handle>(
    factory: NodeFactory<Handle>,
    environment: NodeEnvironment,
  ): Promise<Handle> {
    const { self } = environment;
    this.unstarted.delete(self);
    try {
      return await factory(environment);
    } catch (error) {
      if (!isDiskError(error)) throw error;
      this.unstarted.add(self);
      this.note('protocol', self, `${self} cannot start, because it cannot write its disk`, 'warn');
      return new Promise(() => {});
    }
  }

  #record<Handle>(id: string, handles: Handles<Handle>, view: View<Handle>): void {
    const changes: (NodeView & { atMs: number })[] = [];
    this.views[id] = changes;
    let [lastView, lastNews] = ['', ''];
    // The world calls an invariant after every event. This one only observes.
    this.world.always(`the view of ${id}`, () => {
      const handle = handles(id);
      const { news = lastNews, ...shown }: ReturnType<View<Handle>> =
        handle === undefined ? this.#viewWhileDown(id, changes.at(-1)) : view(handle, id);
      if (news !== lastNews && news !== '') this.note('protocol', id, news);
      const text = JSON.stringify(shown);
      if (text !== lastView) changes.push({ ...shown, atMs: Math.ceil(this.world.now) });
      [lastView, lastNews] = [text, news];
      return undefined;
    });
  }

  /** A role and a timer end with their process. The rest shows what the node last had. */
  #viewWhileDown(id: string, { detail = '', cells = [] }: Partial<NodeView> = {}): NodeView {
    if (this.unstarted.has(id)) return { role: 'stopped', tone: 'bad', detail, cells };
    return { role: 'starting', detail, cells };
  }
}

/** Whether every node has a state, and all are equal. */
export function agree(ids: readonly string[], stateOf: (id: string) => unknown): boolean {
  const states = new Set(ids.map(stateOf));
  return states.size === 1 && !states.has(undefined);
}
