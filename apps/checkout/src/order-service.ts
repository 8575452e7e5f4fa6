/** The order service process: `node orders.js PORT DIRECTORY FAILURES [COLLECTOR]`. */
import { openEventStore } from '@ds/eventstore';
import { nodeFileSystem } from '@ds/storage/node';
import { openLsmStore } from '@ds/storage-lsm';
import type { Order } from './checkout.ts';
import { Refused, serve } from './http.ts';
import { details, type OrderCommand, order, sales } from './order-book.ts';
import { startTelemetry } from './tracing.ts';

const [port, directory, failures, collector] = process.argv.slice(2) as [
  string,
  string,
  string,
  string?,
];
const stopTelemetry = await startTelemetry('orders', collector);
const store = await openLsmStore({ directory, fileSystem: nodeFileSystem() });
const events = await openEventStore({ store, projections: [details, sales] });

const execute =
  (type: OrderCommand['type']) =>
  async (given: Order): Promise<void> => {
    try {
      // The command id makes retries idempotent.
      await events.execute(order, given.id, { type, ...given }, { id: `${given.id}/${type}` });
    } catch (error) {
      // Errors from `decide` are rejections. Storage errors, such as a full disk, have a code.
      throw 'code' in (error as Error) ? error : new Refused((error as Error).message);
    }
  };

const routes = {
  place: execute('place'),
  complete: execute('complete'),
  cancel: execute('cancel'),
  orders: async () => [...(await events.model(details)).entries()].map(({ value }) => value),
  sales: async () => [...(await events.model(sales)).entries()],
};
process.send?.(await serve(routes, { port: Number(port), failures: Number(failures) }));
process.once('disconnect', () => stopTelemetry().then(() => process.exit()));
