/** etcd's lock service (`v3lockpb.Lock`) over gRPC, with pre-encoded requests. */

import { whenReady } from '../kv/load.ts';
import { Connection } from '../kv-store/connection.ts';
import { ask, etcdVersion, startEtcd } from '../kv-store/etcd-servers.ts';
import { bytesField, grpc, grpcRequest } from '../kv-store/grpc.ts';
import { CONTENDERS, LOCK, runLockRound, type Turn } from './load.ts';

/** Longer than a round, so that the leases need no renewal. */
const LEASE_SECONDS = 600;
/** The tag of varint field 2. Lease ids below 128 take one byte. */
const LEASE_FIELD = 0x10;

const { servers, clients } = await startEtcd();
const connections: Connection[] = [];
try {
  for (const port of clients) {
    await whenReady(servers, () => ask(port, '/v3/kv/range', { key: btoa(LOCK) }));
  }
  const turns: Turn[] = [];
  for (let lease = 1; lease <= CONTENDERS; lease += 1) {
    turns.push(await contender(clients[lease % clients.length]!, lease));
  }
  await runLockRound(
    {
      name: 'etcd',
      version: etcdVersion() ?? 'unknown',
      configuration: '3 processes, its lock service over gRPC without TLS, fsync on',
    },
    turns,
  );
} finally {
  for (const connection of connections) connection.close();
  await servers.stop();
}

async function contender(port: number, lease: number): Promise<Turn> {
  await ask(port, '/v3/lease/grant', { ID: lease, TTL: LEASE_SECONDS });
  const connection = await Connection.open(port, grpc());
  connections.push(connection);
  const lock = grpcRequest(
    '/v3lockpb.Lock/Lock',
    Buffer.concat([bytesField(1, Buffer.from(LOCK)), Buffer.of(LEASE_FIELD, lease)]),
  );
  // The key that Lock returns. With a wrong key, the other contenders would wait forever.
  const key = Buffer.from(`${LOCK}/${lease.toString(16)}`);
  const unlock = grpcRequest('/v3lockpb.Lock/Unlock', bytesField(1, key));
  return async (onHeld) => {
    await connection.ask(lock);
    onHeld();
    await connection.ask(unlock);
  };
}
