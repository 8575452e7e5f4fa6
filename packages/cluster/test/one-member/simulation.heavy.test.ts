/** Each remedy once. simulation.extended.test.ts has every case in both roles. */
import { expect, it } from 'vitest';
import { runOneMemberAvailability } from './availability-scenario.ts';
import { runOneMemberGrants } from './grants-scenario.ts';
import { CASES } from './site.ts';

const describeSeed = (seed: number) => {
  const [fault, remedy] = CASES[seed % CASES.length]!;
  return { seed, fault, remedy, role: seed % 2 === 0 ? 'leader' : 'follower' };
};

it.each([0, 10, 2, 12, 13, 5, 6, 16].map(describeSeed))(
  'the others serve beside the fault $fault on a $role, and to $remedy cures it',
  { timeout: 300_000 },
  async ({ seed, fault }) => {
    const { stuckMembers } = await runOneMemberAvailability(seed);
    expect(stuckMembers).toBe(Number(fault === 'keys' || fault === 'files' || fault === 'hang'));
  },
);

it.each([5, 14].map(describeSeed))(
  'a member that the fault $fault has stopped as a $role serves no grant that is gone',
  { timeout: 300_000 },
  async ({ seed }) => {
    expect((await runOneMemberGrants(seed)).stuckMembers).toBe(1);
  },
);
