// @boundaries-ignore one suite for all engines of the repository
import { describePlanted } from '../../../sim/test/engine-suites/faults.ts';
import { BUGS, plant } from '../planted.ts';

const engineBugs = { bugs: BUGS, plant };

describePlanted(engineBugs, {
  'the meta page is written before the pages are durable': 10,
  'the meta page is written before its log is durable': 1,
  'a page is overwritten while a reader needs it': 1,
  'a page is overwritten while the last checkpoint needs it': 16,
  'checksums are not compared': 4,
  'a split is not propagated to the parent': 1,
  'the free list is lost when opening': 1,
  'a write is acknowledged before its sync': 31,
  'a failed sync is retried': 110,
  'the log is released before the tree is durable': 27,
  'the directory is never synced': 3,
  'stale records of a recycled log are replayed': 11,
  'a transaction is committed in two halves': 13,
  'a bulk load ends before it is durable': 1,
});
