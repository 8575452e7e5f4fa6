/** The shop's own code, as a function of its release. The forms are ways to write the same shop. */
import { type Clock, sleep } from '@ds/clock';
import { openRaftMember, type RaftMember, type RaftMemberOptions } from '@ds/raft';
import { type Definition, NonRetryableError, saga } from '@ds/saga';
import type { Ledger, Reservations } from './ledger.ts';

export const DAY_MS = 86_400_000;
/** The shop is visited on whole days, so no payment is close to this deadline. */
export const PAY_WITHIN_MS: number = 10.5 * DAY_MS;
export const MALFORMED = 'malformed';

export interface Release {
  /** Selects the versions of the order saga. */
  readonly number: number;
  /** The stock's rule: the units that a new order takes. */
  readonly unitsPerOrder: number;
}

type StockCommand = readonly [kind: 'reserve' | 'release', order: string];
export type Stock = RaftMember<StockCommand, number, void, Reservations>;

export interface StockForm {
  open(options: RaftMemberOptions, release: Release): Promise<Stock>;
}

/** An order reserves only once, and never after its release. */
const stockRule =
  ({ unitsPerOrder }: Release) =>
  (held: Reservations, [kind, order]: StockCommand): number => {
    held[order] = kind === 'release' ? 0 : (held[order] ?? unitsPerOrder);
    return held[order];
  };

/** A program that began with `apply` passes its rule under both names. */
export const STOCK_FORMS: readonly StockForm[] = [
  {
    open(options, release) {
      const rule = stockRule(release);
      const code = { execute: rule, apply: rule, applyVersion: String(release.unitsPerOrder) };
      return openRaftMember({ ...options, initial: {} as Reservations, ...code });
    },
  },
  {
    open: (options, release) =>
      openRaftMember({ ...options, initial: {} as Reservations, execute: stockRule(release) }),
  },
];

/** What the steps of the sagas do. */
export interface Effects {
  stock(...command: StockCommand): Promise<void>;
  charge(order: string, card: unknown, key: string): void;
  book(entry: string, key: string): Promise<void>;
  bill(id: string, key: string): void;
}

export function effectsOf(ledger: Ledger, clock: Clock, stock: Stock): Effects {
  return {
    stock: async (kind, order) => ledger.reserve(order, await stock.propose([kind, order])),
    charge(order, card, key) {
      if (card === undefined) throw new NonRetryableError('the order was not paid in time');
      ledger.expect('charge', card === `card of ${order}`, `${order} was paid with the ${card}`);
      ledger.perform('charge', order, key);
    },
    async book(entry, key) {
      if (!entry.startsWith(MALFORMED)) return ledger.perform('signal', entry, key);
      // Long enough for a further entry to be accepted, which this run then leaves unread.
      await sleep(clock, 300);
      throw new NonRetryableError('the entry is malformed');
    },
    bill: (id, key) => ledger.perform('bill', id, key),
  };
}

export interface SagaForm {
  /** `order`: reserves, waits for the signal `card`, and charges. Each version has other steps. */
  order(effects: Effects, version: number): Definition;
  /** `account`: books each signal `entry`, endlessly. */
  account(effects: Effects): Definition;
}

export const SAGA_FORMS: readonly SagaForm[] = [
  {
    order: ({ stock, charge }, version) =>
      saga<string>('order', { version })
        .step('reserve', {
          run: ({ input }) => stock('reserve', input),
          compensate: ({ input }) => stock('release', input),
        })
        .signal('card', { timeoutMs: PAY_WITHIN_MS })
        .pivot(`charge-${version}`, {
          run: ({ input, results, idempotencyKey }) => charge(input, results.card, idempotencyKey),
        }),
    account: ({ book }) =>
      saga<null>('account')
        .signal<'entry', string>('entry')
        .step('book', {
          run: ({ results, idempotencyKey }) => book(results.entry!, idempotencyKey),
          compensate: null,
        })
        .continueAsNew(() => null),
  },
  {
    order: ({ stock, charge }, version) =>
      saga('order', { version }, async (ctx, order: string) => {
        await ctx.step('reserve', {
          run: () => stock('reserve', order),
          compensate: () => stock('release', order),
        });
        const card = await ctx.receive('card', { timeoutMs: PAY_WITHIN_MS });
        await ctx.pivot(`charge-${version}`, {
          run: ({ idempotencyKey }) => charge(order, card, idempotencyKey),
        });
      }),
    account: ({ book }) =>
      saga('account', { signals: { entry: String } }, async (ctx) => {
        for (let entries = 0; entries < 3; entries += 1) {
          const entry = await ctx.receive('entry');
          await ctx.step('book', { run: ({ idempotencyKey }) => book(entry, idempotencyKey) });
        }
        return ctx.continueAsNew(null);
      }),
  },
];

/** The version of the order saga that a release starts. */
export const orderVersion = (number: number): number => 1 + Math.floor(Math.max(0, number) / 2);

/**
 * A release keeps the version before its own for the open orders. It also has the next release's, so
 * that a rollback strands none.
 */
export function orderVersions({ number }: Release): number[] {
  return [...new Set([number - 2, number, number + 1].map(orderVersion))];
}

export function nextQuarter(afterMs: number): number {
  const date = new Date(afterMs);
  return Date.UTC(date.getUTCFullYear(), 3 * (Math.floor(date.getUTCMonth() / 3) + 1), 1);
}
