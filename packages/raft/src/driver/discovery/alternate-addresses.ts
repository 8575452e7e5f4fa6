/**
 * Dials the two addresses of a peer in turn, while it is not connected.
 *
 * A process often has two: the one that its user gave, and the one that the group records. The first may
 * be outdated, because the peer has moved. The second may be unreachable, because the first is a proxy's.
 * Only trying can tell.
 *
 * Cost: one timer for each such peer while it is disconnected.
 */
import type { Clock, Timer } from '@ds/clock';
import type { NodeId, Transport, Unsubscribe } from '@ds/transport';

export interface AlternateAddressesPorts {
  readonly transport: Pick<Transport, 'peers' | 'onPeer'>;
  readonly clock: Pick<Clock, 'setTimer'>;
  readonly dial: (id: NodeId, address: string) => void;
  /** The address that the transport dials now, if others can set it too. */
  readonly dialledAddress?: ((id: NodeId) => string | undefined) | undefined;
}

interface Addresses {
  readonly current: string;
  readonly other: string;
  /** Ends the turn of `current`. Undefined while the peer is connected. */
  timer?: Timer | undefined;
}

/** A change of address aborts a handshake, so a turn must outlast one on a slow link. */
const TURN_MS = 4_000;

export class AlternateAddresses {
  readonly #ports: AlternateAddressesPorts;
  readonly #peers = new Map<NodeId, Addresses>();
  #unsubscribe: Unsubscribe | undefined;
  #isClosed = false;

  constructor(ports: AlternateAddressesPorts) {
    this.#ports = ports;
  }

  /** The transport is dialling `current`. Without a different `other`, it keeps doing so. */
  set(id: NodeId, current: string, other: string | undefined): void {
    this.delete(id);
    if (!other || other === current || this.#isClosed) return;

    this.#peers.set(id, { current, other });
    this.#unsubscribe ??= this.#ports.transport.onPeer(({ peer }) => this.#restartTurn(peer));
    this.#restartTurn(id);
  }

  delete(id: NodeId): void {
    this.#peers.get(id)?.timer?.cancel();
    this.#peers.delete(id);
  }

  close(): void {
    this.#isClosed = true;
    this.#unsubscribe?.();
    for (const id of this.#peers.keys()) this.delete(id);
  }

  #restartTurn(id: NodeId): void {
    const { transport, clock } = this.#ports;
    const addresses = this.#peers.get(id);
    if (addresses === undefined) return;

    addresses.timer?.cancel();
    const isConnected = [...transport.peers()].includes(id);
    addresses.timer = isConnected
      ? undefined
      : clock.setTimer(TURN_MS, () => this.#endTurn(id, addresses));
  }

  #endTurn(id: NodeId, { current, other }: Addresses): void {
    const { dial, dialledAddress = () => current } = this.#ports;
    const dialled = dialledAddress(id);
    // The user, or another group on this transport, has since removed the peer or given a newer address.
    if (dialled !== current && dialled !== other) {
      this.delete(id);
      return;
    }

    this.set(id, other, current);
    dial(id, other);
  }
}
