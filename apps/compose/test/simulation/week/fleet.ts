/**
 * The shop's processes, and what an operator or an accident does to them. The procedures are those of
 * Raft's runbook. Each is an async function that waits in simulated time, so they can overlap.
 */
import { backupRaftGroup, restoreRaftBackup } from '@ds/raft';
import { drawOne, type NodeEnvironment, type SimNode, type World } from '@ds/sim';
import { codeOf } from '../../../src/storefront.ts';
import { founders, openNode } from '../../../tutorial/node.ts';
import { openWeb } from '../../../tutorial/web.ts';
import { openLaterNode } from './later-node.ts';
import type { LaterDb, Release } from './later-rules.ts';
import type { Ledger } from './ledger.ts';

export type ShopNode = Awaited<ReturnType<typeof openNode>>;
export type Web = Awaited<ReturnType<typeof openWeb>> & { db: LaterDb };

export interface Backup {
  readonly beganMs: number;
  readonly chunks: readonly Uint8Array[];
}

const WEB_PROCESSES = 2;
const POLL_MS = 100;
/** The errors after which a load balancer or a customer repeats a request. */
const TRANSIENT = /^(ECONNRESET|\w+_CLOSED|RATELIMIT_UNAVAILABLE)$/;

/** Whether a client has met the group that a restore has founded in place of its own. */
function isOfAnotherGroup(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return codeOf(error) === 'RAFT_WRONG_IDENTITY' || isOfAnotherGroup(error.cause);
}

export class Fleet {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #random: () => number;
  /** The current nodes, each with the release that it runs. */
  readonly #releases = new Map<string, Release>(founders.map((id) => [id, 1]));
  readonly #webs = new Set<string>();
  /** The processes that a procedure is working on. */
  readonly #busy = new Set<string>();
  /** Aborts the calls in flight of each process. */
  readonly #calls = new Map<string, Set<() => void>>();
  /** The release that a new or restarted node gets, and the newest that any node has had. */
  #deployed: Release = 1;
  #newest: Release = 1;
  #websStarting = 0;
  #lastName = 0;

  constructor(world: World, ledger: Ledger) {
    this.#world = world;
    this.#ledger = ledger;
    this.#random = world.fork('fleet');
  }

  get nodes(): string[] {
    return [...this.#releases.keys()];
  }

  get oldestRelease(): number {
    return Math.min(...this.#releases.values());
  }

  /** Whether some node has the code for every saga that was ever started. */
  get hasNewestRelease(): boolean {
    return [...this.#releases.values()].includes(this.#newest);
  }

  async found(): Promise<void> {
    await Promise.all(founders.map((id) => this.#start(id, true)));
    await Promise.all(Array.from({ length: WEB_PROCESSES }, () => this.#startWeb()));
  }

  /** Restarts up to `count` nodes with `release`, one at a time, and then the web processes. */
  async deploy(release: Release, count: number): Promise<void> {
    this.#deployed = release;
    for (let done = 0; done < count; done += 1) {
      const outdated = () => this.nodes.filter((id) => this.#releases.get(id) !== release);
      const isDone = await this.#withOneOf(outdated, async (id) => {
        const endAbsence = this.#ledger.beginAbsence('plan');
        await this.#stop(id);
        await this.sleep(500 * this.#random());
        await this.#start(id);
        endAbsence();
      });
      if (!isDone) break;
    }
    await this.#replaceWebs();
  }

  /** Ends a node by `kill -9` or a power loss. Its supervisor restarts the same release. */
  async killNode(): Promise<void> {
    await this.#withOneOf(
      () => this.nodes,
      async (id) => {
        const endAbsence = this.#ledger.beginAbsence('crash');
        this.#end(id, drawOne(this.#random, ['process', 'random']));
        await this.sleep(drawOne(this.#random, [100, 1_500, 6_000]));
        await this.#start(id, false, this.#releases.get(id));
        endAbsence();
      },
    );
  }

  async killWeb(): Promise<void> {
    await this.#withOneOf(
      () => [...this.#webs],
      async (id) => {
        this.#webs.delete(id);
        this.#end(id, 'process');
        await this.#startWeb();
      },
    );
  }

  /** Adds a node, and then retires another. */
  async replaceNode(): Promise<void> {
    const added = `node-${++this.#lastName}`;
    const endJoin = this.#ledger.beginAbsence('plan');
    await this.#holding([added], () => this.#start(added));
    endJoin();

    await this.#withOneOf(
      () => this.nodes.filter((id) => id !== added),
      async (id) => {
        const endAbsence = this.#ledger.beginAbsence('plan');
        await this.callNode(({ ring }) => ring.remove(id));
        await this.#stop(id);
        this.#releases.delete(id);
        this.#noteRollback();
        endAbsence();
      },
    );
  }

  /** A node dies with its disk, is retired, and joins again under its name. */
  async loseDisk(): Promise<void> {
    await this.#withOneOf(
      () => this.nodes,
      async (id) => {
        const endAbsence = this.#ledger.beginAbsence('crash');
        this.#end(id, 'lost');
        await this.sleep(3_000 * this.#random());
        await this.callNode(({ ring }) => ring.remove(id));
        await this.#start(id);
        endAbsence();
      },
    );
  }

  /** Runs a job like `ds-raft backup`, and again if it fails, as it may when a node stops. */
  async backUp(): Promise<Backup> {
    for (;;) {
      const id = `backup-${++this.#lastName}`;
      const beganMs = this.#world.now;
      const job = this.#world.addNode(id, ({ transport, clock, random }) => {
        const options = { transport, clock, random, members: this.nodes, name: ['shop', 'sagas'] };
        return Array.fromAsync(backupRaftGroup(options)).catch((error) => {
          if (codeOf(error) !== 'RAFT_TRANSFER_FAILED') throw error;
        });
      });
      await this.#untilRunning(job);
      const chunks = job.handle;
      this.#end(id, 'process');
      if (chunks) return { beganMs, chunks };
    }
  }

  /**
   * Replaces all data with a backup, on the founders. The web processes keep calling meanwhile.
   * @returns the number of acknowledgements that are lost
   */
  async restore({ beganMs, chunks }: Backup): Promise<number> {
    await this.until(() => this.nodes.every((id) => !this.#busy.has(id)));
    let forgotten = 0;
    await this.#holding([...this.nodes, ...founders], async () => {
      const endAbsence = this.#ledger.beginAbsence('restore');
      await Promise.all(this.nodes.map((id) => this.#stop(id)));
      await this.sleep(POLL_MS);
      forgotten = this.#ledger.forgetSince(beganMs);
      for (const id of founders) this.#world.node(id).disk.crash('lost');

      const self = drawOne(this.#random, founders);
      const directory = { shop: `data/${self}/shop`, sagas: `data/${self}/sagas` };
      const target = { read: () => chunks, directory, self, members: founders };
      await this.#untilRunning(
        this.#world.restart(self, ({ fileSystem, clock, random }) =>
          restoreRaftBackup({ ...target, fileSystem, clock, random }),
        ),
      );
      this.#end(self, 'process');

      for (const id of this.nodes) if (!founders.includes(id)) this.#releases.delete(id);
      await Promise.all(founders.map((id) => this.#start(id, 'ring')));
      endAbsence();
    });
    await this.until(() => this.#websStarting === 0);
    await this.#replaceWebs();
    return forgotten;
  }

  /** A paused process has no heartbeats to simulate. Its timers that fell due fire when it resumes. */
  async skip(ms: number): Promise<void> {
    const processes = [...this.nodes, ...this.#webs];
    for (const id of processes) this.#world.pause(id);
    await this.sleep(ms);
    for (const id of processes) this.#world.resume(id);
  }

  /** Handles a request in a random web process, and in another if that one ends or has no answer. */
  callWeb<T>(handle: (web: Web) => Promise<T>): Promise<T> {
    return this.#call(() => [...this.#webs], handle);
  }

  callNode<T>(handle: (node: ShopNode) => Promise<T>, id?: string): Promise<T> {
    return this.#call(() => (id === undefined ? this.nodes : [id]), handle);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.after(ms, resolve));
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await this.sleep(POLL_MS);
  }

  async #call<Handle, T>(ids: () => string[], handle: (handle: Handle) => Promise<T>): Promise<T> {
    for (; ; await this.sleep(5 * POLL_MS)) {
      const running = ids().filter((id) => this.#world.node(id).state === 'running');
      if (running.length === 0) continue;
      const id = drawOne(this.#random, running);
      const calls = this.#calls.getOrInsertComputed(id, () => new Set());
      const { promise: ended, reject } = Promise.withResolvers<never>();
      const abort = () => reject(Object.assign(new Error(`${id} ended`), { code: 'ECONNRESET' }));
      calls.add(abort);
      try {
        return await Promise.race([ended, handle(this.#world.node<Handle>(id).handle)]);
      } catch (error) {
        if (!TRANSIENT.test(codeOf(error) ?? '') && !isOfAnotherGroup(error)) throw error;
      } finally {
        calls.delete(abort);
      }
    }
  }

  /** Waits until one of the candidates is free, and works on it. Resolves with false if there is none. */
  async #withOneOf(candidates: () => string[], work: (id: string) => Promise<void>) {
    for (; candidates().length > 0; await this.sleep(POLL_MS)) {
      const free = candidates().filter((id) => !this.#busy.has(id));
      if (free.length === 0) continue;
      const id = drawOne(this.#random, free);
      await this.#holding([id], () => work(id));
      return true;
    }
    return false;
  }

  async #holding(ids: readonly string[], work: () => Promise<void>): Promise<void> {
    for (const id of ids) this.#busy.add(id);
    await work();
    for (const id of ids) this.#busy.delete(id);
  }

  async #start(id: string, bootstrap: boolean | 'ring' = false, release = this.#deployed) {
    const open = ({ transport, clock, random, fileSystem }: NodeEnvironment) => {
      const ports = { transport, clock, random };
      const host = { fileSystem, bootstrap };
      const payments = this.#ledger.payments(clock, random);
      if (release === 1) return openNode(ports, host, payments);
      return openLaterNode(release, this.#ledger.mailer(clock), ports, host, payments);
    };
    this.#releases.set(id, release);
    if (release > this.#newest) this.#newest = release;
    const isKnown = this.#world.nodes.some((node) => node.id === id);
    await this.#untilRunning(
      isKnown ? this.#world.restart<unknown>(id, open) : this.#world.addNode<unknown>(id, open),
    );
    this.#noteRollback();
  }

  #noteRollback(): void {
    if (!this.hasNewestRelease) this.#ledger.rollbacksMs.push(this.#world.now);
  }

  /** A process that meets a restore while it opens fails, and its supervisor starts it again. */
  async #startWeb(): Promise<void> {
    this.#websStarting += 1;
    for (;;) {
      const id = `web-${++this.#lastName}`;
      const web = this.#world.addNode(id, ({ transport, clock, random }) =>
        openWeb({ transport, clock, random }, this.nodes).catch((error) => {
          if (!isOfAnotherGroup(error)) throw error;
        }),
      );
      await this.#untilRunning(web);
      if (web.handle) {
        this.#webs.add(id);
        break;
      }
      this.#end(id, 'process');
    }
    this.#websStarting -= 1;
  }

  async #replaceWebs(): Promise<void> {
    const old = [...this.#webs];
    const replace = async (id: string): Promise<void> => {
      await this.#startWeb();
      this.#webs.delete(id);
      await this.#stop(id);
    };
    while (await this.#withOneOf(() => old.filter((id) => this.#webs.has(id)), replace));
  }

  /** As on SIGTERM, where the tutorial's server gives its parts five seconds to close. */
  async #stop(id: string): Promise<void> {
    const deadline = new AbortController();
    const timer = this.#world.after(5_000, () => deadline.abort());
    const { handle } = this.#world.node<ShopNode | Web>(id);
    await handle.close({ signal: deadline.signal }).catch((error) => {
      if (!deadline.signal.aborted) throw error;
    });
    timer.cancel();
    // The close has resolved within one of the process's own events.
    await this.sleep(0);
    this.#end(id, 'process');
  }

  #end(id: string, disk: 'process' | 'random' | 'lost'): void {
    this.#world.crash(id, { disk });
    for (const abort of this.#calls.get(id) ?? []) abort();
  }

  #untilRunning(node: SimNode): Promise<void> {
    return this.until(() => node.state === 'running');
  }
}
