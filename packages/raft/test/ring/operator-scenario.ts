/**
 * Generates an operator of a ring and its group: joins, cancelled joins, removals, wiped disks, and
 * restores on one host or on all. Hosts crash and are cut off meanwhile (operator-world.ts).
 *
 * No acknowledged command may be lost, which also shows that only one group takes writes. A removed node
 * must stay out, and every call must end.
 */
import { drawOne } from '@ds/sim';
import { backupRaftMember, type MemberChange, restoreRaftBackup } from '../../src/index.ts';
import { collect, runOn } from '../simulation/backup-scenario.ts';
import { OperatorWorld } from './operator-world.ts';

const ACTIONS = ['join', 'cancelJoin', 'remove', 'wipe', 'restoreOnOne', 'restoreOnAll'] as const;
type Action = (typeof ACTIONS)[number];
export type OperatorCounts = Record<Action | 'acknowledged' | 'faults', number>;

export async function runOperator(seed: number): Promise<OperatorCounts> {
  const place = new OperatorWorld(seed);
  const operator = new Operator(place);
  const counts = Object.fromEntries(ACTIONS.map((action) => [action, 0])) as OperatorCounts;
  try {
    await operator.found([...'abc'].slice(0, drawOne(place.random, [1, 3, 3])));
    for (let step = 0; step < 3; step += 1) {
      const action = drawOne(place.random, operator.possibleActions());
      counts[action] += 1;
      await operator[action]();
      await operator.check();
    }
    return { ...counts, acknowledged: place.ledger.size, faults: place.faults };
  } finally {
    await place.world.close();
  }
}

class Operator {
  readonly #place: OperatorWorld;

  constructor(place: OperatorWorld) {
    this.#place = place;
  }

  get #nodes(): string[] {
    return [...this.#place.healthy].sort();
  }

  possibleActions(): Action[] {
    const { length } = this.#nodes;
    if (!this.#place.followsRing) return [length > 1 ? 'remove' : 'join'];
    const conditions: Record<Action, boolean> = {
      join: length < 5,
      cancelJoin: true,
      remove: length > 1,
      wipe: length > 2,
      restoreOnOne: true,
      restoreOnAll: length > 1,
    };
    return ACTIONS.filter((action) => conditions[action]);
  }

  async found(founders: string[]): Promise<void> {
    const place = this.#place;
    place.founders = founders;
    for (const id of founders) {
      place.provision(id, { isFounder: true });
      place.start(id);
      place.healthy.add(id);
    }
    await this.check();
  }

  async join(id = this.#place.newName()): Promise<void> {
    const place = this.#place;
    // A node that crashes before the ring has admitted it needs an operator, so it is spared.
    place.mayDisturb = (each) => each !== id;
    place.provision(id);
    place.start(id);
    await place.complete('ready', [id], ({ ring }) => ring.ready());
    await this.#changeByHand({ type: 'voter', id }, this.#nodes);
    place.healthy.add(id);
  }

  async cancelJoin(): Promise<void> {
    const place = this.#place;
    const id = place.newName();
    // The ring can remove only a disk that it has heard of.
    place.mayDisturb = (each) => each !== id;
    place.provision(id);
    place.start(id);
    await place.until('the node is up', () => place.isUp(id));
    await place.world.runFor(1_500 * place.random() ** 2);
    await this.#retire(id, this.#nodes);
  }

  async remove(): Promise<void> {
    const place = this.#place;
    const callers = this.#nodes;
    const leader = callers.filter(place.isUp).find((id) => this.#leads(id));
    const id = (place.random() < 0.5 && leader) || drawOne(place.random, callers);
    place.healthy.delete(id);
    place.retired.add(id);

    // Queries are in flight at each moment of the removal.
    const query = (left: number): void => {
      if (place.supervised.has(id) && place.isUp(id)) place.callOn(id, 'query');
      if (left > 0) place.world.after(2, () => query(left - 1));
    };
    if (id === leader) query(400);
    await this.#changeByHand({ type: 'remove', id }, callers);
    await this.#retire(id, callers);
  }

  async wipe(): Promise<void> {
    const place = this.#place;
    const callers = this.#nodes;
    const id = drawOne(place.random, callers);
    place.mayDisturb = (each) => each !== id;
    place.healthy.delete(id);
    place.stop(id);
    place.provision(id);
    await place.world.runFor(6_000 * place.random() ** 2);
    place.start(id);
    await place.until('the node is up', () => place.isUp(id));
    await place.world.runFor(3_000 * place.random());

    await this.#retire(id, callers);
    if (place.random() < 0.5) await this.join(id);
  }

  restoreOnOne(): Promise<void> {
    return this.#restore([drawOne(this.#place.random, this.#nodes)]);
  }

  restoreOnAll(): Promise<void> {
    return this.#restore(this.#nodes);
  }

  /** Waits until all nodes vote and have ended their calls, and compares their states with the ledger. */
  async check(): Promise<void> {
    const place = this.#place;
    const nodes = this.#nodes;
    place.mayDisturb = () => false;
    const hasAll = (id: string): boolean => {
      if (!place.isUp(id)) return false;
      const { ring, group } = place.on(id);
      const statuses = [ring.status().raft, group.status()];
      return statuses.every(
        ({ members, configuration, commitIndex, configurationIndex }) =>
          `${members}` === `${nodes}` &&
          `${configuration.voters}` === `${nodes}` &&
          commitIndex >= Math.max(1, configurationIndex),
      );
    };
    await place.until(`the members are ${nodes}`, () => nodes.every(hasAll));
    for (const host of place.hosts.values()) host.foundsRing = host.foundsGroup = false;

    for (const id of nodes) {
      await this.#untilCallsEnd(id);
      const expected = [...place.ledger];
      const { ids } = await place.complete('a query', [id], ({ group }) => group.query());
      if (new Set(ids).size !== ids.length) place.violate(`${id} has a command twice`);
      const lost = expected.find(([position, command]) => ids[position] !== command);
      if (lost) place.violate(`${id} has lost '${lost[1]}'`);
    }
    await place.until('the check is over', () => true);
    place.mayDisturb = () => true;
  }

  /** Changes a group that follows no ring, and repeats that on each new leader. */
  async #changeByHand(change: MemberChange, members: readonly string[]): Promise<void> {
    const place = this.#place;
    const leaders = () => members.filter((id) => place.isUp(id) && this.#leads(id));
    for (let isDone = place.followsRing; !isDone; await place.world.runFor(100)) {
      await place.until('the group has a leader', () => leaders().length > 0);
      const [{ status }] = await place.complete('changeMembers', leaders(), ({ group }) =>
        Promise.allSettled([group.node.changeMembers([change])]),
      );
      isDone = status === 'fulfilled';
    }
  }

  #leads(id: string): boolean {
    return this.#place.on(id).group.status().role === 'leader';
  }

  async #untilCallsEnd(id: string): Promise<void> {
    const { pending } = this.#place.on(id);
    for (const call of [...pending])
      await this.#place.until(`${call} ends`, () => !pending.has(call));
  }

  /** Removes a node, which the supervisor keeps running for a while. */
  async #retire(id: string, callers: readonly string[]): Promise<void> {
    const place = this.#place;
    await place.complete(`the removal of ${id}`, callers, ({ ring }) => ring.remove(id));
    place.mayDisturb = () => false;
    await place.until('all hosts are up', () => [...place.supervised].every(place.isUp));
    await this.#useRetired(id);
    if (place.random() < 0.5) {
      place.stop(id);
      place.start(id);
      await place.until('the node is up', () => place.isUp(id));
      await this.#useRetired(id);
    }

    // A node that asks to join again does so within this time.
    await place.world.runFor(place.random() < 0.3 ? 6_000 : 1_000);
    const { nodes } = await place.complete('a status', this.#nodes, async ({ ring }) => {
      await ring.ready();
      return ring.status();
    });
    if (nodes.includes(id)) place.violate(`${id} has returned to the ring by itself`);
    place.stop(id);
  }

  async #useRetired(id: string): Promise<void> {
    const place = this.#place;
    for (const kind of ['propose', 'query', 'readIndex', 'ready'] as const) place.callOn(id, kind);
    await this.#untilCallsEnd(id);
    await place.complete('a repeated removal', [id], ({ ring }) => ring.remove(id));
  }

  /** All copies of the group are lost, and perhaps the ring. A backup is restored on `restored`. */
  async #restore(restored: readonly string[]): Promise<void> {
    const place = this.#place;
    const { world, random } = place;
    const nodes = this.#nodes;
    place.mayDisturb = () => false;
    const backedUp = new Map(place.ledger);
    const backup = await place.complete('a backup', nodes, ({ group }) =>
      collect(backupRaftMember(group)),
    );

    const isRingLost = random() < 0.5;
    if (isRingLost) place.founders = nodes;
    place.healthy.clear();
    for (const id of nodes) {
      place.stop(id);
      const host = place.hosts.get(id)!;
      host.groupDirectory = place.newName();
      if (isRingLost) Object.assign(host, { ringDirectory: place.newName(), foundsRing: true });
    }
    for (const position of place.ledger.keys()) {
      if (!backedUp.has(position)) place.ledger.delete(position);
    }

    for (const self of restored) {
      const directory = place.hosts.get(self)!.groupDirectory;
      await runOn(world, self, ({ fileSystem, clock, random }) =>
        restoreRaftBackup({
          ...{ read: () => backup, directory, self, members: nodes },
          ...{ fileSystem, clock, random },
        }),
      );
    }
    for (const id of nodes) place.start(id);
    await world.runFor(3_000);

    // The operator keeps one copy, and takes some time over each of the others.
    place.mayDisturb = () => true;
    const copies = [...restored];
    while (copies.length > 1) {
      const [id] = copies.splice(Math.floor(random() * copies.length), 1);
      place.stop(id!);
      place.hosts.get(id!)!.groupDirectory = place.newName();
      place.start(id!);
      await world.runFor(4_000 * random());
    }

    // Calls that have met another copy may fail.
    await place.complete('a query', copies, ({ group }) => group.query());
    for (const id of nodes) {
      place.stop(id);
      place.start(id);
      place.healthy.add(id);
    }
  }
}
