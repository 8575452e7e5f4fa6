/** The shop's own logic: its replicated state machine and its saga. */
import { list } from '@ds/crdt/document';
import type { RaftClient, Transaction } from '@ds/raft';
import { NonRetryableError, type Saga, saga } from '@ds/saga';
import type { Reader } from '@ds/storage';

/** The founding nodes. */
export const NODES: readonly string[] = ['a', 'b', 'c'];
/** The node that joins later. */
export const NEWCOMER = 'd';
export const LIMIT = { limit: 5, per: 'day' } as const;
const NOTE = { text: '', wallMs: 0, logical: 0 };
/** The schema of the shared document: notes with hybrid timestamps. */
export const BOARD: { notes: ReturnType<typeof list<typeof NOTE>> } = { notes: list(NOTE) };
/** The counter of the orders that hold a reservation. */
export const RESERVED = 'reserved';

type Command = readonly [kind: 'increment' | 'reserve' | 'release', name: string];

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const encode = (value: unknown): Uint8Array => encoder.encode(JSON.stringify(value));
const decode = <T>(bytes: Uint8Array): T => JSON.parse(decoder.decode(bytes)) as T;

/** The states of an order's reservation, after the initial 0. */
const HELD = 1;
const RELEASED = 2;

export function readCounter(reader: Pick<Reader, 'get'>, name: string): number {
  const bytes = reader.get(encode(name));
  return bytes === undefined ? 0 : decode<number>(bytes);
}

/**
 * A saga's steps run at least once, and an attempt can arrive after its compensation. So an order
 * reserves only once, and never after its release.
 */
export function applyStock(transaction: Transaction, command: Uint8Array): Uint8Array {
  const [kind, name] = decode<Command>(command);
  const add = (counter: string, amount: number): Uint8Array => {
    const sum = encode(readCounter(transaction, counter) + amount);
    transaction.put(encode(counter), sum);
    return sum;
  };
  if (kind === 'increment') return add(name, 1);
  const reservation = `reservation/${name}`;
  const before = readCounter(transaction, reservation);
  const after = Math.max(before, kind === 'reserve' ? HELD : RELEASED);
  transaction.put(encode(reservation), encode(after));
  return add(RESERVED, Number(after === HELD) - Number(before === HELD));
}

export async function propose(
  client: Pick<RaftClient, 'propose'>,
  ...command: Command
): Promise<number> {
  return decode<number>(await client.propose(encode(command)));
}

/** `reserve` and `ship` name the node that ran the step. */
export interface OrderResults {
  readonly reserve: string;
  readonly ship: string;
}

export type Order = Saga<string, OrderResults>;

/** Reserves an item, waits for the payment's outcome, and ships or releases the item. */
export function orderSaga(self: string, stock: Pick<RaftClient, 'propose'>): Order {
  return saga<string>('order')
    .step('reserve', {
      run: ({ input }) => propose(stock, 'reserve', input).then(() => self),
      compensate: ({ input }) => propose(stock, 'release', input),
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
