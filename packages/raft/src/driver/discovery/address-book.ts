/**
 * Passes peer addresses from the configuration to the transport, if it supports `setPeer`.
 *
 * At startup there are two sources: the addresses given to the transport and those stored in the
 * log. Either may be stale, because all nodes may have moved together or the given list may be old.
 * The given address is tried first, and the two alternate until one connects. An address from a
 * newer configuration replaces both. The address of a removed member may be withdrawn (dialled-peers.ts).
 */
import type { NodeId } from '@ds/transport';
import { type Configuration, memberInfo, membersOf } from '../../configuration/configuration.ts';
import type { RaftTransport } from '../../interfaces/node.ts';
import { DialledPeers, type DiallingGroup } from './dialled-peers.ts';

export interface AddressBookOptions {
  readonly self: NodeId;
  readonly transport: RaftTransport;
  /** The configuration found in the log at startup. */
  readonly remembered: Configuration;
  readonly refused: (id: NodeId, error: Error) => void;
}

/** Checks without a connection before switching to the other address. */
const MAX_FAILED_CHECKS = 3;

interface AddressCandidates {
  readonly current: string;
  readonly other: string;
  readonly failedChecks: number;
}

export class AddressBook implements DiallingGroup {
  readonly #options: AddressBookOptions;
  /** Addresses in the latest configuration. */
  readonly #known = new Map<NodeId, string>();
  readonly #candidates = new Map<NodeId, AddressCandidates>();
  readonly #dialled: DialledPeers;
  #members: readonly NodeId[];
  /** Former members that the transport may still be dialling. */
  readonly #removed = new Set<NodeId>();

  constructor(options: AddressBookOptions) {
    this.#options = options;
    this.#members = membersOf(options.remembered);
    this.#dialled = DialledPeers.of(options.transport);
    this.#dialled.groups.add(this);

    const links = options.transport.status().links ?? {};
    for (const id of Object.keys(options.remembered.places)) {
      const { address } = memberInfo(options.remembered, id);
      const given = Object.hasOwn(links, id) ? links[id]!.url : undefined;
      if (given === undefined || given === address || address === '') continue;
      this.#known.set(id, address);
      this.#candidates.set(id, { current: given, other: address, failedChecks: 0 });
    }
  }

  hasMember(id: NodeId): boolean {
    return this.#members.includes(id);
  }

  close(): void {
    this.#dialled.groups.delete(this);
  }

  /** Applies the addresses that changed in a new configuration. */
  follow(configuration: Configuration): void {
    const { places, voters } = configuration;
    // The greeting of an empty node has a configuration without members, which removes nobody.
    if (voters.length > 0) this.#setMembers(membersOf(configuration));
    for (const [id, { address }] of Object.entries(places)) {
      if (id === this.#options.self || address === '' || this.#known.get(id) === address) continue;
      this.#known.set(id, address);
      this.#candidates.delete(id);
      this.#setPeer(id, address);
    }
  }

  #setMembers(members: readonly NodeId[]): void {
    for (const id of this.#members.filter((each) => !members.includes(each))) {
      this.#removed.add(id);
      this.#known.delete(id);
      this.#candidates.delete(id);
    }
    for (const id of members) this.#removed.delete(id);
    this.#members = members;
  }

  /** Called periodically. Releases removed members, and switches unreachable peers to their other address. */
  checkConnections(): void {
    for (const id of this.#removed) if (this.#dialled.release(id)) this.#removed.delete(id);
    if (this.#candidates.size === 0) return;
    const connected = new Set(this.#options.transport.peers());
    for (const [id, { current, other, failedChecks }] of this.#candidates) {
      if (connected.has(id)) this.#candidates.set(id, { current, other, failedChecks: 0 });
      else if (failedChecks < MAX_FAILED_CHECKS) {
        this.#candidates.set(id, { current, other, failedChecks: failedChecks + 1 });
      } else {
        this.#candidates.set(id, { current: other, other: current, failedChecks: 0 });
        this.#setPeer(id, other);
      }
    }
  }

  #setPeer(id: NodeId, address: string): void {
    try {
      this.#dialled.dial(id, address);
    } catch (error) {
      this.#options.refused(id, error as Error);
    }
  }
}
