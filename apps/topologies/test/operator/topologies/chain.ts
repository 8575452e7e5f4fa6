/** A chain of three nodes. Its authority is a machine of its own, which the faults also hit. */

import { type Guarantees, type Kv, openKv, serveKv } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import { type Chain, openChain } from '@ds/replication';
// @boundaries-ignore a planted bug replaces a private method
import { Authority } from '../../../../../packages/replication/src/chain/authority.ts';
// @boundaries-ignore a planted bug replaces a private method
import { ChainNode } from '../../../../../packages/replication/src/chain/node.ts';
import { hasCode, type Site } from '../site.ts';
import type { Deployment, Topology } from '../topology.ts';
import { LOG_PLANTS, LogOperator, replacing } from './replicated-log.ts';

const MEMBERS = ['a', 'b', 'c'];
const AUTHORITY = 'authority';
const SPARE = 'd';
const VIEW_KEY = 'view';
const LEASE_MS = 300;
const SETTLE_MS = 1500;
const GUARANTEES: Guarantees = {
  reads: ['linearizable', 'session', 'stale'],
  acks: ['quorum', 'all', 'one'],
  atomic: 'store',
  conflicts: 'none',
  conditions: true,
  watch: true,
  maxKeyBytes: 512,
  maxBatchBytes: 8192,
  maxBatchWrites: 1,
};

const common = { toleratedDisks: 1, toleratedFullDisks: 1, settleMs: SETTLE_MS, deploy };

export const topology: Topology = {
  ...common,
  nodes: MEMBERS,
  plants: {
    ...LOG_PLANTS,
    'keeps a member that lost its data': replacing(ChainNode, 'hasLostData', () => () => false),
  },
};

/** The same chain, while the authority's disk is replaced along with those of the nodes. */
export const authorityTopology: Topology = {
  ...common,
  nodes: [...MEMBERS, AUTHORITY],
  kinds: ['foreign-disk', 'wiped-disk', 'old-restore', 'live-restore', 'clock-step'],
  // The authority holds no data, so it cannot report what a restore of every member undid.
  hasWitness: ({ nodes }) => MEMBERS.some((id) => !nodes.includes(id)),
  plants: {
    'follows a foreign or restored authority': replacing(
      Authority,
      'objection',
      () => () => undefined,
    ),
  },
};

function deploy(site: Site): Deployment {
  // A short log makes returning nodes take snapshots.
  const maxLogBytes = site.random() < 0.5 ? 512 : 2 ** 20;
  site.add(AUTHORITY, async (environment) => {
    const { transport, clock, random } = environment;
    const kv = await openKv({ store: await site.openEngine(environment), clock, random });
    serveKv(kv, { transport, clock, random });
    return kv;
  });
  for (const id of MEMBERS) {
    site.add(id, async (environment) => {
      const { transport, clock, random } = environment;
      const authority = createRemoteKv({
        transport,
        clock,
        random,
        timeoutMs: LEASE_MS,
        servers: [AUTHORITY],
        guarantees: GUARANTEES,
      });
      return openChain({
        cluster: 'shop',
        transport,
        clock,
        random,
        authority,
        nodes: MEMBERS,
        store: await site.openEngine(environment),
        viewKey: VIEW_KEY,
        maxLogBytes,
        leaseMs: LEASE_MS,
        failureTimeoutMs: 400,
        timeoutMs: 1000,
      });
    });
  }
  const operator = new LogOperator<Chain>(site, MEMBERS);

  /** Whether the operator has agreed to continue although every disk is empty. */
  let hasLostAll = false;

  /** Gives consent to a loss only when the store asks for it. */
  async function recoverView(node: Chain): Promise<void> {
    try {
      await node.recoverView();
    } catch (error) {
      if (!hasCode(error)) throw error;
      if (error.message.includes('acceptDataLoss'))
        return node.recoverView({ acceptDataLoss: true });
      if (!error.message.includes('delete that key')) throw error;
      await site.handle<Kv>(AUTHORITY)!.delete(VIEW_KEY);
      await recoverView(node);
    }
  }

  return {
    endpoints: () => operator.nodes(),
    problems: () => operator.problems(),
    reportedLosses: async () => (hasLostAll ? () => true : operator.reportedLosses()),

    async applyRemedies() {
      await operator.replaceForeignDisks();
      await site.sleep(SETTLE_MS);
      const stranded = [...operator.nodes().values()].filter((node) =>
        node.status().problems.some(({ remedy }) => remedy.includes('recoverView')),
      );
      if (stranded.length === 0) return;
      const node = operator.holderOfData();
      hasLostAll ||= node.status().position === 0;
      await recoverView(node);
    },

    async startChange() {
      const [node] = operator.nodes().values();
      const change = node!.addNode(SPARE).catch((error) => {
        if (!hasCode(error)) throw error;
      });
      await site.sleep(100);
      return async () => {
        await node!.cancelAddNode(SPARE);
        await change;
      };
    },
  };
}
