/**
 * A simulated operator that adds and removes nodes under faults, retrying until each change
 * completes.
 */
import type { MemberChange } from '@ds/raft';
import type { World } from '@ds/sim';
import type { ServerHandle } from './fault-injector.ts';

/** The response is lost if the leader crashes. */
const ANSWER_WITHIN_MS = 3_000;
const PAUSE_MS = 50;

export class Operator {
  readonly #world: World;
  readonly #servers: readonly string[];
  #work: Promise<void> = Promise.resolve();
  #tasks = 0;
  /** Completed membership changes. */
  done = 0;

  constructor(world: World, servers: readonly string[]) {
    this.#world = world;
    this.#servers = servers;
  }

  get isIdle(): boolean {
    return this.#tasks === 0;
  }

  /** Queues membership changes, to be made in order. */
  change(...changes: readonly MemberChange[]): void {
    this.#tasks += 1;
    this.#work = this.#work.then(async () => {
      for (const change of changes) await this.#insist(change);
      this.#tasks -= 1;
    });
  }

  async #insist(change: MemberChange): Promise<void> {
    for (;;) {
      const answer = this.#leader()
        ?.membership.change([change])
        .then(
          () => true,
          () => false,
        );
      const isDone = await Promise.race([answer, this.#wait(ANSWER_WITHIN_MS)]);
      if (isDone === true) break;
      await this.#wait(PAUSE_MS);
    }
    this.done += 1;
  }

  #leader(): ServerHandle['node'] | undefined {
    return this.#servers
      .map((id) => this.#world.node<ServerHandle>(id))
      .filter(({ state }) => state === 'running')
      .map(({ handle }) => handle.node)
      .filter((node) => node.raftStatus().role === 'leader')
      .sort((a, b) => b.raftStatus().term - a.raftStatus().term)[0];
  }

  #wait(ms: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.after(ms, resolve);
    });
  }
}
