/** A shop with orders and payments, for the tests of read models. */
import { type Aggregate, aggregate, type Projection, projection } from '../../src/index.ts';

export type OrderEvent =
  | { readonly type: 'placed'; readonly total: number; readonly day: string }
  | { readonly type: 'cancelled' };

export type OrderCommand =
  | { readonly type: 'place'; readonly total: number; readonly day: string }
  | { readonly type: 'cancel' };

export type OrderState = 'new' | 'placed' | 'cancelled';

export const order: Aggregate<OrderState, OrderCommand, OrderEvent> = aggregate('order', {
  initialState: 'new' as OrderState,
  decide: (command: OrderCommand, state): OrderEvent => {
    if (command.type === 'cancel') {
      if (state !== 'placed') throw new Error(`an order that is ${state} cannot be cancelled`);
      return { type: 'cancelled' };
    }
    if (state !== 'new') throw new Error(`an order that is ${state} cannot be placed`);
    return { type: 'placed', total: command.total, day: command.day };
  },
  evolve: (_, event): OrderState => event.type,
});

export type PaymentEvent = { readonly type: 'paid'; readonly amount: number };

export const payment: Aggregate<
  { readonly paid: number },
  { readonly amount: number },
  PaymentEvent
> = aggregate('payment', {
  initialState: { paid: 0 },
  decide: ({ amount }: { readonly amount: number }) => ({ type: 'paid', amount }),
  evolve: ({ paid }, { amount }) => ({ paid: paid + amount }),
});

export const place = (total: number, day = 'monday'): OrderCommand => ({
  type: 'place',
  total,
  day,
});

/** One entry for each day. */
export const sales: Projection<number> = projection('sales-per-day', {
  of: order,
  initialValue: 0,
  project: (model, event) => {
    if (event.type === 'placed') model.update(event.day, (total) => total + event.total);
  },
  // The totals name no order.
  forget() {},
});

export interface Details {
  readonly total: number;
  readonly isCancelled: boolean;
}

/** One entry per order, updated inline. */
export const details: Projection<Details> = projection('order-details', {
  of: order,
  inline: true,
  initialValue: { total: 0, isCancelled: false } as Details,
  project: (model, event, { id }) => {
    model.update(id, (before) => {
      if (event.type === 'cancelled') return { ...before, isCancelled: true };
      return { ...before, total: event.total };
    });
  },
  forget: (model, { id }) => model.delete(id),
});

/** From two aggregates. */
export const till: Projection<number> = projection('till', {
  of: [order, payment],
  initialValue: 0,
  project: (model, event, { aggregate: name }) => {
    if (event.type === 'placed') model.update(name, (sum) => sum + event.total);
    else if (event.type === 'paid') model.update(name, (sum) => sum + event.amount);
  },
});
