/**
 * The application of the drill. Every key `user/N` is an account with a unique e-mail address. A
 * transfer changes two of them and stores a receipt, and one in ten also changes an address.
 */
import assert from 'node:assert/strict';
import { setTimeout as wait } from 'node:timers/promises';
import { scan } from '@ds/kv';
import type { ValueOf } from '@ds/txn';
import type { StoreHandle } from '../../src/index.ts';

interface User {
  readonly email: string;
  readonly balance: number;
  /** The number of its writes, by which a gap in the feed shows. */
  readonly writes: number;
}

/** What the verification needs from the transfers. */
export interface Ledger {
  readonly acknowledged: string[];
  readonly releasedEmails: string[];
  /** The number of transfers that were begun. */
  started: number;
  /** The position of the feed before the first transfer. */
  start: string | undefined;
}

const OPENING_BALANCE = 100;
const BATCH_WRITES = 500;
const LOADERS = 4;
const CHANGES_PER_RESUME = 500;
const FEED_MS = 60_000;
const RELEASED_SAMPLE = 200;
const EXPECTED = /^TXN_(UNAVAILABLE|UNCERTAIN|TIMEOUT)$/;

const keyOf = (user: number): string => `user/${String(user).padStart(7, '0')}`;
const userOf = (key: string): number => Number(key.slice('user/'.length));

export class Bank {
  /** When each transfer was acknowledged. */
  readonly commitTimesMs: number[] = [];
  failures = 0;
  readonly #store: StoreHandle<ValueOf<'json'>>;
  readonly #users: number;
  readonly #ledger: Ledger;
  readonly #fedWrites: Int32Array;
  readonly #fedReceipts = new Set<string>();
  #callers: Promise<void>[] = [];
  #following: Promise<void> | undefined;
  #isRunning = true;

  constructor(store: StoreHandle<ValueOf<'json'>>, users: number, ledger: Ledger) {
    this.#ledger = ledger;
    this.#store = store;
    this.#users = users;
    this.#fedWrites = new Int32Array(users);
  }

  async fill(): Promise<void> {
    let next = 0;
    const load = async (): Promise<void> => {
      while (next < this.#users) {
        const first = next;
        next = Math.min(this.#users, first + BATCH_WRITES);
        const writes = Array.from({ length: next - first }, (_, offset) => {
          const user = first + offset;
          const value = { email: `${user}@example.com`, balance: OPENING_BALANCE, writes: 0 };
          return { type: 'put', key: keyOf(user), value } as const;
        });
        await repeating(() => this.#store.batch(writes));
      }
    };
    await Promise.all(Array.from({ length: LOADERS }, load));
  }

  /** Each caller starts a transfer every `intervalMs`, and never makes up for one that it missed. */
  async start(callers: number, intervalMs: number): Promise<void> {
    for await (const { position } of this.#store.changes({ from: 'now' })) {
      this.#ledger.start ??= position;
      break;
    }
    this.#following = this.#follow();
    const call = async (caller: number): Promise<void> => {
      await wait((caller * intervalMs) / callers);
      while (this.#isRunning) await Promise.all([this.#transfer(), wait(intervalMs)]);
    };
    this.#callers = Array.from({ length: callers }, (_, caller) => call(caller));
  }

  async stop(): Promise<void> {
    this.#isRunning = false;
    await Promise.all(this.#callers);
  }

  async verify(): Promise<void> {
    const store = this.#store;
    this.#following ??= this.#follow();
    const balances = new Int32Array(this.#users).fill(OPENING_BALANCE);
    const receipts = new Set<string>();
    for await (const { key, value } of scan(store, { prefix: 'transfer/' })) {
      receipts.add(key);
      balances[value.from]! -= 1;
      balances[value.to]! += 1;
    }
    const lost = this.#ledger.acknowledged.filter((receipt) => !receipts.has(receipt));
    assert.deepEqual(lost, [], 'no acknowledged transfer is lost');

    await this.#awaitFeed(() => this.#fedReceipts.size >= receipts.size);
    assert.deepEqual(this.#fedReceipts, receipts, 'the feed has every receipt');
    const totals = { users: 0, balance: 0 };
    for await (const { key, value } of scan(store, { prefix: 'user/' })) {
      const user = userOf(key);
      assert.equal(value.balance, balances[user], `${key} equals the replay of the receipts`);
      const isFed = (): boolean => this.#fedWrites[user] === value.writes;
      if (!isFed()) await this.#awaitFeed(isFed);
      totals.users += 1;
      totals.balance += value.balance;
    }
    assert.deepEqual(totals, { users: this.#users, balance: this.#users * OPENING_BALANCE });

    await this.#verifyIndex('bySender', receipts.size, (key) => receipts.delete(key));
    const isListed = new Uint8Array(this.#users);
    await this.#verifyIndex('email', this.#users, (key) => isListed[userOf(key)]!++ === 0);
    await this.#verifyUniqueness();
  }

  async #awaitFeed(holds: () => boolean): Promise<void> {
    const endsAtMs = performance.now() + FEED_MS;
    while (!holds()) {
      assert(performance.now() < endsAtMs, 'the feed misses nothing');
      await Promise.race([this.#following, wait(50)]);
    }
  }

  /** @param take false for a key that a scan lacks, or that the index has listed before */
  async #verifyIndex(index: string, count: number, take: (key: string) => boolean): Promise<void> {
    let listed = 0;
    let cursor: string | undefined;
    do {
      const page = await this.#store.query(index, { limit: 5_000, cursor });
      for (const { key } of page.entries) assert(take(key), `index ${index} lists ${key} once`);
      listed += page.entries.length;
      cursor = page.cursor;
    } while (cursor !== undefined);
    assert.equal(listed, count, `index ${index} equals a scan`);
  }

  /** A query hides an entry that was left behind, but such an entry would block its address. */
  async #verifyUniqueness(): Promise<void> {
    const store = this.#store;
    const step = Math.ceil(this.#ledger.releasedEmails.length / RELEASED_SAMPLE);
    const released = this.#ledger.releasedEmails.filter((_, position) => position % step === 0);
    await Promise.all(released.map((email, i) => store.put(`user/new/${i}`, { email })));
    const { email } = (await store.get(keyOf(0)))!.value;
    await assert.rejects(store.put('user/twin', { email }), { code: 'KV_DUPLICATE' });
  }

  async #transfer(): Promise<void> {
    const serial = this.#ledger.started++;
    const from = Math.floor(Math.random() * this.#users);
    const to = (from + 1 + Math.floor(Math.random() * (this.#users - 1))) % this.#users;
    const receipt = `transfer/${serial}`;
    try {
      const released = await this.#store.transaction(async (tx) => {
        const read = (user: number): Promise<User> => tx.get(keyOf(user));
        const write = (user: number, old: User, amount: number, email = old.email) =>
          tx.put(keyOf(user), { email, balance: old.balance + amount, writes: old.writes + 1 });
        const [sender, receiver] = await Promise.all([read(from), read(to)]);
        const email = serial % 10 === 0 ? `changed-${serial}@example.com` : undefined;
        await write(from, sender, -1, email);
        await write(to, receiver, 1);
        await tx.put(receipt, { from, to });
        return email && sender.email;
      });
      if (released) this.#ledger.releasedEmails.push(released);
      this.#ledger.acknowledged.push(receipt);
      this.commitTimesMs.push(performance.now());
    } catch (error) {
      if (!EXPECTED.test(String(Object(error).code))) throw error;
      this.failures += 1;
    }
  }

  /** Resumes from its position again and again. It ends with the process. */
  async #follow(): Promise<never> {
    let after = this.#ledger.start;
    for (;;) {
      let count = 0;
      for await (const change of this.#store.changes({ after })) {
        after = change.position;
        if (change.type === 'current') continue;
        if (change.key.startsWith('transfer/')) this.#fedReceipts.add(change.key);
        else if (change.type === 'put' && change.value.writes !== undefined) {
          const expected = ++this.#fedWrites[userOf(change.key)]!;
          assert.equal(change.value.writes, expected, `the feed has each write of ${change.key}`);
        }
        if (++count === CHANGES_PER_RESUME) break;
      }
    }
  }
}

/** The batches of the fill are idempotent. */
async function repeating(write: () => Promise<unknown>): Promise<unknown> {
  for (;;) {
    try {
      return await write();
    } catch (error) {
      if (!/^KV_(UNAVAILABLE|UNCERTAIN)$/.test(String(Object(error).code))) throw error;
    }
  }
}
