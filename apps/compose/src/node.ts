/** The whole assembly of one node: nine packages over one transport, clock and file system. */
import { ClusterCache } from '@ds/cache/cluster';
import { HybridLogicalClock } from '@ds/clock';
import { Document } from '@ds/crdt/document';
import { replicate } from '@ds/crdt/sync';
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { openRaftMember } from '@ds/raft';
import { DistributedLimiter } from '@ds/ratelimit/distributed';
import { openSagas, type Sagas } from '@ds/saga';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';
import type { Host } from './host.ts';
import { type Membership, type OpenMembership, openMembership } from './membership.ts';
import { groupOptions, openGroup } from './raft-group.ts';
import { BOARD, executeStock, LIMIT, type Order, orderSaga, type Stock } from './rules.ts';

export async function openNode(
  host: Host,
  join: OpenMembership = openMembership,
): Promise<ShopNode> {
  const { self, transport, fileSystem, directory, clock, random, onProblem } = host;
  const ports = { transport, clock, random, onProblem };

  // Two Raft groups share the transport. One keeps its state in an LSM tree, the other in a B+tree.
  const stock: Stock = await openRaftMember({
    ...groupOptions(host, 'stock'),
    ...{ fileSystem, directory: `${directory}/stock`, segmentBytes: 2 ** 16 },
    openStore: (location) => openLsm(location.directory, { fileSystem }),
    execute: executeStock,
  });
  const btree = await openBtreeStore({ fileSystem, directory: `${directory}/orders` });
  const orders = await openGroup(host, 'orders', { store: btree, apply: applyJournal });

  // The cache and the limiter find each key's owner on one ring. Nodes join and leave it.
  const membership = await join(host, [stock.node, orders.member]);
  const { view, leases } = membership;
  const cache = new ClusterCache<number>({ ...ports, view, ...leases, maxEntries: 1_000 });
  const limiter = new DistributedLimiter({ ...ports, view, ...LIMIT, whenUnavailable: 'deny' });

  // The document is not saved, so each start writes under a new name and gets the rest from peers.
  const board = new Document({ replica: `${self}/${random()}`, schema: BOARD });
  replicate(board, transport, { clock });
  const timestamps = new HybridLogicalClock({ clock });

  // Saga histories are replicated, so any node can take over the sagas of one that has died.
  const { machine, client, member } = orders;
  const readIndex = member.readIndex.bind(member);
  const journal = openReplicatedJournal({ machine, propose: client.propose, readIndex, clock });
  const order = orderSaga(self, stock);
  const sagas = await openSagas({ journal, sagas: [order], leaseMs: 3_000, clock, random });

  return { stock, membership, cache, limiter, board, timestamps, order, sagas };
}

export interface ShopNode {
  readonly stock: Pick<Stock, 'propose' | 'query' | 'status'>;
  readonly membership: Membership;
  readonly cache: Pick<ClusterCache<number>, 'fetch' | 'delete' | 'status'>;
  readonly limiter: Pick<DistributedLimiter, 'decide'>;
  readonly board: Document<typeof BOARD>;
  readonly timestamps: Pick<HybridLogicalClock, 'now' | 'update'>;
  readonly order: Order;
  readonly sagas: Sagas<never>;
}
