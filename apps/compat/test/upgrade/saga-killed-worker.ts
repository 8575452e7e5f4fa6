/**
 * A worker process for saga-killed.slow.test.ts, with a saga for each situation in which the two releases
 * decide differently. With the argument `hangs`, each saga stops in the call in which it is to be killed.
 */
import { NonRetryableError, type SagaContext, type StepCall, saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import pg from 'pg';

export interface Call {
  /** The saga's id, and the name of the call. */
  readonly call: string;
  readonly key: string;
  readonly attempt: number;
  readonly hangs: boolean;
}

type Context = Pick<StepCall, 'sagaId' | 'idempotencyKey' | 'attempt'>;

const [host, mode] = process.argv.slice(2);
const isDoomed = mode === 'hangs';
process.on('disconnect', () => process.exit());

function report(name: string, context: Context, hangs = false): Promise<void> {
  const { sagaId, idempotencyKey: key, attempt } = context;
  process.send!({ call: `${sagaId} ${name}`, key, attempt, hangs } satisfies Call);
  return hangs ? new Promise(() => {}) : Promise.resolve();
}

const ends = (name: string) => (context: Context) => report(name, context);
const hangs = (name: string) => (context: Context) => report(name, context, isDoomed);

async function failingHelper(ctx: SagaContext): Promise<void> {
  await ctx.step('reserve', {
    async run(context) {
      await report('reserve', context);
      throw new NonRetryableError('sold out');
    },
  });
}

const sagas = [
  saga('bug', async (ctx) => {
    await ctx.step('reserve', { run: ends('reserve'), compensate: hangs('release') });
    await ctx.step('charge', { run: ends('charge'), compensate: ends('refund') });
    throw new TypeError('total is not a function');
  }),
  saga('date', async (ctx) => {
    const run = (context: Context) => report('book', context).then(() => new Date());
    await ctx.step('book', { run, compensate: hangs('cancel') });
  }),
  saga('refusal', async (ctx) => {
    await ctx.step('reserve', { run: ends('reserve'), compensate: ends('release') });
    await ctx.pivot('charge', {
      async run(context) {
        await report('charge', context, isDoomed && context.attempt > 1);
        throw isDoomed ? new Error('no reply') : new NonRetryableError('already charged');
      },
    });
  }),
  saga('helper', async (ctx: SagaContext) => {
    void failingHelper(ctx);
    await ctx.step('pack', { run: hangs('pack') });
    await ctx.pivot('ship', { run: ends('ship') });
  }),
  saga('shipping', async (ctx: SagaContext) => {
    void failingHelper(ctx);
    await ctx.pivot('ship', { run: hangs('ship') });
  }),
  saga('builder')
    .step('reserve', { run: ends('reserve'), compensate: null })
    .pivot('charge', { run: hangs('charge') }),
  saga('retried', (ctx) => {
    const run = async (context: Context) => {
      const isRetry = ++carrierCalls > 2;
      await report('ship', context, isDoomed && isRetry);
      if (isDoomed) throw new Error('the carrier is down');
    };
    return ctx.pivot('ship', { run, retry: { attempts: 2, initialMs: 1 } });
  }),
  saga('null-input', async (ctx, region: string | null = 'default') => {
    await ctx.step(`read ${region}`, { run: ends('read') });
    await ctx.step('write', { run: hangs('write') });
    return region;
  }),
  saga('committed', async (ctx) => [await ctx.receive('to'), await ctx.receive('to')]),
];
let carrierCalls = 0;

const pool = new pg.Pool({ host, user: 'postgres' });
await openPostgresSagas({ pool, sagas, leaseMs: 3_000, timeoutMs: 30_000, onProblem() {} });
process.send!('ready');
