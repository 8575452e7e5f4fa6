/** `openBtree` with its defaults, or `openLsm` with `--engine lsm`. */
import { openBtree } from '@ds/storage-btree';
import { openLsm } from '@ds/storage-lsm';
import { ownVersion } from '../contender.ts';
import type { Customer } from '../storage-btree-typed/workload.ts';
import { runReaders } from './workload.ts';

const isLsm = process.argv.includes('--engine=lsm');
const name = isLsm ? '@ds/storage-lsm' : '@ds/storage-btree';
const READ_ONLY = { readOnly: true } as const;

await runReaders({
  name,
  version: ownVersion(name),
  configuration: 'defaults',
  openWriter: (path) => (isLsm ? openLsm<Customer>(path) : openBtree<Customer>(path)),
  openReader: (path) =>
    isLsm ? openLsm<Customer>(path, READ_ONLY) : openBtree<Customer>(path, READ_ONLY),
});
