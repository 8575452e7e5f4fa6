/** The shop's own logic: its replicated state machine and its saga. */
import { list } from '@ds/crdt/document';
import type { RaftMember, TypedTransaction } from '@ds/raft';
import { NonRetryableError, type Saga, saga } from '@ds/saga';

/** The founding nodes. */
export const NODES: readonly string[] = ['a', 'b', 'c'];
/** The node that joins later. */
export const NEWCOMER = 'd';
export const LIMIT = { limit: 5, per: 'day' } as const;
/** The options that the nodes and the web processes share. */
export const CACHE = { name: 'prices', maxEntries: 1_000 } as const;
export const LIMITER: typeof LIMIT & { name: string; whenUnavailable: 'deny' } = {
  ...LIMIT,
  name: 'requests',
  whenUnavailable: 'deny',
};
const NOTE = { text: '', wallMs: 0, logical: 0 };
/** The schema of the shared document: notes with hybrid timestamps. */
export const BOARD: { notes: ReturnType<typeof list<typeof NOTE>> } = { notes: list(NOTE) };
/** The counter of the orders that hold a reservation. */
export const RESERVED = 'reserved';

type Command = readonly [kind: 'increment' | 'reserve' | 'release', name: string];

/** A query names a counter. */
export type Stock = RaftMember<Command, number, string, number | undefined>;

/** The states of an order's reservation, after the initial 0. */
const HELD = 1;
const RELEASED = 2;

/**
 * A saga's steps run at least once, and an attempt can arrive after its compensation. So an order
 * reserves only once, and never after its release.
 */
export function executeStock(store: TypedTransaction<number>, [kind, name]: Command): number {
  const add = (counter: string, amount: number): number => {
    const sum = (store.get(counter) ?? 0) + amount;
    store.put(counter, sum);
    return sum;
  };
  if (kind === 'increment') return add(name, 1);
  const reservation = ['reservation', name];
  const before = store.get(reservation) ?? 0;
  const after = Math.max(before, kind === 'reserve' ? HELD : RELEASED);
  store.put(reservation, after);
  return add(RESERVED, Number(after === HELD) - Number(before === HELD));
}

/** `reserve` and `ship` name the node that ran the step. */
export interface OrderResults {
  readonly reserve: string;
  readonly ship: string;
}

export type Order = Saga<string, OrderResults>;

/** Reserves an item, waits for the payment's outcome, and ships or releases the item. */
export function orderSaga(self: string, stock: Pick<Stock, 'propose'>): Order {
  return saga<string>('order')
    .step('reserve', {
      run: ({ input }) => stock.propose(['reserve', input]).then(() => self),
      compensate: ({ input }) => stock.propose(['release', input]),
    })
    .signal('paid')
    .step('ship', {
      run: ({ results }) => {
        if (results.paid !== true) throw new NonRetryableError('the payment was declined');
        return self;
      },
      compensate: null,
    });
}
