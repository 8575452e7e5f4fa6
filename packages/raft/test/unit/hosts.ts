/** Test hosts for full nodes, which can be wiped, replaced and moved, on a manual clock. */
import { ManualClock } from '@ds/clock/memory';
import { seededRandom } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import type { Transport } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import { MemoryNetwork } from '@ds/transport/memory';
import {
  openKvStateMachine,
  type RaftNode,
  type RaftNodeOptions,
  type RaftTransport,
} from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/memory.ts';
import { openRaftNode } from '../../src/node/open-node.ts';

interface HostOptions extends Partial<RaftNodeOptions> {
  readonly maxMessageBytes?: number;
  readonly store?: MemoryStore;
  /** Peer addresses given to the transport at startup. Without them it reports no links. */
  readonly links?: Readonly<Record<string, { readonly url: string }>>;
}

let networks = 0;

/** Nodes on one in-memory network. Their logs and stores survive restarts. */
export class Hosts {
  readonly clock: ManualClock = new ManualClock();
  readonly network: MemoryNetwork = new MemoryNetwork({ clock: this.clock });
  readonly problems: string[] = [];
  readonly addressUpdates: string[] = [];
  /** Makes `setPeer` throw. */
  refusesAddresses = false;
  readonly #transports = new Map<string, Transport>();
  /** Differs per instance, so that two clusters get different group ids. */
  readonly #random: () => number;
  readonly #onProblem: (problem: string) => unknown;

  constructor(onProblem?: (problem: string) => unknown, seed: number = ++networks) {
    this.#random = seededRandom(seed, 'hosts');
    this.#onProblem = onProblem ?? ((problem) => this.problems.push(problem));
  }

  async open(
    self: string,
    members: readonly string[],
    {
      log = new MemoryRaftLog(),
      address = '',
      maxMessageBytes = 2 ** 20,
      store = new MemoryStore(),
      links,
      ...settings
    }: HostOptions = {},
  ): Promise<RaftNode> {
    const joined = this.network.join(self);
    this.#transports.set(self, joined);
    const transport: RaftTransport = {
      self,
      maxMessageBytes,
      channel: (name, decode) =>
        joined.channel(name, (plain) => {
          if (measurePlain(plain) > maxMessageBytes) throw new TypeError('too large');
          return decode(plain);
        }),
      peers: () => joined.peers(),
      onPeer: (listener) => joined.onPeer(listener),
      status: () => ({ ...joined.status(), ...(links && { links }) }),
      close: () => joined.close(),
      setPeer: (id, url) => {
        if (this.refusesAddresses) throw new RangeError('not an address');
        this.addressUpdates.push(`${self}: ${id} is at ${url}`);
      },
    };
    const machine = await openKvStateMachine({
      store,
      apply: (transaction, command) => {
        transaction.put(command.slice(0, 8), command);
        return command;
      },
    });
    const onProblem = this.#onProblem;
    const ports = { transport, clock: this.clock, random: this.#random, log, machine };
    const identity = { self, members, clusterId: 'raft', address };
    try {
      return await openRaftNode({ bootstrap: true, ...identity, onProblem, ...ports, ...settings });
    } catch (error) {
      await joined.close();
      throw error;
    }
  }

  /** Closes the node and frees its id on the network. */
  async shut(node: RaftNode): Promise<void> {
    await this.done(node.close({ transfer: false }));
    await this.#transports.get(node.self)!.close();
  }

  /** Time passes until `holds`. */
  async until(holds: () => boolean, withinMs = 20_000): Promise<void> {
    for (let ms = 0; !holds(); ms += 10) {
      if (ms > withinMs) throw new Error('timed out waiting for the condition');
      this.clock.advance(10);
      for (let turn = 0; turn < 30; turn += 1) await Promise.resolve();
    }
  }

  async done<T>(promise: Promise<T>): Promise<T> {
    let isOver = false;
    const over = () => {
      isOver = true;
    };
    promise.then(over, over);
    await this.until(() => isOver);
    return promise;
  }

  async leader(...nodes: RaftNode[]): Promise<RaftNode> {
    const find = () => nodes.find((node) => node.status().role === 'leader');
    await this.until(() => find() !== undefined);
    return find()!;
  }
}
