/** The application of the operations scenario: puts of new keys and, where possible, transfers. */
import { scan } from '@ds/kv';
import { drawInteger, drawOne, type Random, type World } from '@ds/sim';
import type { ValueOf } from '@ds/txn';
import type { StoreHandle } from '../../src/index.ts';

const ACCOUNTS = ['acct/a', 'acct/b', 'acct/c', 'acct/d'];
const BALANCE = 100;
const EXPECTED = /^(KV_(UNAVAILABLE|UNCERTAIN)|TXN_(UNAVAILABLE|UNCERTAIN|TIMEOUT))$/;

export class Workload {
  /** The keys of the puts that must survive. */
  readonly acknowledged: string[] = [];
  transfers = 0;
  readonly #world: World;
  readonly #random: Random;
  #store: StoreHandle<ValueOf<'json'>>;
  readonly #hasBank: boolean;
  #writers: Promise<void>[] = [];
  #isWriting = false;
  #serial = 0;

  constructor(world: World, random: Random, store: StoreHandle<ValueOf<'json'>>) {
    const { reads, lossyFailover } = store.guarantees;
    this.#world = world;
    this.#random = random;
    this.#store = store;
    this.#hasBank = reads.includes('linearizable') && !lossyFailover;
  }

  /** Continues with the store of a restored cluster. */
  moveTo(store: StoreHandle<ValueOf<'json'>>): void {
    this.#store = store;
  }

  async fill(): Promise<void> {
    const accounts = this.#hasBank ? ACCOUNTS : [];
    await Promise.all(accounts.map((key) => this.#store.put(key, BALANCE)));
    await Promise.all(Array.from({ length: 8 }, () => this.put()));
  }

  async put(): Promise<void> {
    const serial = this.#serial++;
    const key = `user/${serial}`;
    await this.#store.put(key, { email: `e${serial}`, city: serial % 3 });
    this.acknowledged.push(key);
  }

  start(): void {
    if (this.#isWriting) return;
    this.#isWriting = true;
    this.#writers = [this.#repeat(() => this.put())];
    if (this.#hasBank) this.#writers.push(this.#repeat(() => this.#transfer()));
    // `stop` reports their failures.
    void Promise.allSettled(this.#writers);
  }

  async stop(): Promise<void> {
    this.#isWriting = false;
    await Promise.all(this.#writers);
  }

  /** A backup that is taken under these shows whether it is one point in time. */
  async transferUntil(isDone: () => boolean): Promise<void> {
    while (this.#hasBank && !isDone()) await this.#transfer().catch(rethrowUnexpected);
  }

  /** Checks the contents of the store or of a backup against the first `count` acknowledged puts. */
  check(where: string, values: ReadonlyMap<string, unknown>, count: number): void {
    const lost = this.acknowledged.slice(0, count).filter((key) => !values.has(key));
    if (lost.length > 0 && !this.#store.guarantees.lossyFailover) {
      throw this.#world.violated('acknowledged writes stay', `${where} lacks ${lost}`);
    }
    const balances = ACCOUNTS.map((key) => Number(values.get(key)));
    if (this.#hasBank && balances.reduce((a, b) => a + b) !== ACCOUNTS.length * BALANCE) {
      throw this.#world.violated('the bank keeps its total', `${where} has ${balances}`);
    }
  }

  /** Call it after `stop`. */
  async verify(indexes: readonly string[]): Promise<void> {
    const values = new Map<string, unknown>();
    for await (const { key, value } of scan(this.#store)) values.set(key, value);
    this.check('the store', values, this.acknowledged.length);
    const users = [...values.keys()].filter((key) => key.startsWith('user/')).sort();
    for (const index of indexes) {
      const { entries } = await this.#store.query(index, { limit: 10_000 });
      const keys = entries.map(({ key }) => key).sort();
      if (String(keys) === String(users)) continue;
      throw this.#world.violated('an index equals a scan', `${index} has ${keys}, not ${users}`);
    }
  }

  async #transfer(): Promise<void> {
    const [from, to] = [drawOne(this.#random, ACCOUNTS), drawOne(this.#random, ACCOUNTS)];
    await this.#store.transaction(async (tx) => {
      await tx.put(from, (await tx.get(from)) - 7);
      await tx.put(to, (await tx.get(to)) + 7);
    });
    this.transfers += 1;
  }

  async #repeat(write: () => Promise<void>): Promise<void> {
    while (this.#isWriting) {
      await write().catch(rethrowUnexpected);
      const pauseMs = drawInteger(this.#random, 50, 700);
      await new Promise<void>((resolve) => this.#world.after(pauseMs, resolve));
    }
  }
}

function rethrowUnexpected(error: { code?: string }): void {
  if (!EXPECTED.test(error?.code ?? '')) throw error;
}
