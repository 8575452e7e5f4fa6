/** The people who use the shop. They return after weeks or months, under the same saga ids. */
import { drawOne, type World } from '@ds/sim';
import { DAY_MS, MALFORMED, PAY_WITHIN_MS } from './application.ts';
import type { Fleet } from './fleet.ts';
import type { Ledger } from './ledger.ts';

const CUSTOMERS = ['ada', 'bob', 'cy', 'di'];
const RETENTION_MS = 30 * DAY_MS;
const COMPENSATED = 'SAGA_COMPENSATED';

interface Order {
  readonly name: string;
  readonly placedMs: number;
}

export class Customers {
  readonly counts = { paid: 0, expired: 0, returns: 0, entries: 0, unreadEntries: 0 };
  readonly #world: World;
  readonly #fleet: Fleet;
  readonly #ledger: Ledger;
  readonly #random: () => number;
  /** By saga id. */
  readonly #openOrders = new Map<string, Order>();
  readonly #endedMs = new Map<string, number>();
  #serial = 0;

  constructor(world: World, fleet: Fleet, ledger: Ledger) {
    this.#world = world;
    this.#fleet = fleet;
    this.#ledger = ledger;
    this.#random = world.fork('customers');
  }

  /** One day's calls. Resolves when each saga has ended or waits for its customer. */
  visit(orderVersion: number): Promise<unknown> {
    const carts = this.#drawIds('cart').filter((id) => !this.#openOrders.has(id));
    const accounts = this.#drawIds('account');
    return Promise.all([
      ...[...this.#openOrders.keys()].map((id) => this.#resume(id)),
      ...carts.map((id) => this.#place(id, orderVersion)),
      ...accounts.map((id) => (this.#random() < 0.25 ? this.#breakAccount(id) : this.#book(id))),
    ]);
  }

  /** Ends the open orders. */
  leave(): Promise<unknown> {
    return Promise.all([...this.#openOrders.keys()].map((id) => this.#resume(id)));
  }

  /** The ids of two customers. The others stay away, so that their sagas can expire. */
  #drawIds(kind: string): string[] {
    const first = drawOne(this.#random, CUSTOMERS);
    const others = CUSTOMERS.filter((name) => name !== first);
    return [first, drawOne(this.#random, others)].map((name) => `${kind}-${name}`);
  }

  async #place(id: string, version: number): Promise<void> {
    const name = `order ${++this.#serial}`;
    const placedMs = this.#world.now;
    this.#openOrders.set(id, { name, placedMs });
    if (placedMs > (this.#endedMs.get(id) ?? placedMs) + RETENTION_MS) this.counts.returns += 1;
    await this.#fleet.call(({ sagas }) =>
      sagas.startByName({ name: 'order', version }, id, name, { reuseId: true }),
    );
    if (this.#random() < 0.5) return this.#resume(id);
    // The time to pay begins once the saga waits.
    const stateOf = () => this.#fleet.call(async ({ sagas }) => (await sagas.describe(id)).state);
    while (!this.#ledger.holds(name) || (await stateOf()) === 'ready') await this.#fleet.sleep(100);
  }

  /** Pays for an order if there is still time, and checks how it ends. */
  async #resume(id: string): Promise<void> {
    const { name, placedMs } = this.#openOrders.get(id)!;
    const pays = this.#world.now < placedMs + PAY_WITHIN_MS;
    if (pays) {
      await this.#fleet.call(({ sagas }) =>
        sagas.signal(id, 'card', `card of ${name}`, { idempotencyKey: name }),
      );
    }
    const ledger = this.#ledger;
    const result = await this.#fleet.call(
      ({ sagas }) =>
        sagas.result(id).catch(async (error) => {
          // A kill has interrupted the charge, and its next attempt was refused. An operator decides.
          const isInDoubt = error.message.includes('ask the service');
          if (isInDoubt && !ledger.hasPerformed(name)) await sagas.compensate(id);
          throw error;
        }),
      { final: [COMPENSATED] },
    );
    const facts = [result !== COMPENSATED, ledger.hasPerformed(name), ledger.holds(name)];
    const message = `${name} was ${pays ? '' : 'not '}paid; completed, charged, reserved: ${facts}`;
    ledger.expect('charge', !facts.includes(!pays), message);
    this.#openOrders.delete(id);
    this.#endedMs.set(id, this.#world.now);
    this.counts[pays ? 'paid' : 'expired'] += 1;
  }

  #send(id: string, entry: string): Promise<unknown> {
    const options = { input: null, name: 'entry', payload: entry, idempotencyKey: entry };
    return this.#fleet.call(({ sagas }) =>
      sagas.signalWithStart('account', id, { ...options, reuseId: true }),
    );
  }

  async #book(id: string): Promise<void> {
    const entry = `entry ${++this.#serial}`;
    const ledger = this.#ledger;
    await this.#send(id, entry);
    const endMs = this.#world.now + 90_000;
    while (!ledger.hasPerformed(entry) && this.#world.now < endMs) await this.#fleet.sleep(50);
    ledger.expect('signal', ledger.hasPerformed(entry), `${entry} of ${id} was not booked`);
    this.counts.entries += 1;
  }

  /** Ends the account's run with a malformed entry, and sends a good one behind it. */
  async #breakAccount(id: string): Promise<void> {
    const entry = `entry ${++this.#serial}`;
    await this.#send(id, `${MALFORMED} ${entry}`);
    const refusal = await this.#fleet.call(
      ({ sagas }) => sagas.signal(id, 'entry', entry, { idempotencyKey: entry }),
      { final: ['SAGA_NOT_POSSIBLE'] },
    );
    await this.#fleet.call(({ sagas }) => sagas.result(id), { final: [COMPENSATED] });
    if (refusal !== undefined) return;
    this.counts.unreadEntries += 1;
    await this.#awaitRefusal(id, entry);
  }

  async #awaitRefusal(id: string, entry: string): Promise<void> {
    const isRefused = async (): Promise<boolean> =>
      (await this.#fleet.call(async ({ sagas }) => (await sagas.receipt(id, entry))?.status)) ===
      'refused';
    const endMs = this.#world.now + 90_000;
    while (!(await isRefused()) && this.#world.now < endMs) await this.#fleet.sleep(500);
    const holds = this.#world.now < endMs && !this.#ledger.hasPerformed(entry);
    this.#ledger.expect('unread signal', holds, `${entry} of ${id} was not refused`);
  }
}
