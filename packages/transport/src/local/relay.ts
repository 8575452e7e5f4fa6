/**
 * The medium of threads and processes: a star, with a relay at its centre.
 *
 * ```
 * node a ── join ──▶ relay ── joined(a) ──▶ node b
 *        ◀─ joined(b), welcome
 *        ── packet ─▶      ── packet ─────▶          (not decoded)
 *        ── leave, or the pipe closes ─▶ left(a) ─▶
 * ```
 *
 * Pipes keep their order, and the relay handles one message at a time. So every node learns of a
 * peer before that peer's first packet, and of a node's departure before its successor's arrival.
 * Several nodes may share one pipe.
 */
import { TransportError } from '../errors.ts';
import type { NodeId, Unsubscribe } from '../transport.ts';
import { type Address, idInUse, type Medium, type Packet } from './medium.ts';

/** On a pipe that carries only JSON, a frame is a string. */
export type CarriedPacket = Packet | string;

export type RelayMessage =
  | { readonly type: 'join'; readonly from: Address; readonly id: NodeId; readonly network: string }
  | { readonly type: 'leave'; readonly from: Address }
  | { readonly type: 'welcome' | 'refused'; readonly to: Address }
  | { readonly type: 'joined'; readonly to: Address; readonly peer: Address; readonly id: NodeId }
  | { readonly type: 'left'; readonly to: Address; readonly peer: Address }
  | {
      readonly type: 'packet';
      readonly from: Address;
      readonly to: Address;
      readonly packet: CarriedPacket;
    };

/** One end of an ordered, reliable connection between a relay and a thread or process. */
export interface Pipe {
  /** Drops the message if the pipe is closed. */
  post(message: RelayMessage): void;
  /** Sends the packets that `post` holds back until the end of the tick, if it does. */
  flush?(): void;
  /** `onClose` may be called more than once. */
  listen(onMessage: (message: RelayMessage) => void, onClose: () => void): Unsubscribe;
}

interface Member {
  readonly id: NodeId;
  readonly network: string;
  readonly pipe: Pipe;
}

export class Relay {
  readonly #members = new Map<Address, Member>();

  /** Serves the nodes behind `pipe` until it closes, or the returned function is called. */
  serve(pipe: Pipe): Unsubscribe {
    const stop = pipe.listen(
      (message) => this.#handle(pipe, message),
      () => {
        stop();
        for (const [address, member] of this.#members) {
          if (member.pipe === pipe) this.#remove(address);
        }
      },
    );
    return stop;
  }

  #handle(pipe: Pipe, message: RelayMessage): void {
    if (message.type === 'packet') this.#members.get(message.to)?.pipe.post(message);
    else if (message.type === 'leave') this.#remove(message.from);
    else if (message.type === 'join') {
      this.#add(message.from, { id: message.id, network: message.network, pipe });
    }
  }

  #add(address: Address, member: Member): void {
    const { id, pipe } = member;
    const peers = this.#membersOf(member.network);
    if (peers.some(([, peer]) => peer.id === id)) {
      pipe.post({ type: 'refused', to: address });
      return;
    }
    this.#members.set(address, member);
    for (const [peerAddress, peer] of peers) {
      peer.pipe.post({ type: 'joined', to: peerAddress, peer: address, id });
      pipe.post({ type: 'joined', to: address, peer: peerAddress, id: peer.id });
    }
    pipe.post({ type: 'welcome', to: address });
  }

  #remove(address: Address): void {
    const member = this.#members.get(address);
    if (member === undefined) return;
    this.#members.delete(address);
    for (const [to, { pipe }] of this.#membersOf(member.network)) {
      pipe.post({ type: 'left', to, peer: address });
    }
  }

  #membersOf(network: string): [Address, Member][] {
    return [...this.#members].filter(([, member]) => member.network === network);
  }
}

export interface RelayRoute {
  readonly pipe: Pipe;
  readonly address: Address;
  /** What to do if no relay answers. */
  readonly remedy: string;
  readonly wrap: (packet: Packet) => CarriedPacket;
  readonly unwrap: (packet: CarriedPacket) => Packet;
}

/** A node's side of the protocol. If the relay dies, all peers are reported as having left. */
export function relayMedium({ pipe, address, remedy, wrap, unwrap }: RelayRoute): Medium {
  return (endpoint) =>
    new Promise((resolve, reject) => {
      const { self, network, timeout } = endpoint;
      const peers = new Set<Address>();

      const post = (to: Address, packet: Packet): void =>
        pipe.post({ type: 'packet', from: address, to, packet: wrap(packet) });
      const leave = (): void => {
        pipe.post({ type: 'leave', from: address });
        stop();
      };
      const giveUp = (): void => {
        leave();
        for (const peer of peers) endpoint.left(peer);
        reject(
          new TransportError('TRANSPORT_UNAVAILABLE', `no relay answered '${self}'; ${remedy}`),
        );
      };

      const handle = (message: RelayMessage): void => {
        if (!('to' in message) || message.to !== address) return;
        switch (message.type) {
          case 'packet':
            endpoint.received(message.from, unwrap(message.packet));
            break;
          case 'joined':
            peers.add(message.peer);
            endpoint.joined(message.peer, message.id);
            break;
          case 'left':
            peers.delete(message.peer);
            endpoint.left(message.peer);
            break;
          case 'welcome':
            resolve({ post, leave, flush: () => pipe.flush?.() });
            break;
          case 'refused':
            stop();
            reject(idInUse(endpoint));
        }
      };

      const stop = pipe.listen(handle, giveUp);
      timeout.addEventListener('abort', giveUp);
      pipe.post({ type: 'join', from: address, id: self, network });
    });
}
