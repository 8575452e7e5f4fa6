/** Counts what a client's signals of 100 bytes cost in the journal, until the saga has handled all. */
import { type Definition, saga } from '../src/index.ts';
import { type Counts, sharedJournal } from './unit/shared-journal.ts';

export interface Workload {
  readonly form: 'builder' | 'function';
  readonly isBurst: boolean;
  /** Each run ends after one signal, and the next signal reuses the id. */
  readonly reusesId: boolean;
}

export const WORKLOADS: readonly Workload[] = (['builder', 'function'] as const).flatMap((form) =>
  [true, false].flatMap((isBurst) =>
    [false, true].map((reusesId) => ({ form, isBurst, reusesId })),
  ),
);

export async function costOf(
  { form, isBurst, reusesId }: Workload,
  count: number,
): Promise<Counts & { handled: number }> {
  const { place, join, until, counts } = await sharedJournal();
  let handled = 0;
  const book = { run: () => void (handled += 1), compensate: null };
  const forms: Record<Workload['form'], Definition> = {
    builder: saga('account')
      .signal('entry')
      .step('book', book)
      .choice('more', () => (reusesId ? 'no' : 'yes'), {
        yes: (branch) => branch.continueAsNew(() => {}),
        no: (branch) => branch,
      }),
    function: saga('account', async (ctx) => {
      do {
        await ctx.receive('entry');
        await ctx.step('book', book);
      } while (!reusesId);
    }),
  };
  const options = { leaseMs: 15_000 };
  const [, client] = [await join([forms[form]], options), await join([], options)];
  const signal = { name: 'entry', payload: 'x'.repeat(100), reuseId: reusesId };
  const send = (n: number) =>
    client.signalWithStart({ name: 'account', version: 1 }, 'a', {
      ...signal,
      idempotencyKey: `key ${n}`,
    });
  if (isBurst) await until(Promise.all(Array.from({ length: count }, (_, n) => send(n))));
  for (let n = 0; n < count; n += 1) {
    if (!isBurst) await until(send(n));
    for (let turns = 0; handled <= n; turns += 1) {
      if (turns > 1_000) throw new Error(`signal ${n} was not handled`);
      await place.clock.run(1);
    }
  }
  return { ...counts, handled };
}
