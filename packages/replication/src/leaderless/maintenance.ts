/**
 * Schedules the background work: heartbeats, recovery, view changes, hint delivery and repair.
 *
 * Invariant: at most one task of each kind runs, and a failed one is retried at the next heartbeat.
 */
import { deadline, type Timer } from '@ds/clock';
import { jitterMs, waitUnless } from '@ds/internal';
import type { AntiEntropy } from './anti-entropy.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import type { LocalNode } from './node.ts';
import type { Peers } from './peers.ts';
import type { SetAside } from './set-aside.ts';
import type { TombstoneCollector } from './tombstones.ts';
import type { ViewChanges } from './view-changes.ts';

/** For how long after its start an overdue collection of tombstones holds up deletes. */
const OVERDUE_WAIT_MS = 1_000;

interface Tasks {
  readonly antiEntropy: AntiEntropy;
  readonly hints: HintedHandoff;
  readonly collector: TombstoneCollector;
  readonly views: ViewChanges;
  readonly setAside: SetAside;
}

export class Maintenance {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #tasks: Tasks;
  readonly #running = new Set<string>();
  #timer: Timer | undefined;
  #repairAt: number;
  /** Whether the node had tombstones at its start, and has not begun to collect them. */
  #isCollectionOverdue: boolean;
  /** Set while that collection holds up deletes. */
  #overdueCollection: Promise<void> | undefined;
  #announced = '';

  constructor(node: LocalNode, peers: Peers, tasks: Tasks) {
    this.#node = node;
    this.#peers = peers;
    this.#tasks = tasks;
    const { clock, antiEntropyIntervalMs, random } = node.settings;
    this.#repairAt = clock.monotonic() + jitterMs(antiEntropyIntervalMs, random);
    this.#isCollectionOverdue = node.replica.metadata.tombstones > 0;
  }

  start(): void {
    this.#node.listeners.add(() => this.#announce());
    this.#announce();
    this.#schedule();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /**
   * What a delete waits for before it returns. A process may close right after its work, and a close
   * abandons the collection. A job that deletes a key in each run would then keep all its tombstones.
   */
  overdueCollection(): Promise<void> | undefined {
    this.#collectIfOverdue();
    return this.#overdueCollection;
  }

  /** One round with every reachable node. Throws the first failure after trying all. */
  async repair(): Promise<void> {
    const { hints, antiEntropy, collector } = this.#tasks;
    await hints.deliver();
    let round = await antiEntropy.exchangeWithAll();
    // What the last peer contributed has yet to reach the first.
    if ([...round.exchanges.values()].some(({ repaired }) => repaired > 0)) {
      round = await antiEntropy.exchangeWithAll();
    }
    if (round.errors.length > 0) throw round.errors[0];
    await collector.collect();
  }

  #schedule(): void {
    const { clock, tickMs, antiEntropyIntervalMs } = this.#node.settings;
    this.#timer = clock.setTimer(Math.min(tickMs, antiEntropyIntervalMs), () => {
      this.#schedule();
      this.#tick();
    });
  }

  /** Tells the peers of a new state or membership without waiting for the next heartbeat. */
  #announce(): void {
    const node = this.#node;
    const { generation, metadata } = node.replica;
    const summary = `${node.state} ${node.usable} ${generation > 0} ${metadata.membership}`;
    if (summary === this.#announced || node.state === 'closed') return;
    this.#announced = summary;
    // A failure is recorded as the peer's problem, and heartbeats try again.
    void Promise.allSettled(
      this.#peers.others().map((id) => this.#peers.call(id, 'ping', null)),
    ).then(() => this.#catchUp());
  }

  #tick(): void {
    const node = this.#node;
    const { clock, tickMs, antiEntropyIntervalMs } = node.settings;
    node.stopWaiting();
    node.rewindTime();
    for (const id of this.#peers.others()) {
      const silent = clock.monotonic() - this.#peers.heardAt(id) >= tickMs;
      if (silent || !this.#peers.isReady(id)) this.#peers.probe(id);
    }
    this.#catchUp();
    if (node.replica.metadata.hints > 0 && node.isMember && node.usable) {
      this.#run('hints', () => this.#tasks.hints.deliver());
    }
    if (node.ready && clock.monotonic() >= this.#repairAt) {
      this.#run('repair', () =>
        this.repair().finally(() => {
          this.#repairAt = clock.monotonic() + antiEntropyIntervalMs;
        }),
      );
    }
  }

  #catchUp(): void {
    const node = this.#node;
    const { views, setAside } = this.#tasks;
    const { metadata } = node.replica;
    if (node.membership.origin === '') return;
    if (views.isInitialDue) this.#run('initial-view', () => views.proposeInitial());
    this.#run('catch-up', async () => {
      if (metadata.joining !== '') return setAside.leaveInstallation();
      if (node.hasMissedCollection) await setAside.dropCollectedValues();
      if (node.usable) await views.advance();
    });
    // A removed node hands over its data once. A write that was in flight at the removal can store
    // a hint after that, so remaining hints make another handover due.
    const hasStrayHints = !node.isMember && metadata.hints > 0;
    const isHandoverDue = metadata.cleaned !== node.placement.id || hasStrayHints;
    // A handover waits for other replicas, and must not hold up the next change.
    if (node.usable && node.membership.views.length === 1 && isHandoverDue) {
      this.#run('handover', () => setAside.handOverStrayKeys());
    }
    this.#collectIfOverdue();
  }

  /**
   * Collects the tombstones of earlier runs as soon as every node is ready. A node that never runs
   * for `antiEntropyIntervalMs` would otherwise keep them forever. A close abandons the round.
   */
  #collectIfOverdue(): void {
    if (!this.#isCollectionOverdue) return;
    if (!this.#node.placement.nodes.every((id) => this.#peers.isReady(id))) return;
    this.#isCollectionOverdue = false;
    this.#run('repair', () => {
      const collected = this.#tasks.collector.collect();
      const limit = deadline(this.#node.settings.clock, OVERDUE_WAIT_MS);
      this.#overdueCollection = waitUnless(limit.signal, Promise.allSettled([collected])).then(
        () => {
          limit[Symbol.dispose]();
          this.#overdueCollection = undefined;
        },
      );
      return collected;
    });
  }

  #run(name: string, task: () => Promise<void>): void {
    const node = this.#node;
    if (this.#running.has(name) || node.state === 'closed' || node.state === 'failed') return;
    this.#running.add(name);
    void task()
      .catch((error) => node.report(error))
      .then(() => this.#running.delete(name));
  }
}
