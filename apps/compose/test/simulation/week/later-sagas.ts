/**
 * The sagas of the shop's later releases.
 *
 * - Release 2 adds a step to the checkout. It also adds the saga `statement`, which has a concurrency
 *   limit and a throttle for each tenant.
 * - Release 3 adds a further step to the checkout, and a second version of `statement`.
 *
 * After a rollback, a saga that has used the newer code is parked until that code returns.
 */
import { NonRetryableError, type SagaContext, saga, throttle } from '@ds/saga';
import type { Payments } from '../../../tutorial/payments.ts';
import type { Db, HoldKey } from '../../../tutorial/rules.ts';
import type { LaterRelease } from './later-rules.ts';

/** The same as the tutorial's, so all releases share its count. */
export const PROVIDER = throttle('provider', { limit: 20, per: 'second' });
export const MAIL = throttle('mail', { limit: 5, per: 'hour' });
export const STATEMENTS_AT_A_TIME = 2;

export interface Statement {
  readonly account: string;
  /** The length of the text to render. */
  readonly length: number;
  /** Any JSON data, which only gives the input its size or depth. */
  readonly note?: unknown;
}

export interface Mailer {
  render(sagaId: string, length: number, signal: AbortSignal): Promise<string>;
  send(sagaId: string, isComplete: boolean): void;
}

export function laterSagas(release: LaterRelease, db: Db, payments: Payments, mailer: Mailer) {
  const versions = release === 2 ? [1] : [1, 2];
  const statements = versions.map((version) => statementSaga(version, db, mailer));
  return [checkoutSaga(release, db, payments), ...statements];
}

const checkoutSaga = (release: LaterRelease, db: Db, payments: Payments) =>
  saga('checkout', async (ctx, { hold, card }: { hold: HoldKey; card: string }) => {
    const amount = await ctx.step('begin', {
      run: ({ signal }) => db.propose(['beginPayment', hold], { signal }),
      compensate: ({ signal }) => db.propose(['release', hold], { signal }),
    });
    if (ctx.patched('screen')) await ctx.step('screen', { run: () => 'clear' });
    await ctx.step('charge', {
      throttle: PROVIDER,
      timeoutMs: 10_000,
      retry: { attempts: 30, initialMs: 1_000, maxMs: 60_000 },
      async run({ signal }) {
        const isPaid = await payments.charge(ctx.sagaId, amount, card, signal);
        if (!isPaid) throw new NonRetryableError('declined');
      },
      compensate: ({ signal }) => payments.refund(ctx.sagaId, signal),
    });
    await ctx.pivot('sell', { run: ({ signal }) => db.propose(['sell', hold], { signal }) });
    if (release === 3 && ctx.patched('receipt')) {
      await ctx.step('receipt', { run: ({ signal }) => db.query(['hold', hold], { signal }) });
    }
    return `paid ${amount}`;
  });

function statementSaga(version: number, db: Db, mailer: Mailer) {
  const concurrency = { limit: STATEMENTS_AT_A_TIME, per: 'account' } as const;
  return saga('statement', { version, concurrency }, async (ctx: SagaContext, input: Statement) => {
    const { account, length } = input;
    if (version === 2) {
      await ctx.step('count', {
        run: async ({ signal }) => (await db.query(['holds', account], { signal })).length,
      });
    }
    const text = await ctx.step('render', {
      run: ({ signal }) => mailer.render(ctx.sagaId, length, signal),
    });
    await ctx.pivot('send', {
      throttle: MAIL.for(account),
      run: () => mailer.send(ctx.sagaId, text.length === length),
    });
  });
}
