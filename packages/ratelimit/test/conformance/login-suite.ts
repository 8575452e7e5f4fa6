/**
 * Generated logins through generated outages: a valid user is not blocked, and wrong passwords stay
 * limited, with each way to write a login.
 */
import { ManualClock } from '@ds/clock/memory';
import { drawOne, type Random, seededRandom } from '@ds/sim';
import { expect, it, onTestFinished, vi } from 'vitest';
import { rateLimitFetch } from '../../src/http.ts';
import { type Open, type OutageRig, PROBE_MS } from './outage-suite.ts';

type Limiter = OutageRig['limiter'];
/** Resolves to whether the attempt was admitted, so that its password was checked. */
type Recipe = (limiter: Limiter, user: string, isValid: boolean) => Promise<boolean>;

const LIMIT = 3;
const ROUNDS = 4 * LIMIT;
const SEED_FACTOR = Number(process.env.DS_SEEDS ?? 1);
const FIRST_SEED = Number(process.env.DS_FIRST_SEED ?? 1);

function ignoreOutage(error: unknown): void {
  if (Object(error).code !== 'RATELIMIT_UNAVAILABLE') throw error;
}

const RECIPES = {
  async 'decide and reset'(limiter, user, isValid) {
    const { allowed } = await limiter.decide(user);
    if (allowed && isValid) await limiter.reset!(user).catch(ignoreOutage);
    return allowed;
  },
  async 'decide and refund'(limiter, user, isValid) {
    const { allowed } = await limiter.decide(user);
    if (allowed && isValid) await limiter.refund(user).catch(ignoreOutage);
    return allowed;
  },
  async 'peek and penalize'(limiter, user, isValid) {
    const { allowed } = await limiter.peek!(user);
    if (allowed && !isValid) await limiter.penalize(user).catch(ignoreOutage);
    return allowed;
  },
  async 'peek and block'(limiter, user, isValid) {
    const { allowed } = await limiter.peek!(user);
    if (allowed && !isValid) await limiter.block!(user, 1e9).catch(ignoreOutage);
    return allowed;
  },
  async middleware(limiter, user, isValid) {
    const options = { key: () => user, count: 'failed', clock: new ManualClock() } as const;
    const respond = () => new Response(null, { status: isValid ? 200 : 401 });
    const serve = rateLimitFetch(respond, limiter, options);
    return (await serve(new Request('http://localhost/'))).status !== 429;
  },
} satisfies Record<string, Recipe>;

/** Runs a round of logins under some fault. */
export type Fault<Rig> = (rig: Rig, logins: () => Promise<void>, random: Random) => Promise<void>;

export const STALLS: Record<string, Fault<OutageRig>> = {
  async 'answers after every timeout'(rig, logins) {
    rig.stall();
    await logins();
    await rig.resume();
  },
  async 'stalls now and then'(rig, logins, random) {
    if (random() < 0.6) rig.stall();
    await logins();
    if (random() < 0.6) await rig.resume();
  },
};

export function testLogins<Rig extends OutageRig>(
  open: (policy: Parameters<Open>[0]) => Promise<Rig>,
  faults: Record<string, Fault<Rig>> = STALLS,
  { hasBlocks = true, seeds: count = 10 }: { hasBlocks?: boolean; seeds?: number } = {},
): void {
  const names = hasBlocks ? Object.keys(RECIPES) : ['decide and refund', 'middleware'];
  const seeds = Array.from(
    { length: Math.ceil(count * SEED_FACTOR) },
    (_, nth) => FIRST_SEED + nth,
  );
  const runs = Object.keys(faults).flatMap((fault) => seeds.map((seed) => [fault, seed] as const));

  it.each(runs)(
    'only wrong passwords are limited if the backend %s (seed %i)',
    async (fault, seed) => {
      const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
      onTestFinished(() => warn.mockRestore());
      const random = seededRandom(seed);
      const rig = await open({ limit: LIMIT, per: 'day', ...(hasBlocks && { blockMs: 1e9 }) });

      const users = names.flatMap((name) =>
        ['valid 1', 'valid 2', 'wrong 1', 'wrong 2'].map((who) => ({
          key: `${name}, ${who}`,
          recipe: RECIPES[name as keyof typeof RECIPES],
          isValid: who.startsWith('valid'),
          admitted: 0,
          denied: 0,
        })),
      );
      async function logIn(user: (typeof users)[number]): Promise<void> {
        const isAdmitted = await user.recipe(rig.limiter, user.key, user.isValid);
        user[isAdmitted ? 'admitted' : 'denied'] += 1;
      }
      async function logins(share: number): Promise<void> {
        await rig.run(Promise.all(users.filter(() => random() < share).map(logIn)));
      }
      /** The call of another user may end the outage, so that the next decisions are sent. */
      async function pause(ms: number): Promise<void> {
        await rig.pass(ms);
        await rig.run(Promise.resolve(rig.limiter.decide('another user', 0)));
      }

      for (let round = 0; round < ROUNDS; round += 1) {
        await pause(drawOne(random, [100, 1_500, PROBE_MS]));
        await faults[fault]!(rig, () => logins(0.9), random);
      }
      expect(rig.limiter.status().allowedAlone).toBeGreaterThan(0);
      await rig.resume();
      await pause(PROBE_MS);
      await logins(1);

      // The backend and the fallback each admit up to the limit.
      const wronged = users.filter((user) =>
        user.isValid ? user.denied > 0 : user.admitted > 2 * LIMIT,
      );
      expect(wronged.map(({ key }) => key).join('; ')).toBe('');
    },
  );
}
