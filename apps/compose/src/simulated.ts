/** Runs the nodes and the web processes in the simulator, with its network, disks and clocks. */
import { type NodeEnvironment, World } from '@ds/sim';
import type { Deployment } from './deployment.ts';
import { openNode, type ShopNode } from './node.ts';
import { Shop } from './shop.ts';
import { Storefront } from './storefront.ts';
import { openWeb, type WebProcess } from './web.ts';

export class Simulated implements Deployment {
  readonly #world: World;
  readonly #onProblem: (problem: string) => void;

  constructor(seed: number, onProblem: (problem: string) => void) {
    this.#world = new World({ seed });
    this.#onProblem = onProblem;
  }

  async start(id: string, options?: { readonly init?: boolean }): Promise<void> {
    const world = this.#world;
    const onProblem = this.#onProblem;
    const open = (host: NodeEnvironment): Promise<ShopNode> =>
      openNode({ ...host, directory: 'data', bootstrap: options?.init ?? false, onProblem });
    if (world.nodes.some((node) => node.id === id)) world.restart(id, open);
    else world.addNode(id, open);
    await this.#untilRunning(id);
  }

  async startWeb(id: string): Promise<void> {
    this.#world.addNode(id, (host) => openWeb({ ...host, onProblem: this.#onProblem }));
    await this.#untilRunning(id);
  }

  async #untilRunning(id: string): Promise<void> {
    while (this.#world.node(id).state !== 'running') await this.sleep(50);
  }

  async kill(id: string): Promise<void> {
    this.#world.crash(id);
  }

  async stop(id: string): Promise<void> {
    await this.#world.node<ShopNode | WebProcess>(id).handle.close();
    this.#world.crash(id);
  }

  shop(id: string): Shop {
    return new Shop(this.#world.node<ShopNode>(id).handle);
  }

  storefront(id: string): Storefront {
    return new Storefront(this.#world.node<WebProcess>(id).handle);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.after(ms, resolve));
  }

  run<T>(work: Promise<T>): Promise<T> {
    return runUntilSettled(this.#world, work);
  }

  close(): Promise<void> {
    return this.#world.close();
  }
}

export async function runUntilSettled<T>(world: World, work: Promise<T>): Promise<T> {
  let isSettled = false;
  const settle = (): void => {
    isSettled = true;
  };
  work.then(settle, settle);
  await world.runUntil(() => isSettled, { withinMs: 120_000 });
  return work;
}
