// @boundaries-ignore one suite for all engines of the repository
import { describePlantedTables } from '../../../sim/test/engine-suites/tables.ts';
import { openBtree } from '../../src/index.ts';
import { TINY } from '../tiny.ts';

describePlantedTables((options) => openBtree('d', { ...TINY, ...options }));
