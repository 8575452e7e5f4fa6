/** Reconciles the books of all services with the orders, to the cent and to the item. */
import type { Order } from './checkout.ts';
import type { Details } from './order-book.ts';

export interface Books {
  readonly orders: readonly Details[];
  readonly sales: readonly { readonly key: string; readonly value: number }[];
  /** The opening and current balances of each ledger. */
  readonly goods: Accounts;
  readonly money: Accounts;
  readonly parcels: Accounts;
}

export interface Accounts {
  readonly opening: Readonly<Record<string, number>>;
  readonly now: Readonly<Record<string, number>>;
}

/**
 * What an operator did to an order that was parked at shipping. Either way it has its goods and its
 * money, and has used no stamp. A `skipped` order completes; an `abandoned` one stays open.
 */
export type Intervention = 'skipped' | 'abandoned';

/** Returns one message per discrepancy. */
export function audit(
  asked: readonly Order[],
  books: Books,
  interventions: ReadonlyMap<string, Intervention> = new Map(),
): string[] {
  const isAbandoned = (id: string): boolean => interventions.get(id) === 'abandoned';
  const faults: string[] = [];
  const byId = new Map(books.orders.map((each) => [each.id, each]));
  for (const { id } of asked) {
    const status = byId.get(id)?.status;
    const hasEnded = status === 'completed' || status === 'cancelled' || isAbandoned(id);
    if (!hasEnded)
      faults.push(`order ${id} has not ended: ${status ?? 'unknown to the order service'}`);
  }
  const completed = books.orders.filter(({ status }) => status === 'completed');
  const paid = [...completed, ...asked.filter(({ id }) => isAbandoned(id))];
  const shipped = completed.filter(({ id }) => !interventions.has(id));
  const expected = {
    goods: taken(books.goods, paid, ({ item, quantity }) => [item, 'sold', quantity]),
    money: taken(books.money, paid, ({ customer, cents }) => [customer, 'shop', cents]),
    parcels: taken(books.parcels, shipped, () => ['stamps', 'sent', 1]),
  };
  for (const [name, accounts] of Object.entries(expected)) {
    const { now } = books[name as keyof typeof expected];
    for (const account of new Set([...accounts.keys(), ...Object.keys(now)])) {
      const [due = 0, found = 0] = [accounts.get(account), now[account]];
      if (due !== found) faults.push(`${name}: '${account}' has ${found}, expected ${due}`);
    }
  }
  const perDay = new Map<string, number>();
  for (const { day, cents } of completed) perDay.set(day, (perDay.get(day) ?? 0) + cents);
  for (const day of new Set([...perDay.keys(), ...books.sales.map(({ key }) => key)])) {
    const found = books.sales.find(({ key }) => key === day)?.value ?? 0;
    const due = perDay.get(day) ?? 0;
    if (due !== found) faults.push(`sales of ${day}: ${found}, expected ${due}`);
  }
  return faults;
}

/** The expected balances after exactly these orders. */
function taken(
  { opening }: Accounts,
  orders: readonly Order[],
  moveOf: (order: Order) => readonly [from: string, to: string, amount: number],
): Map<string, number> {
  const accounts = new Map(Object.entries(opening));
  for (const order of orders) {
    const [from, to, amount] = moveOf(order);
    accounts.set(from, (accounts.get(from) ?? 0) - amount);
    accounts.set(to, (accounts.get(to) ?? 0) + amount);
  }
  return accounts;
}
