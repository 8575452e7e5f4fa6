/** The clients of the drill: transfers in a bank, and puts of new keys. They record every ack. */
import { setTimeout as wait } from 'node:timers/promises';
import { expect } from 'vitest';
import type { ClusterHandle } from '../../../packages/cluster/src/index.ts';

export const STORES = ['bank', 'carts', 'events'] as const;
export type Contents = Record<(typeof STORES)[number], Map<string, string>>;

const ACCOUNTS = 50;
const OPENING_BALANCE = 1_000;
const PAUSE_MS = 20;

export class Load implements AsyncDisposable {
  /** By store, the keys whose writes were acknowledged. Each value is its key. */
  readonly acknowledged = { bank: [] as string[], carts: [] as string[], events: [] as string[] };
  failures = 0;
  /** The slowest call since this was last set to 0. */
  slowestMs = 0;
  readonly #writers: Promise<void>[] = [];
  #isRunning = true;
  #serial = 0;

  async start(client: ClusterHandle, writersPerStore: number): Promise<void> {
    const open = (name: string) => client.store(name, undefined, { encoding: 'text' });
    const [bank, carts, events] = [await open('bank'), await open('carts'), await open('events')];
    for (let i = 0; i < ACCOUNTS; i += 1) await bank.put(`account/${i}`, String(OPENING_BALANCE));
    const transfer = (key: string, serial: number): Promise<void> =>
      bank.transaction(async (tx) => {
        const [from, to] = accountsOf(serial);
        const [left, right] = await Promise.all([tx.get(from), tx.get(to)]);
        await tx.put(from, String(Number(left) - 1));
        await tx.put(to, String(Number(right) + 1));
        await tx.put(key, key);
      });
    for (let i = 0; i < writersPerStore; i += 1) {
      this.#writers.push(
        this.#write('bank', transfer),
        this.#write('carts', (key) => carts.put(key, key)),
        this.#write('events', (key) => events.put(key, key)),
      );
    }
  }

  /** Resolves when every store has acknowledged more writes. */
  async advance(writes: number): Promise<void> {
    for (const store of STORES) {
      const goal = this.acknowledged[store].length + writes;
      await expect
        .poll(() => this.acknowledged[store].length, { timeout: 120_000, message: store })
        .toBeGreaterThanOrEqual(goal);
    }
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#writers);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #write(
    store: (typeof STORES)[number],
    write: (key: string, serial: number) => Promise<unknown>,
  ): Promise<void> {
    while (this.#isRunning) {
      const serial = this.#serial++;
      const startedMs = performance.now();
      try {
        await write(`write/${serial}`, serial);
        this.acknowledged[store].push(`write/${serial}`);
      } catch (error) {
        if (!/_(UNAVAILABLE|UNCERTAIN|TIMEOUT)$/.test(String(Object(error).code))) throw error;
        this.failures += 1;
      }
      this.slowestMs = Math.max(this.slowestMs, performance.now() - startedMs);
      await wait(PAUSE_MS);
    }
  }
}

function accountsOf(serial: number): [from: string, to: string] {
  const from = (serial * 7) % ACCOUNTS;
  return [`account/${from}`, `account/${(from + 1 + (serial % 13)) % ACCOUNTS}`];
}

/** No acknowledged write is missing, and each balance is the replay of the receipts that exist. */
export function expectIntact(contents: Contents, acknowledged: Load['acknowledged']): void {
  for (const store of STORES) {
    const missing = acknowledged[store].filter((key) => contents[store].get(key) !== key);
    expect(missing, `the writes that ${store} has lost`).toEqual([]);
  }
  const accounts = Array.from({ length: ACCOUNTS }, (_, i) => `account/${i}`);
  const balances = Object.fromEntries(accounts.map((account) => [account, OPENING_BALANCE]));
  for (const key of contents.bank.keys()) {
    if (!key.startsWith('write/')) continue;
    const [from, to] = accountsOf(Number(key.slice('write/'.length)));
    balances[from]! -= 1;
    balances[to]! += 1;
  }
  const held = accounts.map((account) => Number(contents.bank.get(account)));
  expect(held).toEqual(Object.values(balances));
  expect(held.reduce((sum, balance) => sum + balance)).toBe(ACCOUNTS * OPENING_BALANCE);
}
