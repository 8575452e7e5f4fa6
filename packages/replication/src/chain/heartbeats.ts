/** Heartbeats between all nodes of a view: failure detection, and notice of new epochs. */
import { argument, flag, integer, text } from '@ds/internal';
import type { Channel, NodeId } from '@ds/transport';
import type { Settings } from './options.ts';
import { nodesOf, type View } from './view.ts';

export interface Heartbeat {
  readonly chain: string;
  readonly epoch: number;
  /** The history of the sender's log, or empty. */
  readonly history: string;
  /** Whether the sender serves linearizable reads. */
  readonly leased: boolean;
  /** The sender's log positions, or 0 unless its disk is a member's. */
  readonly position: number;
  readonly committed: number;
}

const count = integer(0);

export function decodeCount(plain: unknown): number {
  return argument('an epoch or position', plain as number, count);
}

function decodeHeartbeat(plain: unknown): Heartbeat {
  const { chain, epoch, history, leased, position, committed } = plain as Heartbeat;
  return {
    chain: argument('the chain', chain, text),
    epoch: decodeCount(epoch),
    history: argument('the history', history, text),
    leased: argument('leased', leased, flag),
    position: decodeCount(position),
    committed: decodeCount(committed),
  };
}

export class Heartbeats {
  readonly #settings: Settings;
  readonly #channel: Channel<Heartbeat>;
  /** Silence is counted in ticks, so that a node that was paused does not suspect the others. */
  readonly #peers = new Map<NodeId, { silentTicks: number; latest?: Heartbeat }>();

  constructor(settings: Settings, view: () => View | undefined, heard: (epoch: number) => void) {
    this.#settings = settings;
    this.#channel = settings.transport.channel(`${settings.name}/heartbeat`, decodeHeartbeat);
    this.#channel.onMessage((from, heartbeat) => {
      const peer = this.#peers.get(from);
      const current = view();
      // A node that is stuck in an earlier epoch blocks the chain, and so counts as silent.
      if (heartbeat.chain !== current?.chain || heartbeat.epoch < current.epoch) return;
      if (peer) Object.assign(peer, { silentTicks: 0, latest: heartbeat });
      heard(heartbeat.epoch);
    });
  }

  get isClosed(): boolean {
    return this.#channel.isClosed();
  }

  track(view: View): void {
    const others = nodesOf(view).filter((id) => id !== this.#settings.self);
    for (const id of this.#peers.keys()) if (!others.includes(id)) this.#peers.delete(id);
    for (const id of others) if (!this.#peers.has(id)) this.#peers.set(id, { silentTicks: 0 });
  }

  tick(): void {
    for (const peer of this.#peers.values()) peer.silentTicks += 1;
  }

  send(heartbeat: Heartbeat): void {
    if (!this.isClosed) for (const id of this.#peers.keys()) this.#channel.send(id, heartbeat);
  }

  silenceMs(node: NodeId): number {
    return (this.#peers.get(node)?.silentTicks ?? 0) * this.#settings.tickMs;
  }

  latest(node: NodeId): Heartbeat | undefined {
    return this.#peers.get(node)?.latest;
  }

  close(): void {
    this.#channel.close();
  }
}
