/**
 * Measures etcd. It reads only by ReadIndex, so its figures are the same in the rows with and
 * without read leases.
 */
import { openEtcd } from './etcd-cluster.ts';
import { etcdVersion } from './etcd-servers.ts';
import { runRound, selectedPart } from './figures.ts';

const part = selectedPart();
await runRound(
  {
    name: 'etcd',
    version: etcdVersion() ?? 'unknown',
    configuration: '3 processes, gRPC without TLS (over HTTP: its JSON gateway), fsync on',
  },
  await openEtcd(),
  part,
);
