/** A leader and one synchronous follower, with the clients connected to the leader. */
import { fileURLToPath } from 'node:url';
import type { RoundReport } from '../bench.ts';
import { measure } from '../kv/load.ts';
import { EMBEDDED, SYNCHRONOUS } from './names.ts';
import { startEmbedded, startReplicas } from './replicas.ts';

const folder = fileURLToPath(new URL('.', import.meta.url));
const report: RoundReport = {
  name: '@ds/replication',
  version: 'workspace',
  configuration: '2 processes on LSM trees, connectKv over WebSockets, fsync on',
  figures: await measure({
    [SYNCHRONOUS]: () => startReplicas(folder),
    [EMBEDDED]: () => startEmbedded(folder),
  }),
};
console.log(JSON.stringify(report));
