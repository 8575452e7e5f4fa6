// @boundaries-ignore one suite for all engines of the repository
import { describeRules } from '../../../sim/test/engine-suites/rules.ts';
import { openLsmStore } from '../../src/index.ts';
import { TINY } from '../tiny.ts';
import { corrupt } from './corrupt.ts';

describeRules({ open: openLsmStore, tiny: TINY, corrupt });
