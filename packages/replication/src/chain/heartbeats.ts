/**
 * Heartbeats between all nodes of a view. They detect failures, announce new epochs, and let a node
 * compare its disk and its authority with what the others know.
 *
 * Invariant: only a heartbeat of this chain, from the current epoch or a later one, counts as a
 * sign that its sender is working.
 */

import { argument, flag, integer, text } from '@ds/internal';
import type { Channel, NodeId } from '@ds/transport';
import type { LogId } from '../log/replica-log.ts';
import type { Settings } from './options.ts';

export interface Heartbeat {
  readonly chain: string;
  /** The epoch of the sender's view, or 0 if it has rejected every view since it started. */
  readonly epoch: number;
  /** The history of the sender's log, or empty. */
  readonly history: string;
  /** Whether the sender serves linearizable reads. */
  readonly leased: boolean;
  /** The sender's log positions, or 0 unless its disk is a member's. */
  readonly position: number;
  readonly committed: number;
  readonly disk: DiskReport;
}

export interface DiskReport {
  /** The last entry of the sender's log, and the last that it knows to be committed. */
  readonly last: LogId;
  readonly commit: LogId;
  /** The epoch since which the sender's process has been a member, or 0. */
  readonly memberSince: number;
  readonly isFull: boolean;
}

interface Listener {
  /** The chain that this node's disk belongs to, and the epoch of its view. */
  current(): { readonly chain: string | undefined; readonly epoch: number };
  /** Called when a node of this chain shows that `epoch` has existed. */
  heard(epoch: number): void;
}

const count = integer(0);

export function decodeCount(plain: unknown): number {
  return argument('an epoch or position', plain as number, count);
}

export function decodeLogId({ epoch, position }: LogId): LogId {
  return { epoch: decodeCount(epoch), position: decodeCount(position) };
}

export function decodeHeartbeat(plain: unknown): Heartbeat {
  const { chain, epoch, history, leased, position, committed, disk } = plain as Heartbeat;
  return {
    chain: argument('the chain', chain, text),
    epoch: decodeCount(epoch),
    history: argument('the history', history, text),
    leased: argument('leased', leased, flag),
    position: decodeCount(position),
    committed: decodeCount(committed),
    disk: decodeDiskReport(disk),
  };
}

function decodeDiskReport({ last, commit, memberSince, isFull }: DiskReport): DiskReport {
  return {
    last: decodeLogId(last),
    commit: decodeLogId(commit),
    memberSince: decodeCount(memberSince),
    isFull: argument('isFull', isFull, flag),
  };
}

export class Heartbeats {
  /** The tracked nodes that hold data of another chain, with its id. */
  readonly foreign: Map<NodeId, { chain: string; silentTicks: number }> = new Map();
  readonly #settings: Settings;
  readonly #channel: Channel<Heartbeat>;
  /** Silence is counted in ticks, so that a node that was paused does not suspect the others. */
  readonly #peers = new Map<NodeId, { silentTicks: number; latest?: Heartbeat }>();

  constructor(settings: Settings, listener: Listener) {
    this.#settings = settings;
    this.#channel = settings.transport.channel(`${settings.name}/heartbeat`, decodeHeartbeat);
    this.#channel.onMessage((from, heartbeat) => {
      const peer = this.#peers.get(from);
      const { chain, epoch } = listener.current();
      if (chain === undefined) return;
      this.foreign.delete(from);
      if (heartbeat.chain !== chain) {
        const hasData = heartbeat.disk.commit.position > 0;
        if (peer && hasData) this.foreign.set(from, { chain: heartbeat.chain, silentTicks: 0 });
        return;
      }
      // A sender that is stuck in an earlier epoch cannot relay entries, and so blocks the chain.
      // Its heartbeats are not counted, so that it is removed like a silent node.
      const isWorking = epoch > 0 && heartbeat.epoch >= epoch;
      if (peer && isWorking) Object.assign(peer, { silentTicks: 0, latest: heartbeat });
      listener.heard(Math.max(heartbeat.epoch, heartbeat.disk.last.epoch));
    });
  }

  get isClosed(): boolean {
    return this.#channel.isClosed();
  }

  /** Sets the nodes that receive heartbeats and are watched. */
  track(nodes: readonly NodeId[]): void {
    const others = nodes.filter((id) => id !== this.#settings.self);
    for (const id of this.#peers.keys()) if (!others.includes(id)) this.#peers.delete(id);
    for (const id of others) if (!this.#peers.has(id)) this.#peers.set(id, { silentTicks: 0 });
  }

  tick(): void {
    const { tickMs, failureTimeoutMs } = this.#settings;
    for (const peer of this.#peers.values()) peer.silentTicks += 1;
    for (const [id, peer] of this.foreign) {
      peer.silentTicks += 1;
      if (peer.silentTicks * tickMs > 2 * failureTimeoutMs) this.foreign.delete(id);
    }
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

  /** Whether `node` is responsive and reports a full disk. */
  isFull(node: NodeId): boolean {
    const isResponsive = this.silenceMs(node) <= this.#settings.failureTimeoutMs;
    return isResponsive && this.latest(node)?.disk.isFull === true;
  }

  close(): void {
    this.#channel.close();
  }
}
