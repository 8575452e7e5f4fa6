/**
 * A saga worker in a process of its own, on PostgreSQL or as a member of a cluster. It makes the calls
 * that its parent sends. It is also bundled against release 0.7.0, which runs only the builders.
 */
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { type OpenClusterOptions, openCluster } from '@ds/cluster';
import { type Definition, openSagas, type StepCall, saga } from '@ds/saga';
import { openPostgresSagas } from '@ds/saga/postgres';
import pg from 'pg';

export interface SagaWorkerSettings {
  /** Has the file `effects`, with one {@link Effect} per line. */
  readonly directory: string;
  readonly form: 'functions' | 'builders';
  readonly leaseMs: number;
  readonly postgres?: string;
  readonly cluster?: OpenClusterOptions;
}

export interface Effect {
  readonly sagaId: string;
  readonly action: string;
  readonly key: string;
  readonly pid: number;
}

const settings: SagaWorkerSettings = JSON.parse(process.argv[2]!);
const { directory, form, leaseMs, postgres, cluster } = settings;
process.on('disconnect', () => process.exit());

/** The first worker that performs the action `fatal` dies between the effect and its record. */
async function perform(action: string, call: StepCall, fatal?: string): Promise<void> {
  const effect: Effect = {
    sagaId: call.sagaId,
    action,
    key: call.idempotencyKey,
    pid: process.pid,
  };
  appendFileSync(join(directory, 'effects'), `${JSON.stringify(effect)}\n`);
  const marker = join(directory, `killed at ${action}`);
  if (action === fatal && !existsSync(marker)) {
    writeFileSync(marker, '');
    process.kill(process.pid, 'SIGKILL');
  }
  await setTimeout(50);
}

function functions(): Definition[] {
  const parcel = saga('parcel', (ctx, fatal: string) =>
    ctx.step('pack', { run: (call) => perform('pack', call, fatal) }),
  );
  const order = saga('order', { signals: { card: String } }, async (ctx, fatal: string) => {
    const effect = (action: string) => (call: StepCall) => perform(action, call, fatal);
    await ctx.step('reserve', { run: effect('reserve'), compensate: effect('release') });
    await ctx.child('parcel', parcel, fatal, { compensate: effect('unpack') });
    for (let tries = 0; tries < 3; tries += 1) {
      const card = await ctx.receive('card');
      await ctx.step('charge', { run: effect(`charge ${card}`) });
      if (card === 'good') return ctx.pivot('ship', { run: effect('ship') });
    }
    throw new Error('not paid');
  });
  return [order, parcel];
}

function builders(): Definition[] {
  const step = (action: string) => ({
    run: (call: StepCall) => perform(action, call),
    compensate: null,
  });
  const order = saga('order')
    .step('reserve', step('reserve'))
    .signal('card')
    .step('ship', step('ship'));
  const account = saga('account')
    .signal<'entry', string>('entry')
    .step('book', { run: (call) => perform(call.results.entry!, call), compensate: null })
    .continueAsNew(() => {});
  return [order, account];
}

const options = { sagas: form === 'functions' ? functions() : builders(), leaseMs };
const sagas = cluster
  ? await openSagas({
      ...options,
      journal: (await openCluster({ ...cluster, onProblem() {} })).journal,
    })
  : await openPostgresSagas({
      ...options,
      pool: new pg.Pool({ host: postgres, user: 'postgres' }),
    });

export type Call = 'start' | 'signal' | 'receipt' | 'ending' | 'endedSteps' | 'close';

const calls: Record<Call, (...args: never[]) => Promise<unknown>> = {
  start: async (name: string, id: string, input?: string) =>
    void (await sagas.startByName(name, id, input)),
  signal: (id: string, name: string, payload: string) =>
    sagas.signal(id, name, payload, { idempotencyKey: payload }),
  receipt: async (id: string, key: string) => (await sagas.receipt(id, key))?.status,
  ending: async (id: string) => (await sagas.describe(id)).ending,
  endedSteps: async (id: string) => {
    const steps: unknown[] = [];
    for await (const entry of sagas.history(id)) if (entry.type === 'ended') steps.push(entry.step);
    return steps;
  },
  close: () => sagas.close({ graceMs: 60_000 }),
};

process.on('message', ([serial, name, ...args]: [number, Call, ...unknown[]]) => {
  Reflect.apply(calls[name], undefined, args).then(
    (value: unknown) => process.send?.({ serial, value }),
    (error: Error) => process.send?.({ serial, error: `${Object(error).code}: ${error.message}` }),
  );
});
process.send?.('ready');
