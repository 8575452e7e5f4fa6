/** The event-sourced order aggregate and its two read models. */
import { type Aggregate, aggregate, type Projection, projection } from '@ds/eventstore';
import type { Order } from './checkout.ts';

export type Status = 'new' | 'placed' | 'completed' | 'cancelled';
export type OrderCommand = { readonly type: 'place' | 'complete' | 'cancel' } & Order;
export type OrderEvent = { readonly type: Exclude<Status, 'new'> } & Order;
export type Details = Order & { readonly status: Status };

export const order: Aggregate<Status, OrderCommand, OrderEvent> = aggregate('order', {
  initialState: 'new' as Status,
  decide: ({ type, ...known }: OrderCommand, status): OrderEvent => {
    if (type === 'place' && status === 'new') return { type: 'placed', ...known };
    if (type === 'complete' && status === 'placed') return { type: 'completed', ...known };
    // Also cancels an order that was never placed, so that a late `place` is rejected.
    if (type === 'cancel' && status !== 'completed') return { type: 'cancelled', ...known };
    throw new Error(`cannot ${type} an order that is ${status}`);
  },
  evolve: (_, { type }): Status => type,
});

/** All orders by id. */
export const details: Projection<Details | null> = projection('order-details', {
  of: order,
  inline: true,
  initialValue: null as Details | null,
  project: (model, { type, ...known }) => model.put(known.id, { ...known, status: type }),
});

export const sales: Projection<number> = projection('sales-per-day', {
  of: order,
  inline: true,
  initialValue: 0,
  project: (model, { type, day, cents }) => {
    if (type === 'completed') model.update(day, (total) => total + cents);
  },
});
