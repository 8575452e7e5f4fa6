/** The sagas of a canary that adds a step, and of `golden/canary-1.json`. */
import { type Definition, type SagaContext, saga } from '../src/index.ts';

/** `calls` gets `ID STEP WORKER` for each call. Only the worker named 'new' has the patch. */
export function orderOf(worker: string, calls: string[]): Definition {
  return saga('order', async (ctx) => {
    const step = (name: string) =>
      ctx.step(name, {
        run: () => void calls.push(`${ctx.sagaId} ${name} ${worker}`),
        compensate: () => calls.push(`${ctx.sagaId} undo-${name} ${worker}`),
        retry: { attempts: 1 },
      });
    await step('reserve');
    if (worker === 'new' && ctx.patched('screen')) await step('screen');
    await ctx.receive('paid');
    await step('ship');
    return 'shipped';
  });
}

/** Has an effect in its first round only. */
export const booking: Definition = saga(
  'booking',
  async (ctx: SagaContext, isLast: boolean = false) => {
    if (isLast) return ctx.receive('confirmed');
    await ctx.step('hold', { run() {}, compensate() {} });
    return ctx.continueAsNew(true);
  },
);

export const trip: Definition = saga('trip', (ctx) => ctx.child('room', booking as never, false));

export const refused: Definition = saga('refused').step('reserve', {
  compensate: null,
  run() {
    throw Object.assign(new Error('sold out'), { refusalCode: 'sold-out', isFinalRefusal: true });
  },
});
