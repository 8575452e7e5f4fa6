// @boundaries-ignore one suite for all engines of the repository
import { describeConcurrentFill } from '../../../sim/test/engine-suites/concurrent-fill.ts';
import { openBtreeStore } from '../../src/index.ts';

describeConcurrentFill(openBtreeStore);
