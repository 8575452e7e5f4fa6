/**
 * Where the others are reached: tells the transport, where it lets itself be told.
 *
 * The transport may have been given addresses when it was opened, and the log remembers those of
 * its last life. Either may be out of date: all nodes have moved at once, or the given list is as
 * old as the group. So the given one counts at first, and while it leads nowhere the two take
 * turns. An address that arrives later, with a newer configuration, counts alone.
 */
import type { NodeId } from '@ds/transport';
import { type Configuration, memberInfo } from '../../members/configuration.ts';
import type { RaftTransport } from '../../node/node.ts';

export interface AddressBookOptions {
  readonly self: NodeId;
  readonly transport: RaftTransport;
  /** The one that the log held at opening. */
  readonly remembered: Configuration;
  readonly refused: (id: NodeId, error: Error) => void;
}

/** Looks without a connection until the other address is tried. */
const MAX_FAILED_CHECKS = 3;

interface AddressCandidates {
  readonly current: string;
  readonly other: string;
  readonly failedChecks: number;
}

export class AddressBook {
  readonly #options: AddressBookOptions;
  /** As the latest configuration has them. */
  readonly #known = new Map<NodeId, string>();
  readonly #candidates = new Map<NodeId, AddressCandidates>();

  constructor(options: AddressBookOptions) {
    this.#options = options;
    const links = options.transport.status().links ?? {};
    for (const id of Object.keys(options.remembered.places)) {
      const { address } = memberInfo(options.remembered, id);
      const given = Object.hasOwn(links, id) ? links[id]!.url : undefined;
      if (given === undefined || given === address || address === '') continue;
      this.#known.set(id, address);
      this.#candidates.set(id, { current: given, other: address, failedChecks: 0 });
    }
  }

  /** A configuration has arrived. */
  follow({ places }: Configuration): void {
    for (const [id, { address }] of Object.entries(places)) {
      if (id === this.#options.self || address === '' || this.#known.get(id) === address) continue;
      this.#known.set(id, address);
      this.#candidates.delete(id);
      this.#setPeer(id, address);
    }
  }

  /** Called now and then: whoever is not reached may be at the other address. */
  checkConnections(): void {
    if (this.#candidates.size === 0) return;
    const connected = new Set(this.#options.transport.peers());
    for (const [id, { current, other, failedChecks }] of this.#candidates) {
      if (connected.has(id)) this.#candidates.set(id, { current, other, failedChecks: 0 });
      else if (failedChecks < MAX_FAILED_CHECKS)
        this.#candidates.set(id, { current, other, failedChecks: failedChecks + 1 });
      else {
        this.#candidates.set(id, { current: other, other: current, failedChecks: 0 });
        this.#setPeer(id, other);
      }
    }
  }

  #setPeer(id: NodeId, address: string): void {
    try {
      this.#options.transport.setPeer?.(id, address);
    } catch (error) {
      this.#options.refused(id, error as Error);
    }
  }
}
