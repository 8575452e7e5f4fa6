import { expect, it } from 'vitest';
import * as hashring from '../../src/index.ts';

it('the names of earlier releases still work', () => {
  const { next, newer, plan, nextView, newerView, planMigration } = hashring;
  expect([next, newer, plan]).toEqual([nextView, newerView, planMigration]);
});
