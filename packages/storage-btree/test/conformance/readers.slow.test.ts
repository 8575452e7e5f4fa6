import { join } from 'node:path';
// @boundaries-ignore one suite for all engines of the repository
import {
  describeReaderProcesses,
  describeReaders,
} from '../../../sim/test/engine-suites/readers.ts';
import { seedsFrom } from '../seeds.ts';
import { sharedEngine } from '../shared-engine.ts';

describeReaders(sharedEngine, seedsFrom(1, 10));
describeReaderProcesses(sharedEngine, {
  role: join(import.meta.dirname, '../process/reader-role.ts'),
  bin: join(import.meta.dirname, '../../src/bin.ts'),
});
