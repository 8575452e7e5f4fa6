/** Three semi-synchronous voters and a read replica, with failover under a lock. */
import { openSingleLeader, type SingleLeader } from '@ds/replication';
// @boundaries-ignore a planted bug replaces a private method
import { Installation } from '../../../../../packages/replication/src/single-leader/installation.ts';
// @boundaries-ignore a planted bug replaces a private method
import { Membership } from '../../../../../packages/replication/src/single-leader/membership.ts';
import { hasCode, type Site } from '../site.ts';
import type { Topology } from '../topology.ts';
import { LOG_PLANTS, LogOperator, replacing } from './replicated-log.ts';

const VOTERS = ['a', 'b', 'c'];
const SPARE = 'd';
const SETTLE_MS = 1000;

export const topology: Topology = {
  nodes: VOTERS,
  toleratedDisks: 1,
  toleratedFullDisks: 1,
  settleMs: SETTLE_MS,
  plants: {
    ...LOG_PLANTS,
    'does not report a foreign disk': replacing(Installation, 'observe', () => () => {}),
    'does not report a voter that lost its data': replacing(
      Installation,
      'staleData',
      () => () => undefined,
    ),
    'cannot cancel a change of voters': replacing(Membership, 'cancel', () => async () => false),
  },
  deploy(site) {
    // A short log makes returning nodes take snapshots.
    const maxLogBytes = site.random() < 0.5 ? 512 : 2 ** 20;
    const lock = new Lock(site);
    const add = (id: string): void =>
      site.add(id, async (environment) => {
        const { transport, clock, random } = environment;
        return openSingleLeader({
          cluster: 'shop',
          bootstrap: true,
          transport,
          clock,
          random,
          replicas: VOTERS,
          store: await site.openEngine(environment),
          maxLogBytes,
          timeoutMs: 600,
        });
      });
    for (const id of VOTERS) add(id);
    lock.run();
    const operator = new LogOperator<SingleLeader>(site, VOTERS);
    const leader = () => [...operator.nodes()].find(([, node]) => node.status().role === 'leader');
    let hasSpare = false;
    return {
      endpoints: () => operator.nodes(),
      problems: () => operator.problems(),
      reportedLosses: () => operator.reportedLosses(),

      async applyRemedies() {
        await operator.replaceForeignDisks();
        await site.sleep(2 * SETTLE_MS);
        if (!operator.has('stale-data') || leader()) return;
        await operator.holderOfData().promote({ force: true });
      },

      /** Adds the spare, which fails at a random moment before or after it is appended. */
      async startChange() {
        if (hasSpare) site.world.restart(SPARE);
        else add(SPARE);
        hasSpare = true;
        await site.sleep(SETTLE_MS);
        const [, node] = leader()!;
        // With the spare and one more voter gone, the four voters have no quorum.
        const other = VOTERS.find((id) => site.handle(id) !== node)!;
        site.world.crash(other);
        const change = node.setReplicas([...VOTERS, SPARE]).catch((error) => {
          if (!hasCode(error)) throw error;
        });
        if (site.random() < 0.7) {
          const endMs = site.world.now + 500;
          while (node.status().replicas.length < 4 && site.world.now < endMs) await site.sleep(0.1);
        }
        site.world.crash(SPARE);
        return async () => {
          await node.cancelReplicaChange();
          await change;
          await node.put('probe', '').then(() => node.delete('probe'));
          site.world.restart(other);
        };
      },
    };
  },
};

/** A fair lock service that the faults spare. It revokes the lock of a node that stops. */
class Lock {
  readonly #site: Site;
  #token = 0;
  #holder: { id: string; node: SingleLeader } | undefined;

  constructor(site: Site) {
    this.#site = site;
  }

  run(): void {
    const site = this.#site;
    site.world.after(50, () => this.run());
    const holder = this.#holder;
    if (holder && site.handle(holder.id) === holder.node) return;
    const token = ++this.#token;
    const id = VOTERS[token % VOTERS.length]!;
    const node = site.handle<SingleLeader>(id);
    this.#holder = node && { id, node };
    void node?.lead({ token, signal: new AbortController().signal }).then(() => {
      if (this.#token === token) this.#holder = undefined;
    });
  }
}
