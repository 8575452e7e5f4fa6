/** The sagas of `golden/throttle-periods-1.json`, which `play` generated. */
import { type Definition, type StepCall, saga, throttle } from '../src/index.ts';
import type { StoredRecord } from './golden-jobs.ts';
import { sharedJournal } from './unit/shared-journal.ts';

/** An order returns while its helper has a child to await, and a throttled mail to send. */
export function shop(run: (call: StepCall) => unknown): Definition[] {
  const mail = throttle('mail', { limit: 1, per: 'minute' }).for('acme');
  const line = saga('line', (ctx) => ctx.step('reserve', { run() {}, compensate() {} }));
  const order = saga('order', async (ctx) => {
    const reserved = ctx.child('tea', line, undefined, { compensate: null });
    void reserved.then(() => ctx.step('mail', { throttle: mail, run }));
  });
  return [order, line];
}

/** Returns the journal of a worker that has sent one mail, and has closed with a free and a paid one waiting. */
export async function play(): Promise<StoredRecord[]> {
  const { join, pass, until, journal } = await sharedJournal();
  const worker = await join(shop(() => {}));
  for (const [id, priorityMs] of [
    ['sent', 0],
    ['free', 0],
    ['paid', 600_000],
  ] as const) {
    await until(worker.startByName('order', id, null, { priorityMs }));
    await pass(1);
  }
  await until(worker.close());
  const records = (await Array.fromAsync(journal.read())).flat();
  return records.map(({ stream, type, data }) => ({ stream, type, data }));
}
