/** `@ds/saga` of this checkout: a builder's sagas, and in rows f and g the same as a function. */
import { openMemorySagas, openSagas, type Saga, saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import { MemoryStore } from '@ds/storage/memory';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';
import { measureSagas, orderFunction, step } from './sagas.ts';

/** The CPU time to define and run one saga, in memory so that syncs do not hide the cost. */
async function costOf(steps: number): Promise<number> {
  const before = process.cpuUsage();
  let long: Saga = saga('long');
  for (let n = 0; n < steps; n += 1) long = long.step(`step-${n}`, step);
  const sagas = await openSagas({ store: new MemoryStore(), sagas: [long] });
  await (await sagas.start(long, 'long')).result();
  await sagas.close();
  return cpuUsSince(before);
}

/** The short saga is averaged over ten runs, so that both sides include garbage collection. */
async function scaling(): Promise<number> {
  let short = 0;
  for (let run = 0; run < 10; run += 1) short += (await costOf(1_000)) / 10;
  return (await costOf(10_000)) / short;
}

await measureSagas(
  { saga, openMemorySagas, openSagas, openPostgresSagas, openLsmStore, nodeFileSystem },
  { name: '@ds/saga', version: ownVersion('@ds/saga'), configuration: 'on storage-lsm, defaults' },
  orderFunction(saga),
  { 'e. CPU time of 10,000 steps, of 1,000': scaling },
);
