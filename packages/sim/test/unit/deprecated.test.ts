import { expect, test } from 'vitest';
import * as engines from '../../src/engines.ts';
import { findPlantedBug, hunt, World } from '../../src/index.ts';

test('deprecated exports are aliases of the current ones', () => {
  expect(hunt).toBe(findPlantedBug);
  expect(engines.damageEverywhere).toBe(engines.corruptEveryByte);
  expect(engines.liveLong).toBe(engines.runEndurance);
  expect(engines.huntEngineBug).toBe(engines.findEngineBug);
  expect(engines.huntEngineBugs).toBe(engines.findEngineBugs);
  expect(engines.meetFault).toBe(engines.injectFault);
  expect(engines.meetFaultEverywhere).toBe(engines.injectFaultEverywhere);
});

test('deprecated world options still take effect', async () => {
  const world = new World({ seed: 1, allowRealWorld: true, leavesNothing: true });
  world.addNode('a', ({ clock }) => clock.setTimer(1_000 + Math.random(), () => {}));
  await world.runFor(1);
  await expect(world.close()).rejects.toMatchObject({ code: 'SIM_LEFT_BEHIND' });
});
