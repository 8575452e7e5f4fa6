import { ownFile, ownVersion } from '../contender.ts';
import { runSubjects } from './programs.ts';

const openerOf = (name: string) => ({
  toWrite: `library.${name}(path)`,
  toRead: `library.${name}(path, { readOnly: true })`,
});

runSubjects(
  { name: '@ds/*', version: ownVersion('@ds/cache'), configuration: 'defaults' },
  ownFile('.'),
  [
    { row: 'LSM tree', library: '@ds/storage-lsm', open: openerOf('openLsm') },
    { row: 'B+tree', library: '@ds/storage-btree', open: openerOf('openBtree') },
    { row: 'cache', library: '@ds/cache' },
    { row: 'limiter', library: '@ds/ratelimit' },
  ],
);
