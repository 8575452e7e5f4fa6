/** Every protocol on a cluster of three NATS servers, one of which is killed under write load. */
import type { NatsTransport } from '@ds/transport-nats';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore the transport's tests own the private NATS servers
import { hasNats, NatsCluster } from '../../../../packages/transport-nats/test/nats-server.ts';
import { Cluster } from './cluster.ts';
import { CRDT_PROTOCOLS } from './crdt-protocols.ts';
import { lsm } from './engines.ts';
import { KV_PROTOCOLS } from './kv-protocols.ts';
import { natsNetwork } from './networks.ts';
import { NODES } from './protocol.ts';

const WRITES_PER_PHASE = 20;

/** The pause lasts until every node has acknowledged a write that started after the kill. */
function summary({ acknowledged, attempted }: Cluster, killedAtMs: number): string {
  const later = acknowledged.filter(({ startMs }) => startMs > killedAtMs);
  const resumedAtMs = Math.max(...NODES.map((id) => later.find(({ node }) => node === id)!.endMs));
  return (
    `${acknowledged.length} of ${attempted} writes acknowledged, ${later.length} after the kill; ` +
    `pause ${Math.round(resumedAtMs - killedAtMs)} ms`
  );
}

describe.skipIf(!hasNats)("when the leader's NATS server is killed", () => {
  for (const protocol of [...KV_PROTOCOLS, ...CRDT_PROTOCOLS]) {
    it(`${protocol.name} keeps writing, and loses no acknowledged write`, async (test) => {
      const nats = await NatsCluster.start(3);
      test.onTestFinished(() => nats.close());
      const network = natsNetwork(nats.urls);
      const cluster = await Cluster.create({ protocol, network, engine: lsm, thinkTimeMs: 5 });
      test.onTestFinished(() => cluster.close());
      const urlOf = (id: string): string =>
        `nats://${(cluster.node(id).transport as NatsTransport).status().server}`;

      await cluster.start(...NODES);
      await cluster.progress(WRITES_PER_PHASE, 'before the kill');
      const leader = await cluster.leader();
      expect(NODES.map(urlOf).sort(), 'one node on each server').toEqual(nats.urls.sort());
      const victim = nats.servers.find(({ url }) => url === urlOf(leader))!;
      const killed = victim.kill();
      const killedAtMs = performance.now();
      await killed;

      await cluster.progress(WRITES_PER_PHASE, 'after the kill');
      await cluster.stopWriting();
      await cluster.converge('after the kill');
      await cluster.check();
      expect(nats.urls.filter((url) => url !== victim.url)).toContain(urlOf(leader));
      console.info(`${protocol.name}: ${summary(cluster, killedAtMs)}`);
    });
  }
});
