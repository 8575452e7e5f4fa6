/**
 * The faults that need bookkeeping: lost and full disks, restored backups, and membership changes
 * that complete or are undone. One runs
 * at a time, concurrently with the crashes and network faults of `chaos`.
 */
import { drawOne, type Random } from '@ds/sim';
import type { SimulatedCluster } from './cluster.ts';
import type { Disk } from './disk.ts';
import { isExpected, type Workload } from './workload.ts';

/** A call that is repeated until it succeeds, also across crashes of its node. */
interface Task {
  readonly node: string;
  readonly call: () => Promise<unknown>;
  boot?: number | undefined;
}

export class Operator {
  readonly counts = {
    lostDisks: 0,
    restores: 0,
    joins: 0,
    removals: 0,
    undoneChanges: 0,
    fullDisks: 0,
  };
  readonly #cluster: SimulatedCluster;
  readonly #workload: Workload;
  readonly #random: Random;
  readonly #faults: (() => void)[];
  readonly #backups = new Map<string, Disk>();
  #task: Task | undefined;
  #wasFounded = false;

  constructor(cluster: SimulatedCluster, workload: Workload) {
    this.#cluster = cluster;
    this.#workload = workload;
    this.#random = cluster.world.fork('operator');
    const faults = [
      () => this.#loseDisk(),
      () => this.#restore(),
      () => this.#changeView(),
      () => this.#undoChange(),
      () => this.#fillDisk(),
    ];
    this.#faults = faults.filter(() => this.#random() < 0.5);
  }

  /** Takes a backup, starts a fault or continues the recovery from one. */
  step(): void {
    const random = this.#random;
    this.#noteFounding();
    if (random() < 0.1) {
      const id = this.#drawMember();
      if (!this.#backups.has(id) || random() < 0.3) this.#backups.set(id, this.#cluster.backUp(id));
    }
    if (this.#task === undefined && this.#faults.length > 0 && random() < 0.06) {
      drawOne(random, this.#faults)();
    }
    this.#continueTask();
  }

  /** Waits for the recovery from the last fault. */
  finish(): Promise<void> {
    return this.#cluster.until(() => {
      this.#continueTask();
      return this.#task === undefined;
    }, 'a rebuild or a membership change did not complete');
  }

  #loseDisk(): void {
    if (!this.#wasFounded) return;
    this.counts.lostDisks += 1;
    this.#replaceDisk(this.#drawMember());
  }

  #restore(): void {
    const id = this.#drawMember();
    const backup = this.#backups.get(id);
    if (backup === undefined || !this.#wasFounded) return;
    this.counts.restores += 1;
    this.#workload.expectFresh = false;
    this.#replaceDisk(id, backup);
  }

  /** Before all nodes have joined, a lost disk and a node that has yet to join could found a second installation. */
  #noteFounding(): void {
    const cluster = this.#cluster;
    const hasJoined = (id: string): boolean =>
      cluster.isRunning(id) && cluster.node(id).status().installationId !== undefined;
    this.#wasFounded ||= cluster.view.nodes.every(hasJoined);
  }

  #replaceDisk(node: string, backup?: Disk): void {
    const cluster = this.#cluster;
    cluster.replaceDisk(node, backup);
    const call = async (): Promise<void> => {
      await cluster.node(node).repair();
      if (!cluster.isReady(node)) throw NOT_READY;
    };
    this.#task = { node, call };
  }

  #changeView(): void {
    const cluster = this.#cluster;
    const { epoch, nodes } = cluster.view;
    const removed = nodes.length > 3 && this.#random() < 0.7 ? this.#drawMember() : undefined;
    const added = removed === undefined || this.#random() < 0.3 ? [`m${epoch}`] : [];
    const next = [...nodes.filter((id) => id !== removed), ...added];
    // Some changes raise N, and the following one lowers it again.
    const replicas = (cluster.world.seed + epoch) % 3 === 0 ? next.length : undefined;
    const view = { epoch: epoch + 1, nodes: next, replicas };
    for (const id of added) cluster.add(id);
    cluster.view = view;
    this.counts.joins += added.length;
    if (removed !== undefined) this.counts.removals += 1;
    const node = this.#drawMember();
    const call = async (): Promise<void> => {
      await cluster.node(node).setView(view);
      // The data has moved, so the removed node's disk is no longer needed.
      if (removed !== undefined) cluster.retire(removed);
    };
    this.#task = { node, call };
  }

  /** Replaces some nodes, by ones that may never start, and races that with its withdrawal. */
  #undoChange(): void {
    const cluster = this.#cluster;
    const random = this.#random;
    const { epoch, nodes } = cluster.view;
    const first = this.#drawMember();
    if (!cluster.isRunning(first)) return;
    const added = [`x${epoch}`, `y${epoch}`];
    if (random() < 0.7) for (const id of added) cluster.add(id);
    this.counts.undoneChanges += 1;
    // Either outcome is right: the change may complete first, or be cancelled.
    void Promise.allSettled([
      cluster.node(first).setView({ epoch: epoch + 1, nodes: [...nodes.slice(2), ...added] }),
    ]);
    const view = { ...cluster.view, epoch: epoch + 2 };
    cluster.view = view;
    const node = this.#drawMember();
    const atMs = cluster.world.now + 600 * random();
    const call = async (): Promise<void> => {
      if (cluster.world.now < atMs) throw NOT_READY;
      await cluster.node(node).setView(view);
    };
    this.#task = { node, call };
  }

  #fillDisk(): void {
    const cluster = this.#cluster;
    const node = this.#drawMember();
    const untilMs = cluster.world.now + 1_000 * this.#random();
    this.counts.fullDisks += 1;
    cluster.fillDisk(node, true);
    const call = async (): Promise<void> => {
      if (cluster.world.now < untilMs) throw NOT_READY;
      cluster.fillDisk(node, false);
    };
    this.#task = { node, call };
  }

  #continueTask(): void {
    const task = this.#task;
    if (task === undefined || !this.#cluster.isRunning(task.node)) return;
    const { boot } = this.#cluster.world.node(task.node);
    if (task.boot === boot) return;
    task.boot = boot;
    task.call().then(
      () => {
        this.#task = undefined;
        this.#workload.expectFresh = true;
      },
      (error: unknown) => {
        task.boot = undefined;
        if (error !== NOT_READY && !isExpected(error)) this.#workload.failure ??= error;
      },
    );
  }

  #drawMember(): string {
    return drawOne(this.#random, this.#cluster.view.nodes);
  }
}

const NOT_READY = new Error('the task must be repeated');
