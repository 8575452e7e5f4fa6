/**
 * Passes peer addresses from the configuration to the transport, if it supports `setPeer`.
 *
 * At startup there are two sources: the addresses given to the transport and those stored in the
 * log. Either may be stale, because all nodes may have moved together or the given list may be old.
 * The given address is tried first, and the two alternate until one connects. An address from a
 * newer configuration replaces both. The address of a removed member may be withdrawn (dialled-peers.ts).
 */
import type { Clock } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import { type Configuration, memberInfo, membersOf } from '../../configuration/configuration.ts';
import type { RaftTransport } from '../../interfaces/node.ts';
import { AlternateAddresses } from './alternate-addresses.ts';
import { DialledPeers, type DiallingGroup } from './dialled-peers.ts';

export interface AddressBookOptions {
  readonly self: NodeId;
  readonly transport: RaftTransport;
  readonly clock: Clock;
  /** The configuration found in the log at startup. */
  readonly remembered: Configuration;
  readonly refused: (id: NodeId, error: Error) => void;
}

export class AddressBook implements DiallingGroup {
  readonly #options: AddressBookOptions;
  /** Addresses in the latest configuration. */
  readonly #known = new Map<NodeId, string>();
  readonly #alternates: AlternateAddresses;
  readonly #dialled: DialledPeers;
  #members: readonly NodeId[];
  /** Former members that the transport may still be dialling. */
  readonly #removed = new Set<NodeId>();

  constructor(options: AddressBookOptions) {
    this.#options = options;
    this.#members = membersOf(options.remembered);
    this.#dialled = DialledPeers.of(options.transport);
    this.#dialled.groups.add(this);
    this.#alternates = new AlternateAddresses({
      transport: options.transport,
      clock: options.clock,
      dial: (id, address) => this.#setPeer(id, address),
      dialledAddress: (id) => this.#dialled.urlOf(id),
    });

    for (const id of Object.keys(options.remembered.places)) {
      const { address } = memberInfo(options.remembered, id);
      const given = this.#dialled.urlOf(id);
      if (given === undefined || given === address || address === '') continue;
      this.#known.set(id, address);
      this.#alternates.set(id, given, address);
    }
  }

  hasMember(id: NodeId): boolean {
    return this.#members.includes(id);
  }

  close(): void {
    this.#dialled.groups.delete(this);
    this.#alternates.close();
  }

  /** Applies the addresses that changed in a new configuration. */
  follow(configuration: Configuration): void {
    const { places, voters } = configuration;
    // The greeting of an empty node has a configuration without members, which removes nobody.
    if (voters.length > 0) this.#setMembers(membersOf(configuration));
    for (const [id, { address }] of Object.entries(places)) {
      if (id === this.#options.self || address === '' || this.#known.get(id) === address) continue;
      this.#known.set(id, address);
      this.#alternates.delete(id);
      this.#setPeer(id, address);
    }
  }

  #setMembers(members: readonly NodeId[]): void {
    for (const id of this.#members.filter((each) => !members.includes(each))) {
      this.#removed.add(id);
      this.#known.delete(id);
      this.#alternates.delete(id);
    }
    for (const id of members) this.#removed.delete(id);
    this.#members = members;
  }

  /** Called periodically. Releases removed members. */
  checkConnections(): void {
    for (const id of this.#removed) if (this.#dialled.release(id)) this.#removed.delete(id);
  }

  #setPeer(id: NodeId, address: string): void {
    try {
      this.#dialled.dial(id, address);
    } catch (error) {
      this.#options.refused(id, error as Error);
    }
  }
}
