/** Serves the demo page: its view model, and the routes that kill processes. */
import { PageServer } from '@ds/demo';
import type { Books } from '../audit.ts';
import type { Scenario } from './scenario.ts';
import { NAMES, type Shop } from './shop.ts';
import type { ViewModel } from './view-model.ts';

export interface PageOptions {
  readonly shop: Shop;
  readonly scenario: Scenario;
  /** The directory of the built page. */
  readonly directory: string;
  /** 0 picks a free port. */
  readonly port: number;
}

export async function openPage(options: PageOptions): Promise<PageServer> {
  const { shop, scenario, directory, port } = options;
  let books = await shop.books();
  let isReading = false;
  // Refreshes in the background, so the page shows the last known books while a service is down.
  const read = async (): Promise<void> => {
    if (isReading) return;
    isReading = true;
    try {
      books = await shop.books();
    } catch {
      // The shop has closed.
    }
    isReading = false;
  };
  return PageServer.listen({
    directory,
    port,
    reads: {
      '/picture': () => {
        void read();
        return viewModelOf(shop, scenario, books);
      },
    },
    obey: (path) => {
      const name = NAMES.find((each) => path === `/kill/${each}`);
      return name && Promise.resolve(shop.kill(name));
    },
  });
}

function viewModelOf(shop: Shop, { orders, unfinished }: Scenario, books: Books): ViewModel {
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
    sagas: `${shop.url('coordinator')}/sagas#${shop.token}`,
  };
}
