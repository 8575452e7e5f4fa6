/** Injects faults until stopped, then heals everything. */
import type { RaftStatus } from '@ds/raft';
import type { NodeHandle, Random, World } from '@ds/sim';
import { KvError } from '../../src/errors.ts';
import type { KvNode } from '../../src/node/kv-node.ts';
import { changeMembers } from '../../src/node/member-changes.ts';
import type { Operator } from './operator.ts';
import { FAULT_KINDS, type FaultKind, type Swarm } from './swarm.ts';

/** The handle that a server's factory returns. */
export interface ServerHandle extends NodeHandle {
  readonly node: KvNode;
}

/** Longer than a leader lasts without a quorum, and than the election timeout. */
const UNSEAT_MS = 350;
/** The smallest cluster that tolerates a failure. */
const LEAST_VOTERS = 3;
/** Shorter than a candidate's election timeout. */
const HELD_UP_MS = 140;

export class FaultInjector {
  readonly #world: World;
  readonly #random: Random;
  readonly #swarm: Swarm;
  readonly #servers: readonly string[];
  readonly #clients: readonly string[];
  readonly #operator: Operator;
  readonly counts: Record<FaultKind, number>;
  /** Completed membership changes. */
  memberChanges = 0;
  #stopped = false;

  constructor(
    world: World,
    swarm: Swarm,
    {
      servers,
      clients,
      operator,
    }: {
      readonly servers: readonly string[];
      readonly clients: readonly string[];
      readonly operator: Operator;
    },
  ) {
    this.#operator = operator;
    this.#world = world;
    this.#random = world.fork('faults');
    this.#swarm = swarm;
    this.#servers = servers;
    this.#clients = clients;
    this.counts = Object.fromEntries(FAULT_KINDS.map((kind) => [kind, 0])) as Record<
      FaultKind,
      number
    >;
  }

  start(): void {
    const delayMs = this.#random() * 2 * this.#swarm.faultEveryMs;
    this.#world.after(delayMs, () => {
      if (this.#stopped) return;
      const kind = this.#drawKind();
      this.counts[kind] += 1;
      this.#actions[kind]();
      this.start();
    });
  }

  /** Ends all faults: heals the network, stops message loss and restarts every server. */
  stop(): void {
    this.#stopped = true;
    this.#world.heal();
    this.#world.configureNetwork({ loss: 0, duplicate: 0, reorder: 0 });
    this.#world.configureDisks(this.#swarm.disk);
    for (const id of this.#servers) this.#bringBack(id);
  }

  readonly #actions: Readonly<Record<FaultKind, () => void>> = {
    'power-cut': () => this.#crash(this.#draw(this.#servers), 'random'),
    kill: () => this.#crash(this.#draw(this.#servers), 'process'),
    'leader-power-cut': () => this.#crash(this.#leader() ?? this.#draw(this.#servers), 'random'),
    'cluster-power-cut': () => {
      for (const id of this.#servers) this.#crash(id, 'random');
    },
    pause: () => this.#pause(this.#draw(this.#servers)),
    'leader-pause': () => this.#pause(this.#leader() ?? this.#draw(this.#servers)),
    partition: () => this.#partition(),
    'one-way-block': () => this.#world.block(this.#draw(this.#servers), this.#draw(this.#servers)),
    'cut-off-leader': () => this.#cutOff(this.#leader()),
    'swing-voter': () => this.#swingVoter(),
    'figure-8': () => this.#figureEight(),
    'change-members': () => this.#changeMembers(),
    'hanging-disk': () => this.#hangDisk(this.#leader() ?? this.#draw(this.#servers)),
    suspend: () => this.#suspend(this.#leader() ?? this.#draw(this.#servers)),
    'lost-disk': () => this.#loseDisk(this.#draw(this.#servers)),
    heal: () => this.#world.heal(),
  };

  #crash(id: string, disk: 'random' | 'process'): void {
    this.#world.crash(id, { disk });
    // Half restart almost immediately, to test the recovery of their most recent state.
    const downMs = this.#random() < 0.5 ? this.#random() * 40 : this.#random() * 1_500;
    this.#world.after(downMs, () => this.#bringBack(id));
  }

  /**
   * Two sides of a partition request one voter's vote in the same term. The first candidate's
   * request is delayed, the second is elected, the voter restarts, and then the first request
   * arrives.
   */
  #swingVoter(): void {
    const voter = this.#draw(this.#servers);
    const others = this.#servers.filter((id) => id !== voter);
    const half = others.length / 2;
    this.#world.partition([others.slice(0, half), others.slice(half)]);
    let first: { readonly term: number; readonly untilMs: number } | undefined;
    let unseatedMs = Number.NEGATIVE_INFINITY;
    const inRole = (role: RaftStatus['role']): string | undefined =>
      others.find((id) => this.#statusOf(id)?.role === role);
    this.#watch(2_500, () => {
      const { now } = this.#world;
      const [candidate, elected] = [inRole('candidate'), inRole('leader')];
      if (first !== undefined && now < first.untilMs) {
        if (elected === undefined || this.#statusOf(elected)?.term !== first.term) return true;
        this.#world.block(elected, voter);
        this.#world.crash(voter, { disk: 'process' });
        this.#world.after(1, () => this.#bringBack(voter));
        this.#world.after(2 * HELD_UP_MS, () => this.#world.heal());
        return false;
      }
      if (candidate !== undefined) {
        first = { term: this.#statusOf(candidate)!.term, untilMs: now + HELD_UP_MS };
        this.#world.link(candidate, voter).clog(HELD_UP_MS);
      } else if ((elected ?? this.#leader()) !== undefined && now - unseatedMs > 2 * UNSEAT_MS) {
        // Without the voter neither side has a majority, so the leader steps down.
        unseatedMs = now;
        this.#world.crash(voter, { disk: 'process' });
        this.#world.after(UNSEAT_MS, () => this.#bringBack(voter));
      }
      return true;
    });
  }

  /**
   * Approximates Figure 8 of the Raft paper: leader (a) appends locally and crashes; leader (b)
   * appends only its first entry; (a) returns and crashes as soon as it commits; then (b) returns.
   */
  #figureEight(): void {
    const first = this.#leader();
    if (first === undefined) return;
    const others = this.#servers.filter((id) => id !== first);
    this.#world.partition([[first, ...this.#clients], others]);
    const kill = (id: string): void => this.#world.crash(id, { disk: 'process' });
    let second: string | undefined;
    let committed = Number.POSITIVE_INFINITY;
    this.#watch(4_000, () => {
      if (second === undefined) {
        second = others.find((id) => this.#statusOf(id)?.role === 'leader');
        if (second === undefined) return true;
        kill(second);
        committed = this.#statusOf(first)?.commitIndex ?? Number.POSITIVE_INFINITY;
        kill(first);
        this.#world.heal();
        this.#bringBack(first);
        return true;
      }
      const status = this.#statusOf(first);
      if (status === undefined || status.commitIndex <= committed) return true;
      kill(first);
      this.#bringBack(second);
      this.#world.after(600, () => this.#bringBack(first));
      return false;
    });
    this.#world.after(4_000, () => {
      for (const id of this.#servers) this.#bringBack(id);
    });
  }

  /** Asks the leader to add or remove a server, possibly itself. */
  #changeMembers(): void {
    const leader = this.#leader();
    // Do not interfere with the operator's changes.
    if (leader === undefined || !this.#operator.isIdle) return;
    const id = this.#draw(this.#servers);
    const { voters } = this.#statusOf(leader)!.configuration;
    const isIn = voters.includes(id);
    if (isIn && voters.length <= LEAST_VOTERS) return;
    const leaves = this.#random() < 0.7 ? 'remove' : 'learner';
    const { node } = this.#world.node<ServerHandle>(leader).handle;
    changeMembers(node.membership, [{ type: isIn ? leaves : 'voter', id }]).then(
      () => {
        this.memberChanges += 1;
      },
      (error) => {
        if (!(error instanceof KvError)) throw error;
      },
    );
  }

  /** Polls every 0.5 ms, for at most `forMs` or until faults end. */
  #watch(forMs: number, look: () => boolean): void {
    if (forMs <= 0 || this.#stopped || !look()) return;
    this.#world.after(0.5, () => this.#watch(forMs - 0.5, look));
  }

  #statusOf(id: string): RaftStatus | undefined {
    const node = this.#world.node<ServerHandle>(id);
    return node.state === 'running' ? node.handle.node.raftStatus() : undefined;
  }

  #bringBack(id: string): void {
    const { state } = this.#world.node(id);
    if (state === 'paused') this.#world.resume(id);
    if (state === 'crashed' || state === 'stopped') this.#world.restart(id);
  }

  #pause(id: string): void {
    this.#world.pause(id);
    this.#resumeLater(id);
  }

  /** Like a pause, but the monotonic clock stops too. */
  #suspend(id: string): void {
    if (this.#world.node(id).state !== 'running') return;
    this.#world.suspend(id);
    this.#resumeLater(id);
  }

  #resumeLater(id: string): void {
    this.#world.after(this.#random() * 1_500, () => {
      if (this.#world.node(id).state === 'paused') this.#world.resume(id);
    });
  }

  /** Stalls all syncs for a while. */
  #hangDisk(id: string): void {
    const { disk } = this.#world.node(id);
    const hangMs = 150 + this.#random() * 2_000;
    disk.configure({ sync: { minMs: hangMs, meanMs: hangMs, maxMs: hangMs } });
    this.#world.after(hangMs, () => disk.configure(this.#swarm.disk));
  }

  /**
   * Restarts a server with an empty disk, then removes and re-adds it. Acknowledged writes survive
   * one such loss at a time, so the next waits until this one is repaired.
   */
  #loseDisk(id: string): void {
    const leader = this.#leader();
    if (leader === undefined || !this.#operator.isIdle) return;
    const { members, configuration } = this.#statusOf(leader)!;
    if (!members.includes(id) || configuration.voters.length < LEAST_VOTERS) return;
    this.#world.crash(id, { disk: 'lost' });
    this.#world.after(this.#random() * 500, () => this.#bringBack(id));
    this.#operator.change({ type: 'remove', id }, { type: 'voter', id });
  }

  #partition(): void {
    const groups: string[][] = [[], []];
    for (const id of [...this.#servers, ...this.#clients])
      groups[this.#random() < 0.5 ? 0 : 1]!.push(id);
    this.#world.partition(groups);
  }

  /** Partitions the leader together with some clients. */
  #cutOff(leader: string | undefined): void {
    if (leader === undefined) return;
    const with_ = this.#clients.filter(() => this.#random() < 0.5);
    const others = [...this.#servers, ...this.#clients];
    this.#world.partition([
      [leader, ...with_],
      others.filter((id) => id !== leader && !with_.includes(id)),
    ]);
  }

  #leader(): string | undefined {
    return this.#servers.find((id) => this.#statusOf(id)?.role === 'leader');
  }

  #drawKind(): FaultKind {
    const { faults } = this.#swarm;
    let left = this.#random() * FAULT_KINDS.reduce((sum, kind) => sum + faults[kind], 0);
    return FAULT_KINDS.find((kind) => (left -= faults[kind]) < 0) ?? 'heal';
  }

  #draw(ids: readonly string[]): string {
    return ids[Math.floor(this.#random() * ids.length)]!;
  }
}
