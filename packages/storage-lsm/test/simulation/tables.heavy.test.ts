// @boundaries-ignore one suite for all engines of the repository
import { describeTables } from '../../../sim/test/engine-suites/tables.ts';
import { openLsm } from '../../src/index.ts';
import { seedsFrom } from '../seeds.ts';
import { TINY } from '../tiny.ts';

describeTables((options) => openLsm('d', { ...TINY, ...options }), seedsFrom(101, 50));
