import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import type { Transport } from '@ds/transport';
import { MemoryNetwork } from '@ds/transport/memory';
import { type Gossip, type GossipError, type GossipOptions, openGossip } from '../../src/index.ts';

export type TestNode = Gossip & { readonly transport: Transport };

/** Nodes with the local preset on an in-memory network, with `a` as the seed. */
export class Cluster {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock, latencyMs: 1 });
  readonly problems: GossipError[] = [];
  readonly #random = seededRandom(1);

  async start(id: string, options: Partial<GossipOptions> = {}): Promise<TestNode> {
    const transport = options.transport ?? this.network.join(id);
    const gossip = await openGossip({
      cluster: 'shop',
      seeds: ['a'],
      preset: 'local',
      clock: this.clock,
      random: this.#random,
      onProblem: (problem) => this.problems.push(problem),
      ...options,
      transport,
    });
    return Object.assign(gossip, { transport });
  }

  async startAll<const Ids extends readonly string[]>(
    ids: Ids,
    options: Partial<GossipOptions> = {},
  ): Promise<{ [I in keyof Ids]: TestNode }> {
    const nodes = await Promise.all(ids.map((id) => this.start(id, options)));
    this.run(2_000);
    return nodes as { [I in keyof Ids]: TestNode };
  }

  run(ms: number): void {
    this.clock.advance(ms);
  }
}

export function ids(node: Gossip): string {
  return node
    .members()
    .map(({ id }) => id)
    .join('');
}

export function record(id: string, fields: object = {}): object {
  return {
    id,
    incarnation: 0,
    boot: 1,
    state: 'alive',
    address: null,
    metadata: '{}',
    accuser: null,
    ...fields,
  };
}

export function message(fields: object = {}): object {
  return {
    version: 1,
    cluster: 'shop',
    body: { type: 'gossip' },
    records: [],
    broadcasts: [],
    ...fields,
  };
}
