/** Serves the demo page: its view model, and the routes that kill processes. */
import { PageServer } from '@ds/demo';
import type { Books } from '../audit.ts';
import type { Scenario } from './scenario.ts';
import { NAMES, type Shop } from './shop.ts';
import type { OrderProgress, ViewModel } from './view-model.ts';

export interface PageOptions {
  readonly shop: Shop;
  readonly scenario: Scenario;
  /** The directory of the built page. */
  readonly directory: string;
  /** 0 picks a free port. */
  readonly port: number;
}

const LATEST_ORDERS = 7;
const COMPENSATED_ORDERS = 3;

export async function openPage(options: PageOptions): Promise<PageServer> {
  const { shop, scenario, directory, port } = options;
  const progressOf = (ids: readonly string[]): Promise<readonly OrderProgress[]> =>
    shop.ask('coordinator', 'progress', { ids }) as Promise<readonly OrderProgress[]>;
  const books = refreshed(await shop.books(), () => shop.books());
  // Separate from the books, which cannot be read while a ledger is down.
  const latest = refreshed([], () => progressOf(scenario.started.slice(-LATEST_ORDERS)));
  const compensated = refreshed([], () => {
    const cancelled = books().orders.filter(({ status }) => status === 'cancelled');
    return progressOf(cancelled.slice(-COMPENSATED_ORDERS).map(({ id }) => id));
  });
  return PageServer.listen({
    directory,
    port,
    reads: {
      '/picture': (): ViewModel => ({
        ...summaryOf(shop, scenario, books()),
        latest: latest(),
        compensated: compensated(),
      }),
    },
    obey: (path) => {
      const name = NAMES.find((each) => path === `/kill/${each}`);
      return name && Promise.resolve(shop.kill(name));
    },
  });
}

/** Returns the last known value and refreshes it in the background, because a service may be down. */
function refreshed<T>(initial: NoInfer<T>, read: () => Promise<T>): () => T {
  let value = initial;
  let isReading = false;
  const refresh = async (): Promise<void> => {
    isReading = true;
    try {
      value = await read();
    } catch {
      // The shop has closed.
    }
    isReading = false;
  };
  return () => {
    if (!isReading) void refresh();
    return value;
  };
}

function summaryOf(
  shop: Shop,
  { orders, unfinished, parked }: Scenario,
  books: Books,
): Omit<ViewModel, 'latest' | 'compensated'> {
  const { sales, goods, money } = books;
  const sum = (accounts: Readonly<Record<string, number>>): number =>
    Object.values(accounts).reduce((total, amount) => total + amount, 0);
  const { shop: earned = 0 } = money.now;
  return {
    processes: NAMES.map((name) => {
      const { isRunning, deaths } = shop.workers[name];
      return { name, isRunning, deaths };
    }),
    orders: orders.length,
    unfinished,
    sales: sales.slice(-30),
    shelves: goods.now,
    money: { customers: sum(money.now) - earned, shop: earned },
    isBalanced: sum(money.now) === sum(money.opening) && sum(goods.now) === sum(goods.opening),
    parked,
    operatorPage: shop.operatorPage,
    token: shop.token,
  };
}
