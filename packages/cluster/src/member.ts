/**
 * A member of a cluster over parts that it was handed: Raft with the machine that coordinates.
 *
 * Writes go to whoever leads. Reads wait until this member has all that was answered before, then
 * look here. Clients that are no members come in by the door, if there is one.
 */

import type { Clock } from '@ds/clock';
import type { HashRing } from '@ds/hashring';
import { argument, checkOptions, name } from '@ds/internal';
import { RaftClient, type RaftNode } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import type { Transport } from '@ds/transport';
import type { Change, Cluster, ClusterJournal, Entry, Members, WaitOptions } from './cluster.ts';
import { openMemberJournal } from './cluster-journal.ts';
import { CurrentRing } from './current-ring.ts';
import { MemberChanges } from './member-changes.ts';
import { ServedReads } from './read-server.ts';
import { ClusterSession, WAIT } from './cluster-api.ts';
import { decodeValue, keyOf, nameOf } from './values.ts';
import { Watching } from './watcher.ts';

export interface MemberParts {
  readonly node: RaftNode;
  readonly machine: CoordinationMachine;
  readonly transport: Transport;
  /** Where clients come in. */
  readonly door: Transport | undefined;
  readonly clock: Clock;
  readonly random: () => number;
  readonly leaseMs: number | undefined;
  readonly onProblem: ((problem: string) => void) | undefined;
  /** Closes what lies below the node. */
  readonly closeRest: () => Promise<void>;
}

export class ClusterMember extends ClusterSession implements Cluster {
  readonly transport: Transport;
  readonly #parts: MemberParts;
  readonly #changes: MemberChanges;
  readonly #served: ServedReads | undefined;
  #ring: CurrentRing | undefined;

  constructor(parts: MemberParts) {
    const { node, machine, transport, door, clock, random, leaseMs, onProblem } = parts;
    const others = node.status().members.filter((member) => member !== node.self);
    const maxBytes = (door?.maxMessageBytes ?? 0) / 2;
    const served = door && new ServedReads({ self: node.self, machine, clock, maxBytes });
    const client = new RaftClient({
      servers: [node.self, ...others],
      member: node,
      door: served && { transport: door, query: (query) => served.answer(query) },
      ...{ transport, clock, random },
      ...(onProblem && { onProblem }),
    });
    super({ self: node.self, client, clock, random, leaseMs, machine, onProblem });
    this.transport = transport;
    this.#parts = parts;
    this.#changes = new MemberChanges(parts);
    this.#served = served;
  }

  members(): Members {
    const { configuration, configurationIndex } = this.#parts.node.status();
    return { epoch: configurationIndex, nodes: [...configuration.voters] };
  }

  /** Not a method, so that it may be handed on alone: `view: cluster.ring`. */
  readonly ring = (): HashRing | undefined => {
    // Whoever begins to refresh now would never be told to stop.
    if (this.isClosed) return undefined;
    this.#ring ??= new CurrentRing(this.#parts);
    return this.#ring.current;
  };

  async add(node: string, options: WaitOptions = {}): Promise<void> {
    argument('add: the node', node, name);
    const { signal } = checkOptions('add', options, WAIT);
    await this.#changes.change({ type: 'voter', id: node }, this.ended(signal));
  }

  async remove(node: string, options: WaitOptions = {}): Promise<void> {
    argument('remove: the node', node, name);
    const { signal } = checkOptions('remove', options, WAIT);
    await this.#changes.change({ type: 'remove', id: node }, this.ended(signal));
  }

  /**
   * One that was removed can still write through the others, but hears no leader, and so cannot
   * read: its jobs would stand still. Nor does it always learn that it was removed.
   */
  protected override get takesPart(): boolean {
    return this.#parts.node.status().leader !== undefined;
  }

  protected async find(key: string, signal: AbortSignal): Promise<Entry | undefined> {
    const { node, machine } = this.#parts;
    await node.readIndex({ signal });
    const record = machine.lookup(keyOf(key));
    return record && { key, value: decodeValue(record.value), version: record.version };
  }

  protected async findAll(prefix: string, signal: AbortSignal): Promise<readonly Entry[]> {
    const { node, machine } = this.#parts;
    await node.readIndex({ signal });
    const records = [...machine.entries(keyOf(prefix))];
    return records.map(([key, { value, version }]) => {
      return { key: nameOf(key), value: decodeValue(value), version };
    });
  }

  protected async *follow(prefix: string, signal: AbortSignal): AsyncGenerator<Change> {
    const { node, machine } = this.#parts;
    await node.readIndex({ signal });
    yield* new Watching(machine, prefix).changes(signal);
  }

  protected openJournal(clock: Clock): ClusterJournal {
    const { node, machine } = this.#parts;
    return openMemberJournal({
      ...{ machine, clock },
      propose: (command, options) => this.apply(command, options),
      readIndex: async ({ signal }) => node.readIndex({ signal: this.ended(signal) }),
    });
  }

  protected async closeRest(): Promise<void> {
    this.#served?.close();
    this.#ring?.close();
    this.#changes.close();
    await this.#parts.node.close();
    await this.#parts.closeRest();
  }
}
