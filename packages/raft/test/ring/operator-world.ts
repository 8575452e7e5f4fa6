/**
 * The hosts of an operator's simulation. Each runs a ring and a group that follows it, under a supervisor
 * that restarts it with `bootstrap: false`. Callers use every running host, also wiped and retired ones.
 */
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import type { RaftMember } from '../../src/index.ts';
import { openRing, type Ring } from '../../src/ring.ts';
import { openApplyingMember } from '../applying-member.ts';

export class OperatorViolation extends Error {}

interface Handle {
  readonly ring: Ring;
  readonly group: RaftMember<string, number, void, { ids: string[] }>;
  /** The calls that have not ended, by description. */
  readonly pending: Set<string>;
}

/** A directory is emptied by giving it another name. */
interface Host {
  ringDirectory: string;
  groupDirectory: string;
  foundsRing: boolean;
  foundsGroup: boolean;
}

const add = (state: { ids: string[] }, id: string) => state.ids.push(id);

export class OperatorWorld {
  readonly world: World;
  readonly random: () => number;
  readonly hosts: Map<string, Host> = new Map();
  /** The hosts that the operator counts as the ring. Their calls must succeed. */
  readonly healthy: Set<string> = new Set();
  /** The hosts that are removed with their data. They must still pass proposals and queries on. */
  readonly retired: Set<string> = new Set();
  /** If false, the operator changes the group's members with `changeMembers`. */
  readonly followsRing: boolean;
  /** The hosts that the supervisor keeps running. */
  readonly supervised: Set<string> = new Set();
  /** The acknowledged commands, by their position in the state. */
  readonly ledger: Map<number, string> = new Map();
  readonly alerts: string[] = [];
  /** The option `members` of every host. */
  founders: readonly string[] = [];
  /** The hosts that faults may hit. */
  mayDisturb = (_id: string): boolean => false;
  faults = 0;
  #violation: string | undefined;
  #names = 0;
  readonly #rule: object;

  constructor(seed: number) {
    this.world = new World({ seed, wallMs: Date.UTC(2027, 0) });
    this.random = this.world.fork('operator');
    this.followsRing = seed % 5 !== 0;
    this.#rule = seed % 3 === 0 ? { apply: add } : { execute: add };
    this.#call();
    this.#disturb();
  }

  on = (id: string): Handle => this.world.node<Handle>(id).handle;
  isUp = (id: string): boolean => this.world.node(id).state === 'running';
  newName = (): string => `n${++this.#names}`;

  violate(text: string): void {
    this.#violation ??= text;
  }

  async until(what: string, holds: () => boolean): Promise<void> {
    const isOver = () => this.#violation !== undefined || holds();
    if (!(await this.world.reaches(isOver, { withinMs: 90_000 }))) {
      this.violate(`waited in vain until ${what}`);
    }
    if (this.#violation) throw new OperatorViolation(`${this.#violation}, at ${this.world.now} ms`);
  }

  /** Makes a call on one of `ids`, and repeats it on another if that host crashes. */
  async complete<T>(
    what: string,
    ids: readonly string[],
    call: (handle: Handle) => Promise<T>,
  ): Promise<T> {
    for (;;) {
      await this.until(`a host is up for ${what}`, () => ids.some(this.isUp));
      const id = drawOne(this.random, ids.filter(this.isUp));
      const handle = this.on(id);
      let isSettled = false;
      const calling = call(handle);
      void Promise.allSettled([calling]).then(() => (isSettled = true));
      const hasCrashed = () => !this.isUp(id) || this.on(id) !== handle;
      await this.until(`${what} ends on ${id}`, () => isSettled || hasCrashed());
      if (isSettled) return calling;
    }
  }

  /** Gives a host empty directories. */
  provision(id: string, { isFounder = false }: { isFounder?: boolean } = {}): void {
    const [ringDirectory, groupDirectory] = [this.newName(), this.newName()];
    const founds = { foundsRing: isFounder, foundsGroup: isFounder };
    this.hosts.set(id, { ringDirectory, groupDirectory, ...founds });
  }

  start(id: string): void {
    this.supervised.add(id);
    const open = (environment: NodeEnvironment) => this.#open(environment);
    if (this.world.nodes.some((node) => node.id === id)) this.world.restart(id, open);
    else this.world.addNode(id, open);
  }

  stop(id: string): void {
    this.supervised.delete(id);
    if (this.world.node(id).state !== 'crashed') this.world.crash(id);
  }

  async #open({ self, transport, fileSystem, clock, random }: NodeEnvironment): Promise<Handle> {
    const host = this.hosts.get(self)!;
    const common = {
      ...{ transport, fileSystem, clock, random, members: this.founders },
      ...{ segmentBytes: 2 ** 16, heartbeatIntervalMs: 200 },
      onProblem: (problem: string) => void this.alerts.push(`${self}: ${problem}`),
    };
    const ring = await openRing({
      ...common,
      directory: host.ringDirectory,
      bootstrap: host.foundsRing,
    });
    const group = await openApplyingMember({
      ...common,
      ...(this.followsRing
        ? { ring }
        : { members: this.founders.includes(self) ? this.founders : [] }),
      name: 'orders',
      directory: host.groupDirectory,
      bootstrap: host.foundsGroup,
      initial: { ids: [] as string[] },
      ...(this.#rule as { execute: typeof add }),
      ...{ snapshotEveryEntries: 20, compactionTailEntries: 5 },
    });
    return { ring, group, pending: new Set() };
  }

  /** Makes one call of any kind on any running host. */
  #call(): void {
    this.world.after(120, () => this.#call());
    const up = [...this.supervised].filter(this.isUp);
    if (up.length > 0) this.callOn(drawOne(this.random, up));
  }

  callOn(
    id: string,
    kind: 'propose' | 'query' | 'readIndex' | 'ready' = drawOne(this.random, [
      'propose',
      'propose',
      'query',
      'readIndex',
      'ready',
    ] as const),
  ): void {
    const { ring, group, pending } = this.on(id);
    const name = `${kind} ${this.newName()} on ${id}`;
    const last = Math.max(-1, ...this.ledger.keys());
    const lastCommand = this.ledger.get(last);
    const calls = {
      propose: async () => {
        const position = (await group.propose(name)) - 1;
        const other = this.ledger.get(position);
        if (other) this.violate(`'${other}' is lost: '${name}' was acknowledged in its place`);
        this.ledger.set(position, name);
      },
      query: async () => {
        const { ids } = await group.query();
        if (ids[last] !== lastCommand) this.violate(`${name} lacks '${lastCommand}'`);
      },
      // Without a ring, a removed member's readIndex waits until it is added again.
      readIndex: async () => this.followsRing && group.readIndex(),
      ready: () => ring.ready(),
    };

    pending.add(name);
    const wasHealthy = this.healthy.has(id);
    void calls[kind]()
      .catch((error) => {
        const isPassedOn = this.retired.has(id) && (kind === 'propose' || kind === 'query');
        const isExcused = !isPassedOn && (!wasHealthy || !this.healthy.has(id));
        if (!isExcused || !/^RAFT_/.test(error.code)) this.violate(`${name} failed: ${error}`);
      })
      .finally(() => pending.delete(name));
  }

  /** Crashes or isolates one host at a time. */
  #disturb(): void {
    const { world, random } = this;
    const lastsMs = 200 + 3_500 * random() ** 2;
    world.after(lastsMs + 4_000 * random(), () => this.#disturb());
    const victims = [...this.supervised].filter((id) => this.isUp(id) && this.mayDisturb(id));
    if (victims.length === 0) return;

    const id = drawOne(random, victims);
    this.faults += 1;
    if (random() < 0.6 || world.nodes.length === 1) {
      world.crash(id);
      world.after(lastsMs, () => {
        if (this.supervised.has(id) && world.node(id).state === 'crashed') this.start(id);
      });
    } else {
      world.partition([[id], world.nodes.map((node) => node.id).filter((each) => each !== id)]);
      world.after(lastsMs, () => world.heal());
    }
  }
}
