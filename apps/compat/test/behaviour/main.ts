/**
 * Runs the probes in the working directory, and sends the outcomes to its parent. It is bundled
 * against the previous release and against this checkout, so it uses only what both export.
 */
import cluster from 'node:cluster';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtree } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { openLsm } from '@ds/storage-lsm';
import { probeCluster } from './cluster.ts';
import { finishJob, probeDisconnectedWorker } from './disconnected-worker.ts';
import { probeGateway } from './gateway.ts';
import { LIBRARIES } from './libraries.ts';
import { probeMiddleware } from './middleware.ts';
import { reportOutcomes } from './observe.ts';
import { probeSchedules } from './schedules.ts';
import { probeTypedStore } from './typed-stores.ts';

const onDisk = { fileSystem: nodeFileSystem() };

if (cluster.isWorker) await finishJob();
else {
  await reportOutcomes({
    ...LIBRARIES,
    cluster: probeCluster,
    gateway: probeGateway,
    middleware: probeMiddleware,
    schedule: probeSchedules,
    worker: probeDisconnectedWorker,
    openLsm: async (probes) => probeTypedStore(probes, await openLsm<number>('typed-lsm', onDisk)),
    openBtree: async (probes) =>
      probeTypedStore(probes, await openBtree<number>('typed-btree', onDisk)),
    openHash: async (probes) =>
      probeTypedStore(probes, await openHash<number>('typed-hash', onDisk)),
  });
}
