/** Tables on the LSM tree. */
import { openLsm } from '@ds/storage-lsm';
import { runEngine } from './run-engine.ts';

await runEngine('@ds/storage-lsm', (path) => openLsm(path, { durable: false }));
