/** The cart of golden/runs-1.json, and a journal that is shared as a cluster's is. */
import type { Journal, StreamWrite } from '@ds/journal';
import type { Typed } from '../src/definition/saga.ts';
import type { Definition } from '../src/definition/steps.ts';
import { saga } from '../src/index.ts';

export const cart: Definition & Typed<string, { readonly paid?: string | undefined }> =
  saga<string>('cart')
    .signal<'item', string>('item')
    .choice('next', ({ results }) => (results.item === '.' ? 'pay' : 'more'), {
      more: (branch) => branch.continueAsNew(({ input, results }) => input + results.item),
      pay: (branch) =>
        branch
          .sleep('charge', 60_000)
          .step('paid', { run: ({ input }) => input, compensate: null }),
    });

export function asCluster(journal: Journal, untilRelayed: () => Promise<void>): Journal {
  const appendOnceIn = (_: object, writes: readonly StreamWrite[]) => journal.append(writes);
  const own = { store: null, appendOnceIn, untilRelayed };
  return new Proxy(journal, {
    get: (_, name) =>
      name in own ? Reflect.get(own, name) : Reflect.get(journal, name)?.bind?.(journal),
  });
}
