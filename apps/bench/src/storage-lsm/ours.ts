/** `@ds/storage-lsm` with the defaults of `openLsm`, on the machine's files. */
import { ownVersion } from '../contender.ts';
import { openOurs } from './opener.ts';
import { runEngine } from './workload.ts';

await runEngine({
  name: '@ds/storage-lsm',
  version: ownVersion('@ds/storage-lsm'),
  configuration: 'the defaults of openLsm',
  open: openOurs,
  compresses: true,
});
