/** The sagas of golden/parking-1.json. Each has met its fault, and `isFixed` removes that. */
import { type Definition, NonRetryableError, saga } from '../src/index.ts';

export function sagasOf(isFixed: boolean, calls: string[]): Definition[] {
  const logged = (name: string) => () => void calls.push(name);
  const buggy = saga('buggy', async (ctx) => {
    await ctx.step('reserve', { run: logged('reserve'), compensate: logged('release') });
    try {
      if (!isFixed) throw new ReferenceError('total is not defined');
      await ctx.pivot('ship', { run: logged('ship') });
    } finally {
      await ctx.step('cleanup', { run: logged('cleanup') });
    }
  });
  const plan = saga('plan', async (ctx) => {
    await ctx.pivot('deposit', { run: logged('deposit') });
    const run = () => (isFixed ? 'paid' : Promise.reject(new NonRetryableError('declined')));
    const rest = await ctx.pivot('rest', { run });
    await ctx.receive('go');
    return rest;
  });
  const dated = saga('dated', async (ctx) => {
    const run = () => Promise.reject(Object.assign(new Error('gone'), { code: 'ENOENT' }));
    const code = await ctx.step('read', { run, retry: { attempts: 1 } }).catch(({ code }) => code);
    const nowMs = ctx.now();
    await ctx.sleepUntil(nowMs + 60_000);
    return [code, nowMs];
  });
  return [buggy, plan, dated];
}
