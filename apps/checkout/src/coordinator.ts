/**
 * The saga coordinator process:
 * `node coordinator.js PORT DIRECTORY TOKEN ADDRESSES ATTEMPTS [COLLECTOR]`.
 */
import { openSagas, type RunStatus, SagaError } from '@ds/saga';
import { operatorPage } from '@ds/saga/operators';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import { checkoutSagas, type Order } from './checkout.ts';
import { serve } from './http.ts';
import { startTelemetry } from './tracing.ts';

const [port, directory, token, addresses, attempts, collector] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  string,
  string?,
];
const stopTelemetry = await startTelemetry('coordinator', collector);
const { checkout, all } = checkoutSagas(JSON.parse(addresses), Number(attempts));
const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
const sagas = await openSagas({ store, sagas: all, maxRunning: 64 });

/** An order's status. If its payment has failed, the cause is the payment's own. */
async function progressOf(id: string): Promise<RunStatus> {
  const order = await sagas.describe(id);
  const payment = order.children?.money;
  if (order.steps.money !== 'failed' || payment === undefined) return order;
  return { ...order, cause: (await sagas.describe(payment)).cause };
}

const STATES = ['ready', 'asleep', 'waiting', 'parked'] as const;
const routes = {
  start: async (order: Order) => void (await sagas.start(checkout, order.id, order)),
  unfinished: async () => {
    // Reads all lists in one tick, or a saga that wakes between two reads would be in neither.
    const lists = STATES.map((state) => sagas.list({ state, limit: 10_000 }));
    const ids = (await Promise.all(lists)).map((list) => list.map(({ id }) => id));
    // The id of a payment is that of its order, followed by `/money`.
    const orders = new Set(ids.flat().map((id) => id.split('/')[0]));
    return { unfinished: orders.size, parked: ids[STATES.indexOf('parked')] };
  },
  /** The saga status of those orders that have started. */
  progress: async ({ ids }: { ids: readonly string[] }) => {
    const statuses = ids.map((id) =>
      progressOf(id).catch((error: unknown) => {
        if (error instanceof SagaError && error.code === 'SAGA_NOT_FOUND') return [];
        throw error;
      }),
    );
    return (await Promise.all(statuses)).flat();
  },
  /** Whether an operator has skipped a step of this order, or abandoned it. */
  intervention: async ({ id }: Pick<Order, 'id'>) => {
    for await (const { type } of sagas.history(id)) {
      if (type === 'skipped' || type === 'abandoned') return type;
    }
    return null;
  },
  retry: async ({ id }: Pick<Order, 'id'>) => {
    try {
      await sagas.retry(id);
    } catch (error) {
      // The saga is no longer parked.
      if (!(error instanceof SagaError) || error.code !== 'SAGA_NOT_POSSIBLE') throw error;
    }
  },
};
const page = operatorPage({ sagas, token });
process.send?.(await serve(routes, { port: Number(port), otherwise: page }));
process.once('disconnect', () => stopTelemetry().then(() => process.exit()));
