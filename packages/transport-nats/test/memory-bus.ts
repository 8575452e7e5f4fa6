/** Runs the protocol without a server: the test decides which packets arrive, and when. */
import { createHash } from 'node:crypto';
import { ManualClock } from '@ds/clock/memory';
import { type Channel, ChannelTable, type PeerEvent } from '@ds/transport';
import type { NatsTransportError, NatsTransportOptions } from '../src/index.ts';
import { resolveOptions } from '../src/options.ts';
import { Peering } from '../src/peering.ts';
import { Problems } from '../src/problems.ts';
import { natsPermissions } from '../src/subjects.ts';

export const KEY: Uint8Array = new Uint8Array(16).fill(1);

export interface Published {
  readonly subject: string;
  readonly packet: Buffer;
}

export interface BusNode {
  readonly peering: Peering;
  readonly problems: Problems;
  readonly channel: Channel<unknown>;
  readonly received: unknown[];
  readonly events: PeerEvent[];
  readonly reported: NatsTransportError[];
  /** The drop counts that are not zero. */
  drops(): Record<string, number>;
}

export class MemoryBus {
  readonly clock: ManualClock = new ManualClock();
  /** Published and not yet delivered. */
  readonly queue: Published[] = [];
  readonly history: Published[] = [];
  maxPayloadBytes = 1_024;
  readonly #subscribers = new Map<BusNode, string[]>();
  #draws = 0;

  join(self: string, more: Partial<NatsTransportOptions> = {}): BusNode {
    const reported: NatsTransportError[] = [];
    const options = resolveOptions({
      self,
      cluster: 'test',
      key: KEY,
      servers: 'unused',
      clock: this.clock,
      onProblem: (error) => reported.push(error),
      ...more,
    });
    const problems = new Problems(options);
    const table = new ChannelTable({
      maxMessageBytes: options.maxMessageBytes,
      submit: (to, ...rest) => peering.sessionWith(to)?.submit(...rest) ?? 'unreachable',
    });
    const wire = {
      publish: (subject: string, packet: Buffer) => {
        for (const list of [this.queue, this.history]) list.push({ subject, packet });
      },
      maxPayloadBytes: () => this.maxPayloadBytes,
      checkServer: () => true,
      randomBytes: (length: number) =>
        createHash('sha256')
          .update(`${this.#draws++}`)
          .digest()
          .subarray(0, length),
    };
    const peering: Peering = new Peering(options, wire, table, problems);
    const node: BusNode = {
      peering,
      problems,
      channel: table.open('test', (plain) => plain),
      received: [],
      events: [],
      reported,
      drops: () => Object.fromEntries(Object.entries(problems.counts()).filter(([, n]) => n > 0)),
    };
    node.channel.onMessage((_, message) => node.received.push(message));
    table.onPeer((event) => node.events.push(event));
    const { subscribe } = natsPermissions({ cluster: options.cluster, self });
    this.#subscribers.set(
      node,
      subscribe.map((pattern) => pattern.slice(0, -1)),
    );
    peering.start();
    return node;
  }

  /** Two connected nodes, `a` and `b`. */
  pair(more: Partial<NatsTransportOptions> = {}): { a: BusNode; b: BusNode } {
    const a = this.join('a', more);
    this.settle();
    const b = this.join('b', more);
    this.settle();
    return { a, b };
  }

  /** Stops a node without a goodbye. */
  crash(node: BusNode): void {
    this.#subscribers.delete(node);
    const { length } = this.queue;
    node.peering.stop();
    this.queue.length = length;
  }

  deliver({ subject, packet }: Published): void {
    for (const [node, prefixes] of this.#subscribers) {
      if (prefixes.some((each) => subject.startsWith(each))) node.peering.receive(subject, packet);
    }
  }

  /** Sends the batches of this tick, and removes all packets in flight. */
  intercept(): Published[] {
    this.clock.advance(0);
    return this.queue.splice(0);
  }

  settle(): void {
    for (let next = this.intercept(); next.length > 0; next = this.intercept()) {
      for (const each of next) this.deliver(each);
    }
  }

  heartbeats(count: number): void {
    for (let i = 0; i < count; i += 1) {
      this.clock.advance(500);
      this.settle();
    }
  }
}

export function kindsOf({ events }: Pick<BusNode, 'events'>): string[] {
  return events.map(({ kind }) => kind);
}
