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

const line = saga('line', (ctx) =>
  ctx.step('reserve', { run: hangs('reserve'), compensate: ends('release') }),
);

const sagas = [
  line,
  saga('undone', async (ctx) => {
    await ctx.step('reserve', { run: ends('reserve'), compensate: hangs('release') });
    throw new NonRetryableError('declined');
  }),
  saga('helper', async (ctx: SagaContext) => {
    void ctx
      .step('invoice', { run: hangs('invoice') })
      .then(() => ctx.step('mail', { run: ends('mail') }));
  }),
  saga('parent', (ctx) => ctx.child('tea', line, undefined)),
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
