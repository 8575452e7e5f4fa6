/** A simulated client with a named token. */

import { encodeCommand } from '@ds/raft/coordination';
import type { Transport } from '@ds/transport';
import type { ClusterHandle, MemberHandle } from '../../src/index.ts';
import { identityOf, TOKENS } from '../../src/member/access/token-format.ts';
import type { TokenRecord } from '../../src/member/access/token-table.ts';
import { Admission } from '../../src/member/clients/token-refusal.ts';
import * as storesModule from '../../src/stores/client/client-stores.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';
import { connectSimulated } from '../simulated-member.ts';
import type { SimulatedCluster } from '../stores/simulated-cluster.ts';

export const LEASE_MS = 2_000;

/**
 * Creates the token `name`, of seven letters, without the random secrets that a seed cannot repeat.
 * The simulated network has no handshake, so this also plays the listener, which closes the
 * connections of a revoked token and refuses the next.
 */
export async function connectLimited(
  cluster: SimulatedCluster,
  member: MemberHandle,
  name: string,
  grants: readonly string[],
): Promise<ClusterHandle> {
  const { client, access, node } = (await cluster.run(storeHostOf(member))).parts;
  const secrets = { hash: '0'.repeat(64), sealKey: name };
  const record: TokenRecord = { format: 1, name, id: name, ...secrets, grants, createdAtMs: 0 };
  const put = encodeCommand({ kind: 'put', key: TOKENS + name, value: JSON.stringify(record) });
  await cluster.run(client.propose(put).then(() => node.readIndex()));
  await cluster.world.runFor(300);

  const self = `${identityOf(name)}/x`;
  const servers = node.status().members;
  const admission = new Admission();
  cluster.world.addNode(self, (environment) =>
    connectSimulated(environment, LEASE_MS, { servers, storesModule, admission, hasGrants: true }),
  );
  const refusing = { peers: () => [], problemWith: () => ({ reason: 'wrong-token' }) };
  access.tokens.get(name)!.revocation.signal.addEventListener('abort', () => {
    cluster.world.after(20, () =>
      admission.update(refusing as unknown as Transport, servers, true),
    );
  });
  return cluster.member(self);
}

/** The codes of an error and its causes, outermost first. */
export function codesOf(error: unknown): string[] {
  const codes: string[] = [];
  for (let each = error; each !== undefined; each = Object(each).cause)
    codes.push(Object(each).code);
  return codes;
}
