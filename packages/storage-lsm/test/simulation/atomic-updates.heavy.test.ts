// @boundaries-ignore one suite for all engines of the repository
import { describeAtomicUpdates } from '../../../sim/test/engine-suites/atomic-updates.ts';
import { lsmUpdates } from './atomic-updates.ts';

describeAtomicUpdates(lsmUpdates);
