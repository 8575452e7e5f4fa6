// @boundaries-ignore one suite for all engines of the repository
import { runRole } from '../../../sim/test/engine-suites/reader-process.ts';
import { sharedEngine } from '../shared-engine.ts';

await runRole(sharedEngine);
