/**
 * Runs one transaction of an atomic commit protocol in `@ds/sim`, with a fault after a chosen step.
 *
 * A step is one message from the coordinator and its reply. Latency is constant and nodes send one
 * message at a time, so that a fault can fall between any two. Crashed nodes stay down.
 */
import { type NodeEnvironment, type TraceEvent, World } from '@ds/sim';

export type State = 'working' | 'prepared' | 'precommitted' | 'committed' | 'aborted';
type Request = 'prepare' | 'precommit' | 'commit' | 'abort' | 'state?';

export interface Protocol {
  coordinate(node: CommitNode): Promise<void>;
  /** Run by a participant that has voted yes and times out waiting for the decision. */
  terminate(node: CommitNode): Promise<void>;
}

export const NODES: readonly string[] = ['coordinator', 'A', 'B'];
const SEND_INTERVAL_MS = 7;
const REPLY_TIMEOUT_MS = 3;
/** Multiplied by a participant's rank, so that only one at a time takes over. */
const DECISION_TIMEOUT_MS = 100;
export const RETRY_MS = 500;

const STATE_AFTER = { precommit: 'precommitted', commit: 'committed', abort: 'aborted' } as const;

/** The part of a node that both protocols share: its state, and its replies to requests. */
export class CommitNode {
  state: State = 'working';
  readonly peers: string[];
  /** The participants other than this node. */
  readonly participants: string[];
  readonly #clock: NodeEnvironment['clock'];
  readonly #record: (event: string) => void;
  readonly #send: (to: string, kind: Request) => void;
  readonly #replies = new Map<string, State>();

  constructor({ self, clock, transport }: NodeEnvironment, world: World, votesYes: boolean) {
    this.peers = NODES.filter((id) => id !== self);
    this.participants = this.peers.filter((id) => id !== 'coordinator');
    this.#clock = clock;
    this.#record = (event) => world.record(event, undefined, self);
    const requests = transport.channel('request', (plain) => plain as { kind: Request });
    const replies = transport.channel('reply', (plain) => plain as { kind: State });
    this.#send = (to, kind) => requests.send(to, { kind });
    replies.onMessage((from, { kind }) => this.#replies.set(from, kind));
    requests.onMessage((from, { kind }) => {
      if (kind === 'prepare') this.enter(votesYes ? 'prepared' : 'aborted');
      else if (kind !== 'state?') this.enter(STATE_AFTER[kind]);
      // A node that has not voted can still abort, which releases the asker.
      else if (this.state === 'working') this.enter('aborted');
      if (kind !== 'commit' && kind !== 'abort') replies.send(from, { kind: this.state });
    });
  }

  get hasDecided(): boolean {
    return this.state === 'committed' || this.state === 'aborted';
  }

  /** Changes the state, unless the node has decided. */
  enter(state: State): void {
    if (this.hasDecided) return;
    this.state = state;
    if (this.hasDecided) this.#record(state.toUpperCase());
  }

  /** Sends a request to each node in turn. Returns their states, undefined for a silent one. */
  async ask(nodes: readonly string[], request: Request): Promise<(State | undefined)[]> {
    this.#replies.clear();
    for (const id of nodes) {
      await this.#sleep(SEND_INTERVAL_MS);
      this.#send(id, request);
      await this.#sleep(REPLY_TIMEOUT_MS);
    }
    return nodes.map((id) => this.#replies.get(id));
  }

  async announceDecision(): Promise<void> {
    await this.ask(this.participants, this.state === 'committed' ? 'commit' : 'abort');
  }

  /** Waits for the decision, and runs the termination protocol until there is one. */
  async participate(protocol: Protocol, rank: number): Promise<void> {
    await this.#sleep(rank * DECISION_TIMEOUT_MS);
    if (this.state === 'working') this.enter('aborted');
    while (!this.hasDecided) {
      await protocol.terminate(this);
      if (this.hasDecided) return;
      this.#record('BLOCKED');
      await this.#sleep(RETRY_MS);
    }
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(ms, resolve));
  }
}

export type Fault = { readonly crash: string[] } | { readonly partition: string[][] };

export interface Scenario {
  readonly fault?: Fault;
  /** The number of steps that complete before the fault. @default 0 */
  readonly afterSteps?: number;
  /** A participant that votes no. @default none */
  readonly votesNo?: string;
  /** Whether a partition heals after all timeouts have expired. @default false */
  readonly heals?: boolean;
}

/** Nodes by outcome. One that crashed before deciding is in no list. */
export interface Outcome {
  readonly committed: string[];
  readonly aborted: string[];
  readonly blocked: string[];
  readonly trace: readonly TraceEvent[];
}

export async function simulate(protocol: Protocol, scenario: Scenario = {}): Promise<Outcome> {
  const { fault, afterSteps = 0, votesNo, heals = false } = scenario;
  const constant = (ms: number) => ({ kind: 'constant', ms }) as const;
  // The transport reports no failures in time, so nodes rely on the protocol's timeouts.
  const network = { delay: constant(1), connect: constant(1), detect: constant(60_000) };
  const world = new World({ seed: 1, trace: true, network });
  const nodes = new Map<string, CommitNode>();
  for (const [rank, id] of NODES.entries()) {
    world.addNode(id, (environment) => {
      const node = new CommitNode(environment, world, id !== votesNo);
      nodes.set(id, node);
      void (id === 'coordinator' ? protocol.coordinate(node) : node.participate(protocol, rank));
    });
  }
  await world.runFor(afterSteps * (SEND_INTERVAL_MS + REPLY_TIMEOUT_MS) + SEND_INTERVAL_MS / 2);
  const crashed = fault && 'crash' in fault ? fault.crash : [];
  for (const id of crashed) world.crash(id);
  if (fault && 'partition' in fault) world.partition(fault.partition);
  await world.runFor(2 * RETRY_MS);
  if (heals) world.heal();
  await world.runFor(2 * RETRY_MS);
  const where = (holds: (node: CommitNode) => boolean) =>
    NODES.filter((id) => holds(nodes.get(id)!));
  const outcome = {
    committed: where(({ state }) => state === 'committed'),
    aborted: where(({ state }) => state === 'aborted'),
    blocked: where((node) => !node.hasDecided).filter((id) => !crashed.includes(id)),
    trace: [...world.trace],
  };
  await world.close();
  return outcome;
}
