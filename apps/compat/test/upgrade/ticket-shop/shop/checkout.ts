import type { RaftCalls } from '@ds/raft';
import { type FunctionSaga, NonRetryableError, saga, throttle } from '@ds/saga';
import { type Audit, CALLS_PER_SECOND, type Event, type HoldKey } from './rules.ts';

export type Call = readonly [name: string, argument?: unknown];
export type Db = RaftCalls<Call, unknown, Call, Audit>;
export type Checkout = { hold: HoldKey; event: Event; card: 'good' | 'stolen' };
/** `atMs` is when the call began in its worker, which is the time that a throttle counts. */
export type ProviderCall = Omit<Checkout, 'hold'> & { reference: string; atMs: number };

export const checkoutSaga = (
  db: Db,
  providerUrl: string,
  { screens }: { screens: boolean },
): FunctionSaga<Checkout, string> =>
  saga('checkout', async (ctx, { hold, event, card }: Checkout) => {
    async function ask(path: string, signal: AbortSignal): Promise<unknown> {
      const call: ProviderCall = { reference: ctx.sagaId, event, card, atMs: Date.now() };
      const request = { method: 'POST', body: JSON.stringify(call), signal };
      return (await fetch(`${providerUrl}/${path}`, request)).json();
    }

    await ctx.step('begin', {
      async run({ signal }) {
        const isHeld = await db.propose(['beginPayment', hold], { signal });
        if (!isHeld) throw new NonRetryableError('expired');
      },
      compensate: ({ signal }) => db.propose(['release', hold], { signal }),
    });
    if (screens && ctx.patched('screening')) {
      await ctx.step('screen', { run: ({ signal }) => db.propose(['screen', hold], { signal }) });
    }
    await ctx.step('charge', {
      throttle: throttle(event, { limit: CALLS_PER_SECOND[event], per: 'second' }),
      retry: { attempts: 30 },
      async run({ signal }) {
        if (!(await ask('charge', signal))) throw new NonRetryableError('declined');
      },
      compensate: ({ signal }) => ask('refund', signal),
    });
    await ctx.pivot('sell', { run: ({ signal }) => db.propose(['sell', hold], { signal }) });
    return 'paid';
  });
