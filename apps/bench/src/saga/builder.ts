/** The builder's sagas of this checkout, as the peer of its functions. */
import { openSagas, saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import { measureSagas } from './sagas.ts';

await measureSagas(
  { saga, openSagas, openPostgresSagas, openLsmStore, nodeFileSystem },
  { name: 'builder', version: ownVersion('@ds/saga'), configuration: 'on storage-lsm, defaults' },
);
