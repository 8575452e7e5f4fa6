/** Like main.ts, for the probes of exports that 0.7.0 added, which earlier releases cannot bundle. */
import cluster from 'node:cluster';
import { nodeFileSystem } from '@ds/storage/node';
import { openBtree } from '@ds/storage-btree';
import { openHash } from '@ds/storage-hash';
import { openLsm } from '@ds/storage-lsm';
import { finishJob, probeDisconnectedWorker } from './disconnected-worker.ts';
import { probeMiddleware } from './middleware.ts';
import { reportOutcomes } from './observe.ts';
import { probeSchedules } from './schedules.ts';
import { probeTypedStore } from './typed-stores.ts';

const onDisk = { fileSystem: nodeFileSystem() };

if (cluster.isWorker) await finishJob();
else {
  await reportOutcomes({
    middleware: probeMiddleware,
    schedule: probeSchedules,
    worker: probeDisconnectedWorker,
    openLsm: async (probes) => probeTypedStore(probes, await openLsm<number>('lsm', onDisk)),
    openBtree: async (probes) => probeTypedStore(probes, await openBtree<number>('btree', onDisk)),
    openHash: async (probes) => probeTypedStore(probes, await openHash<number>('hash', onDisk)),
  });
}
