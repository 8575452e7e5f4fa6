/** While a server has not taken a key's last write, `whenUnavailable` answers for that key. */
import { expect, it } from 'vitest';
import { type OutageRig, PROBE_MS } from './outage-suite.ts';

const POLICY = { limit: 3, per: 'day', onProblem: (): void => {} } as const;
const UNAVAILABLE = { code: 'RATELIMIT_UNAVAILABLE' };

type Open = (options: typeof POLICY & { whenUnavailable: 'local' | 'deny' }) => Promise<OutageRig>;

/** @param rejectWrites makes the server answer only reads, until the rig's `resume` */
export function testRejectedWrites(open: Open, rejectWrites: () => Promise<unknown>): void {
  /** Returns how many of ten wrong passwords are checked by a login that peeks, then penalizes. */
  async function guess(rig: OutageRig, between: () => unknown = () => {}): Promise<number> {
    let checked = 0;
    for (let attempts = 0; attempts < 10; attempts += 1) {
      await rig.pass(PROBE_MS);
      const [peeked] = await rig.run(Promise.allSettled([rig.limiter.peek!('ada')]));
      if (peeked.status === 'rejected') {
        expect(peeked.reason).toMatchObject(UNAVAILABLE);
      } else if (peeked.value.allowed) {
        checked += 1;
        await expect(rig.run(rig.limiter.penalize('ada'))).rejects.toMatchObject(UNAVAILABLE);
      }
      await between();
    }
    return checked;
  }

  it.each([
    ['deny', 1],
    ['local', 3],
  ] as const)(
    "with '%s', %i wrong passwords are checked, even if other keys are written in between",
    async (whenUnavailable, expected) => {
      const rig = await open({ ...POLICY, whenUnavailable });
      await rejectWrites();
      const checked = await guess(rig, async () => {
        await rig.resume();
        await rig.pass(PROBE_MS);
        await rig.run(rig.limiter.penalize('bob'));
        await rejectWrites();
      });
      expect(checked).toBe(expected);
    },
  );

  it('a key that is only peeked at returns to the server with its counts unchanged', async () => {
    const rig = await open({ ...POLICY, whenUnavailable: 'deny' });
    await rig.run(rig.limiter.penalize('bob'));
    await rejectWrites();
    expect(await guess(rig)).toBe(1);
    await rig.run(Promise.allSettled([rig.limiter.penalize('bob', 0)]));

    await rig.resume();
    await rig.pass(PROBE_MS);
    for (let peeks = 0; peeks < 2; peeks += 1) {
      expect((await rig.run(rig.limiter.peek!('ada'))).remaining).toBe(3);
      expect((await rig.run(rig.limiter.peek!('bob'))).remaining).toBe(2);
    }
  });

  it('a rejected block holds for its key, and the server still answers for the others', async () => {
    const rig = await open({ ...POLICY, whenUnavailable: 'local' });
    await rig.run(rig.limiter.penalize('bob'));
    await rejectWrites();
    await expect(rig.run(rig.limiter.block!('ada', 1e9))).rejects.toMatchObject(UNAVAILABLE);

    await rig.pass(PROBE_MS);
    expect((await rig.run(rig.limiter.peek!('bob'))).remaining).toBe(2);
    expect((await rig.run(rig.limiter.peek!('ada'))).allowed).toBe(false);
  });
}
