/** Runs the commands of `ds-cluster` on one member of a simulated cluster. */

import type { Call, Progress } from '../../src/operator/admin/admin-protocol.ts';
import { OPERATIONS, type Operations } from '../../src/operator/admin/cluster-operations.ts';
import { reportOf } from '../../src/operator/admin/health.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

export type Given<Name extends keyof Operations> = Parameters<Operations[Name]>[0];

export class Operator {
  readonly id: string;
  readonly progress: Progress[] = [];
  readonly #cluster: SimulatedCluster;
  readonly #stallTimeoutMs: number;

  constructor(cluster: SimulatedCluster, id: string, stallTimeoutMs = 20_000) {
    this.#cluster = cluster;
    this.id = id;
    this.#stallTimeoutMs = stallTimeoutMs;
  }

  async run<Name extends keyof Operations>(
    name: Name,
    given: Given<Name>,
    signal?: AbortSignal,
  ): Promise<unknown> {
    return this.#cluster.run<unknown>(OPERATIONS[name](given as never, await this.#call(signal)));
  }

  async problems(): Promise<readonly string[]> {
    const { cluster, clock, signal } = await this.#call();
    return (await this.#cluster.run(reportOf(cluster, clock, signal))).problems;
  }

  /** Runs the forced recoveries that `status` names. */
  async followRemedies(): Promise<void> {
    const text = (await this.problems()).join('\n');
    for (const [, store, member] of text.matchAll(/`ds-cluster promote (\S+) (\S+) --force`/g)) {
      await this.run('promote', { store: store!, member: member!, force: true });
    }
    for (const [, store] of text.matchAll(/`ds-cluster repair (\S+) --accept-data-loss`/g)) {
      await this.run('repair', { store: store!, acceptDataLoss: true });
    }
  }

  async #call(signal: AbortSignal = new AbortController().signal): Promise<Call> {
    const cluster = await this.#cluster.member(this.id);
    const { clock } = (await storeHostOf(cluster)).parts;
    const emit = async (item: unknown) => void this.progress.push(item as Progress);
    const digest = (): never => {
      throw new Error('this operator restores nothing');
    };
    return { cluster, clock, signal, stallTimeoutMs: this.#stallTimeoutMs, emit, digest };
  }
}
