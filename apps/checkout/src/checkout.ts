/**
 * The checkout saga: reserves goods, charges the customer and ships a parcel. If a step fails
 * before shipping, it refunds the money and restocks the goods.
 */
import { type Definition, type FunctionSaga, NonRetryableError, saga } from '@ds/saga';
import { ask, type Reach, ServiceError } from './http.ts';

export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly cents: number;
  /** An ISO date, such as `'2030-01-31'`. */
  readonly day: string;
}

/** The URLs of the services. */
export type Addresses = Readonly<Record<'orders' | 'goods' | 'money' | 'parcels', string>>;

export interface CheckoutSagas {
  /** The saga of a new order. */
  readonly checkout: FunctionSaga<Order>;
  /** Every definition that a coordinator needs. */
  readonly all: readonly Definition[];
}

const CHARGES = 3;
const BETWEEN_CHARGES_MS = 300;

/** @param attempts how often a step is tried, until the order is compensated or, at shipping, parked */
export function checkoutSagas(addresses: Addresses, attempts: number): CheckoutSagas {
  const retry = { attempts, maxMs: 5_000 };
  const request = async (
    service: keyof Addresses,
    route: string,
    body: object,
    { signal }: Reach,
  ): Promise<unknown> => {
    try {
      return await ask(`${addresses[service]}/${route}`, body, signal);
    } catch (error) {
      if (error instanceof NonRetryableError || signal.aborted) throw error;
      // The message becomes the order's outcome, so it names the service instead of its socket.
      const what = error instanceof ServiceError ? `failed: ${error.reason}` : 'did not answer';
      throw Object.assign(error as Error, { message: `the ${service} service ${what}` });
    }
  };
  const orders = (command: string, order: Order, call: Reach): Promise<unknown> =>
    request('orders', command, order, call);
  const move = (
    ledger: 'goods' | 'money' | 'parcels',
    id: string,
    [from, to, amount]: readonly [string, string, number],
    call: Reach,
  ): Promise<unknown> => request(ledger, 'move', { id, from, to, amount }, call);
  const back = (ledger: 'goods' | 'money', id: string, call: Reach): Promise<unknown> =>
    request(ledger, 'back', { id }, call);

  /** Returns the id of the charge. A declined customer is tried again, as a refund may have arrived. */
  const payment = saga(
    'payment',

    async (ctx, { id, customer, cents }: Order) => {
      for (let tries = 1; ; tries += 1) {
        // The ledger remembers a refusal, so each try needs an id of its own.
        const chargeId = `${id}/${tries}`;
        ctx.progress(`charge ${tries} of ${CHARGES}`);
        try {
          await ctx.step('charge', {
            run: (call) => move('money', chargeId, [customer, 'shop', cents], call),
            compensate: (call) => back('money', chargeId, call),
            retry,
          });
          return chargeId;
        } catch (error) {
          // After any other error the charge may have taken effect, so it must be compensated.
          const isDeclined = (error as Error).name === 'Refusal';
          if (!isDeclined || tries === CHARGES) throw error;
        }
        await ctx.sleep(BETWEEN_CHARGES_MS);
      }
    },
  );

  const checkout = saga('checkout', { version: 2 }, async (ctx, order: Order) => {
    const { id, item, quantity } = order;
    await ctx.step('order', {
      run: (call) => orders('place', order, call),
      compensate: (call) => orders('cancel', order, call),
      retry,
    });
    await ctx.step('goods', {
      run: (call) => move('goods', id, [item, 'sold', quantity], call),
      compensate: (call) => back('goods', id, call),
      retry,
    });
    await ctx.child('money', payment, order, {
      compensate: (call) => call.result && back('money', call.result, call),
    });
    await ctx.pivot('parcel', {
      run: (call) => move('parcels', id, ['stamps', 'sent', 1], call),
      retry,
    });
    await ctx.step('done', { run: (call) => orders('complete', order, call) });
  });

  // A saga continues with the version that started it, so stored orders still need this one.
  const version1 = saga<Order>('checkout')
    .step('order', {
      run: (step) => orders('place', step.input, step),
      compensate: (step) => orders('cancel', step.input, step),
      retry,
    })
    .step('goods', {
      run: (step) =>
        move('goods', step.input.id, [step.input.item, 'sold', step.input.quantity], step),
      compensate: (step) => back('goods', step.input.id, step),
      retry,
    })
    .step('money', {
      run: (step) =>
        move('money', step.input.id, [step.input.customer, 'shop', step.input.cents], step),
      compensate: (step) => back('money', step.input.id, step),
      retry,
    })
    .pivot('parcel', { run: (step) => move('parcels', step.input.id, ['stamps', 'sent', 1], step) })
    .step('done', { run: (step) => orders('complete', step.input, step) });

  return { checkout, all: [checkout, payment, version1] };
}
