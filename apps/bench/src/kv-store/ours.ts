/** Measures three nodes of `apps/kv-store`. */
import { runRound, selectedPart } from './figures.ts';
import { openKvStore } from './our-cluster.ts';

const part = selectedPart();
await runRound(
  {
    name: 'apps/kv-store',
    version: 'workspace',
    configuration: '3 processes, its binary protocol over WebSockets, fsync on',
  },
  await openKvStore(part === 'leases' ? ['--lease-reads'] : []),
  part,
);
