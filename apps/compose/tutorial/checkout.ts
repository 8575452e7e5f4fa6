import { NonRetryableError, saga, throttle } from '@ds/saga';
import type { Payments } from './payments.ts';
import type { Db, HoldKey } from './rules.ts';

const provider = throttle('provider', { limit: 20, per: 'second' });

export const checkoutSaga = (db: Db, payments: Payments) =>
  saga('checkout', async (ctx, { hold, card }: { hold: HoldKey; card: string }) => {
    const amount = await ctx.step('begin', {
      run: ({ signal }) => db.propose(['beginPayment', hold], { signal }),
      compensate: ({ signal }) => db.propose(['release', hold], { signal }),
    });
    await ctx.step('charge', {
      throttle: provider,
      timeoutMs: 10_000,
      retry: { attempts: 30, initialMs: 1_000, maxMs: 60_000 },
      async run({ signal }) {
        const isPaid = await payments.charge(ctx.sagaId, amount, card, signal);
        if (!isPaid) throw new NonRetryableError('declined');
      },
      compensate: ({ signal }) => payments.refund(ctx.sagaId, signal),
    });
    await ctx.pivot('sell', { run: ({ signal }) => db.propose(['sell', hold], { signal }) });
    return `paid ${amount}`;
  });
