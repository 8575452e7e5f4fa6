/**
 * A directed run of a race that random faults reach once in hundreds of seeds. The second part of a
 * transaction is delayed until a recovery has inquired about it, and then overtakes the recovery's
 * decision. The transaction must still take effect on both shards or on neither.
 */
import { Batcher } from '../../src/coordinator/batcher.ts';
import type { Operation } from '../../src/format/operations.ts';
import { SimulatedStores } from './simulated-stores.ts';

type Submit = (operation: Operation, deadlineMs: number, signal?: AbortSignal) => Promise<unknown>;

function gate(): { opened: Promise<void>; open(): void } {
  let open = (): void => {};
  const opened = new Promise<void>((resolve) => (open = resolve));
  return { opened, open };
}

function reorderSecondPart(): Disposable {
  const prototype = Batcher.prototype as { submit: Submit };
  const { submit } = prototype;
  const [inquired, arrived] = [gate(), gate()];
  prototype.submit = function (operation, ...limits) {
    const send = () => submit.call(this, operation, ...limits);
    if (operation.type === 'commit' && operation.transaction?.part === 1) {
      return inquired.opened.then(send).finally(arrived.open);
    }
    if (operation.type === 'inquire' && operation.part === 1) return send().finally(inquired.open);
    if (operation.type === 'resolve') return arrived.opened.then(send);
    return send();
  };
  return { [Symbol.dispose]: () => void (prototype.submit = submit) };
}

export async function runLatePart(seed: number): Promise<{ events: number }> {
  await using stores = new SimulatedStores({ world: { seed } });
  const { world } = stores;
  await stores.run(stores.create('s', { splitAt: ['m'] }));
  const store = await stores.open<string>('x', 's');
  using _ = reorderSecondPart();
  let attempt = 0;
  const committing = store.transaction(async (tx) => {
    attempt += 1;
    // Without a read, the same writes would be sent again, and complete a half-applied attempt.
    await tx.get(`a${attempt}`);
    return Promise.all([tx.put(`a${attempt}`, ''), tx.put(`z${attempt}`, '')]);
  });
  await stores.run(committing);
  await world.runFor(3_000);
  const keys = String((await stores.run(store.range({}))).entries.map(({ key }) => key));
  if (keys !== `a${attempt},z${attempt}`) {
    throw world.violated('the acknowledged attempt is applied whole, and no other at all', keys);
  }
  return { events: world.counts().events };
}
