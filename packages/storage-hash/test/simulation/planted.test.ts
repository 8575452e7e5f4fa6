// @boundaries-ignore one suite for all engines of the repository
import { describePlanted } from '../../../sim/test/engine-suites/faults.ts';
import { BUGS, plant } from '../planted.ts';

const engineBugs = { bugs: BUGS, plant };

describePlanted(engineBugs, {
  'the directory is never synced': 1,
  'checksums are not compared': 1,
  'a write is acknowledged before its sync': 4,
  'a sync that failed is tried again': 10,
  'a merged file is removed before the manifest is synced': 1,
  'a merge copies a value that was overwritten': 1,
  'a merge copies a value that was deleted': 1,
  'a merge skips the oldest file': 1,
  'a file is removed that a snapshot still reads': 2,
});
