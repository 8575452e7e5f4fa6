/** What `status().problems` reports. Each problem is derived from the current state, and ends with it. */

import type { KvProblem } from '@ds/kv';
import { engineProblems } from '@ds/kv/internal';
import { foreignPeer } from '../recovery/installation.ts';
import { covers, type Origin } from './causality.ts';
import type { Peer, Peers } from './peers.ts';
import type { Replica } from './replica.ts';

export function problemsOf(replica: Replica, peers: Peers): KvProblem[] {
  const all = [...peers.all.values()];
  const problems = [
    ...engineProblems(replica.failure),
    ...replica.space.problems,
    ...replica.time.problems(),
  ];
  for (const peer of all) {
    const { id, foreignId } = peer;
    if (foreignId !== undefined && peers.isInContact(peer)) {
      problems.push(foreignPeer(id, replica.metadata.installationId!, foreignId));
    }
    problems.push(...restoredDisk(replica, peer), ...lostWrites(replica, peer, all));
  }
  return problems;
}

/** A peer holds writes of this leader's own disk that the disk lacks. */
function restoredDisk({ vector, metadata }: Replica, peer: Peer): KvProblem[] {
  const isMissing = (at: Origin): boolean => at.replica === metadata.replica && !covers(vector, at);
  if (![...peer.vector.values()].some(isMissing)) return [];
  const message = `this leader was restored from an older copy, and lacks writes of its own that ${peer.id} holds`;
  return [{ kind: 'stale-data', message, remedy: 'await sync(); the leader catches up by itself' }];
}

/** A peer once reported changes that neither it nor any other known leader still has. */
function lostWrites({ vector }: Replica, peer: Peer, all: readonly Peer[]): KvProblem[] {
  if (peer.archiveDigest !== peer.knownDigest) return [];
  const vectors = [vector, ...all.map((each) => each.vector)];
  let count = 0;
  for (const { writer, sequence } of peer.unreceived) {
    const held = Math.max(...vectors.map((each) => each.get(writer)?.sequence ?? 0));
    count += Math.max(0, sequence - held);
  }
  if (count === 0) return [];
  const message = `${peer.id} has restarted without ${count} changes that it had not yet passed on; its disk was replaced or restored`;
  const remedy = `restart ${peer.id} on its former disk and await sync(), or reopen this leader to accept the loss`;
  return [{ kind: 'lost-writes', node: peer.id, message, remedy }];
}
