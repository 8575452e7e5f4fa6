/** Generates random orders for a small shop, spread over several days. */
import type { Order } from '../checkout.ts';

const CENTS = { bread: 350, butter: 290, cheese: 780, coffee: 1_190, honey: 640, tea: 450 };
const ITEMS = Object.keys(CENTS) as (keyof typeof CENTS)[];
const CUSTOMERS = 40;
const PER_DAY = 60;
const DAY_MS = 86_400_000;

/** Opening balances, sized so that only the last few of the orders fail for lack of stock or funds. */
export function openings(
  orders: number,
): Readonly<Record<'goods' | 'money' | 'parcels', Record<string, number>>> {
  const shelf = Math.ceil((orders * 2 * 0.95) / ITEMS.length);
  const purse = Math.ceil((orders * 2 * 617 * 0.95) / CUSTOMERS);
  const customers = Array.from({ length: CUSTOMERS }, (_, i) => [`customer-${i}`, purse]);
  return {
    goods: Object.fromEntries(ITEMS.map((item) => [item, shelf])),
    money: Object.fromEntries(customers),
    parcels: { stamps: 1_000_000_000 },
  };
}

export function randomOrder(number: number): Order {
  const item = ITEMS[Math.floor(Math.random() * ITEMS.length)]!;
  const quantity = 1 + Math.floor(Math.random() * 3);
  const customer = `customer-${Math.floor(Math.random() * CUSTOMERS)}`;
  const day = new Date(Date.UTC(2030, 0) + Math.floor(number / PER_DAY) * DAY_MS);
  const id = `order-${String(number).padStart(6, '0')}`;
  return {
    id,
    customer,
    item,
    quantity,
    cents: quantity * CENTS[item],
    day: day.toISOString().slice(0, 10),
  };
}
