// @boundaries-ignore one suite for all engines of the repository
import { describePlanted } from '../../../sim/test/engine-suites/faults.ts';
import { BUGS, plant } from '../planted.ts';

const engineBugs = { bugs: BUGS, plant };

describePlanted(engineBugs, {
  'the directory is never synced': 10,
  'checksums are not compared': 9,
  'lsm-current names a manifest that is not synced': 1,
  'a log is removed when its table is begun': 1,
  'a write is acknowledged before its sync': 16,
  'a sync that failed is tried again': 8,
  'sequences are used again after recovery': 1,
  'a tombstone is dropped above older data': 1,
  'a range tombstone is dropped above older data': 1,
  'a range tombstone is dropped that a snapshot cannot see yet': 16,
  'old records of a log used again are replayed': 9,
  'a result of another merge is accepted': 1,
  'what a merge is said to have made is not checked': 1,
});
