/**
 * A double-entry ledger for goods, money or stamps. Amounts only move between accounts, so their
 * sum is constant.
 *
 * Moves are idempotent by id. A reversed move stays reversed, even if its request arrives after the
 * reversal.
 */
import { type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore, Reader, Transaction } from '@ds/storage';
import { Refused } from './http.ts';

export interface Move {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

const ACCOUNT = 'account/';
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const text = (value: Uint8Array | undefined): string => decoder.decode(value);

export class Ledger {
  readonly #journal: Journal;
  readonly #store: KeyValueStore;

  private constructor(journal: Journal, store: KeyValueStore) {
    this.#journal = journal;
    this.#store = store;
  }

  /** @param opening the opening balances */
  static async open(
    store: KeyValueStore,
    opening: Readonly<Record<string, number>>,
  ): Promise<Ledger> {
    const ledger = new Ledger(await openJournal({ store }), store);
    await ledger.#once('opening', opening, (own) => {
      for (const [account, amount] of Object.entries(opening)) add(own, account, amount);
    });
    return ledger;
  }

  /** @throws {Refused} permanently: a retry of the move fails even if funds have arrived since */
  async move({ id, from, to, amount }: Move): Promise<void> {
    const fault = this.#store.get(bytes(`fault/${id}`));
    if (fault) throw new Error(text(fault));
    const refused = bytes(`back/${id}`);
    await this.#once(`${id}/move`, { from, to, amount }, (own) => {
      if (own.get(refused)) return;
      if (balance(own, from) < amount) {
        own.put(refused, bytes(`${from} has too little left`));
        return;
      }
      add(own, from, -amount);
      add(own, to, amount);
      own.put(bytes(`move/${id}`), bytes(JSON.stringify({ from, to, amount })));
    });
    const reason = this.#store.get(refused);
    if (reason) throw new Refused(text(reason));
  }

  /** Reverses a move or, if it has not arrived yet, prevents it. */
  async back({ id }: Pick<Move, 'id'>): Promise<void> {
    await this.#once(`${id}/back`, {}, (own) => {
      own.put(bytes(`back/${id}`), bytes('it was taken back'));
      const moved = own.get(bytes(`move/${id}`));
      if (moved === undefined) return;
      const { from, to, amount } = JSON.parse(text(moved)) as Move;
      add(own, from, amount);
      add(own, to, -amount);
    });
  }

  /** Fault injection: the move with this id fails with `message`, until this is called without one. */
  async setFault({ id, message }: { id: string; message?: string }): Promise<void> {
    const key = bytes(`fault/${id}`);
    await this.#store.write(
      [
        message === undefined
          ? { type: 'delete', key }
          : { type: 'put', key, value: bytes(message) },
      ],
      { durable: true },
    );
  }

  balances(): Record<string, number> {
    const entries = [...this.#store.range({ prefix: bytes(ACCOUNT) })];
    return Object.fromEntries(
      entries.map(({ key, value }) => [text(key).slice(ACCOUNT.length), Number(text(value))]),
    );
  }

  close(): Promise<void> {
    return this.#journal.close();
  }

  /** Commits the record and the change atomically. A duplicate record changes nothing. */
  async #once(id: string, data: object, change: (own: Transaction) => void): Promise<void> {
    const records = [{ type: id.split('/').at(-1)!, id, data }];
    await this.#journal.append([{ stream: 'moves', records }], { with: change });
  }
}

function balance(own: Pick<Reader, 'get'>, account: string): number {
  const value = own.get(bytes(ACCOUNT + account));
  return value ? Number(text(value)) : 0;
}

function add(own: Transaction, account: string, amount: number): void {
  own.put(bytes(ACCOUNT + account), bytes(String(balance(own, account) + amount)));
}
