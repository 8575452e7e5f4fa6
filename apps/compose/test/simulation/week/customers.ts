/** The shop's tenants. Their requests make the calls of the routes in the tutorial's web-server.ts. */
import { drawInteger, drawOne, type World } from '@ds/sim';
import { codeOf } from '../../../src/storefront.ts';
import { type HoldKey, plans } from '../../../tutorial/rules.ts';
import type { Fleet, Web } from './fleet.ts';
import { idOf } from './later-rules.ts';
import { MAIL, type Statement } from './later-sagas.ts';
import type { Ledger } from './ledger.ts';

export type Visit = 'register' | 'hold' | 'pay';

export const FLOOD = 'flood';
/** Holds of `gig` expire under load, those of `festival` overnight, and `club` sells out. */
export const EVENTS = [
  { id: 'gig', title: 'Gig', price: 20, seats: 1e6, holdMs: 2_000 },
  { id: 'festival', title: 'Festival', price: 90, seats: 1e6, holdMs: 600_000 },
  { id: 'club', title: 'Club', price: 10, seats: 25, holdMs: 3_000 },
] as const;

/** The limits that the manual states. */
const MAX = {
  messageBytes: 2 ** 20,
  resultBytes: 900_000,
  keyBytes: 2 ** 14,
  depth: 99,
  sagaIdBytes: 200,
  tenantBytes: 64,
};
/** A request that is this far below its limit must not be refused for its size. */
const MAX_OVERHEAD_BYTES = 2 ** 16;
/** How the shop may decline an ordinary request, and one that is too large. */
const DECLINED =
  /^(sold-out|not-found|held|paying|sold|released|unknown-command|SAGA_(COMPENSATED|PARKED|UNKNOWN_DEFINITION))$/;
const TOO_LARGE = /^(RangeError|RAFT_REFUSED|TRANSPORT_MESSAGE_TOO_LARGE)$/;

export class Customers {
  readonly counts = { tenants: 0, limited: 0, soldOut: 0, largeKept: 0, tooLarge: 0 };
  readonly #world: World;
  readonly #fleet: Fleet;
  readonly #ledger: Ledger;
  readonly #random: () => number;
  #lastNumber = 0;

  constructor(world: World, fleet: Fleet, ledger: Ledger) {
    this.#world = world;
    this.#fleet = fleet;
    this.#ledger = ledger;
    this.#random = world.fork('customers');
  }

  async openShop(): Promise<void> {
    for (const event of EVENTS) {
      await this.#fleet.callNode(({ db }) => db.propose(['saveEvent', event]));
    }
    await this.#register(FLOOD);
    await this.#fleet.callNode(({ db }) => db.propose(['upgrade', `${FLOOD}@example.com`]));
  }

  /** A small tenant registers, holds seats and pays, as far as `last`. A payer may ask for a statement. */
  async visit(last: Visit): Promise<void> {
    const random = this.#random;
    const account = this.#name('tenant');
    const hold = { account, id: 'first' };
    await this.#register(account);
    if (last === 'register' || !(await this.#hold(hold, drawOne(random, EVENTS).id))) return;

    if (random() < 0.2) {
      const wish = { ...hold, seats: drawInteger(random, 1, 4) };
      await this.#request(account, ({ db }) => db.propose(['resize', wish]));
    }
    if (last === 'hold') return;
    // Some checkouts meet the expiry of their hold.
    if (random() < 0.15) await this.#fleet.sleep(1_900 + 200 * random());
    await this.#checkOut(hold, random() < 0.8 ? 'good' : 'stolen');
    if (random() < 0.3) await this.#askForStatement({ account, length: 100 });
  }

  /** The large tenant starts many checkouts, and more statements than it may get in a day. */
  async flood(checkouts: number): Promise<void> {
    const orders = Array.from({ length: checkouts }, async () => {
      const hold = { account: FLOOD, id: this.#name('order') };
      if (await this.#hold(hold, 'festival')) await this.#checkOut(hold, 'good');
    });
    const statements = Array.from({ length: 4 * MAIL.limit }, () =>
      this.#askForStatement({ account: FLOOD, length: 100 }),
    );
    await Promise.all([...orders, ...statements]);
  }

  /** A tenant on the free plan uses up its hour's requests, and keeps asking until the day is over. */
  async insist(isOver: () => boolean): Promise<void> {
    const account = this.#name('greedy');
    await this.#register(account);
    for (let asked = 1; !isOver(); asked += 1) {
      await this.#request(account, async () => {});
      await this.#fleet.sleep(this.#random() * (asked < plans.free ? 500 : 3_000));
    }
  }

  /** Each makes a request that is `margin` bytes below a limit, without its own overhead. */
  readonly nearLimits: readonly (() => Promise<void>)[] = [
    (margin: number) => this.#register(this.#name('long-email'), MAX.keyBytes - margin),
    async (margin: number) => {
      const length = MAX.messageBytes - margin;
      const event = { ...EVENTS[0], id: this.#name(`poster/${length}`), title: 'x'.repeat(length) };
      await this.#fleet.callNode(({ db }) => db.propose(['saveEvent', event]));
      this.#ledger.acknowledge('events', event.id);
    },
    async (margin: number) => {
      const account = this.#name('long-name').padEnd(MAX.tenantBytes, '#%');
      const hold = { account, id: 'x'.repeat(MAX.sagaIdBytes - account.length - 1) };
      await this.#register(account);
      await this.#hold(hold, 'festival');
      return this.#checkOut(hold, 'good'.padEnd(MAX.messageBytes - margin, 'x'));
    },
    async (margin: number) => {
      const account = this.#name('long-statement');
      // The result is stored with two quotes.
      const length = MAX.resultBytes - 2 - drawOne(this.#random, [0, 1, 1_000]);
      await this.#register(account);
      const note = 'x'.repeat(MAX.messageBytes - margin);
      return this.#askForStatement({ account, length, note });
    },
    async () => {
      const account = this.#name('deep-statement');
      let note: unknown = 0;
      for (let depth = 1; depth < MAX.depth; depth += 1) note = [note];
      await this.#register(account);
      return this.#askForStatement({ account, length: 100, note });
    },
  ].map((send) => () => this.#sendLarge(send));

  /** Sends a smaller request after each refusal, so that the last is just within the limit. */
  async #sendLarge(send: (margin: number) => Promise<unknown>): Promise<void> {
    for (let margin = drawInteger(this.#random, 8, 24); ; margin *= 3) {
      try {
        if ((await send(margin)) !== false) this.counts.largeKept += 1;
        return;
      } catch (error) {
        const isTooLarge = TOO_LARGE.test(codeOf(error) ?? (error as Error).name);
        if (!isTooLarge || margin > MAX_OVERHEAD_BYTES) throw error;
        this.counts.tooLarge += 1;
      }
    }
  }

  #name(kind: string): string {
    // A random part spreads new records over the keys, and so on both sides of an index's build.
    return `${kind}-${drawInteger(this.#random, 10, 99)}-${++this.#lastNumber}`;
  }

  async #register(id: string, emailBytes = 0): Promise<void> {
    const account = { id, apiKey: `key of ${id}`, email: `${id}@example.com`.padEnd(emailBytes) };
    await this.#fleet.callWeb(({ db }) => db.propose(['register', account]));
    this.#ledger.acknowledge('accounts', id);
    this.counts.tenants += 1;
  }

  #hold(key: HoldKey, event: string): Promise<boolean> {
    const wish = { ...key, event, seats: drawInteger(this.#random, 1, 3) };
    return this.#request(key.account, async ({ db }) => {
      await db.propose(['hold', wish]);
      this.#ledger.acknowledge('holds', idOf(key));
    });
  }

  #checkOut(hold: HoldKey, card: string): Promise<boolean> {
    const id = idOf(hold);
    const tenant = hold.account;
    return this.#request(tenant, async ({ db, sagas }) => {
      await db.query(['hold', hold]);
      const run = await sagas.startByName('checkout', id, { hold, card }, { tenant });
      this.#ledger.acknowledge('sagas', id);
      // The flood does not wait for its answers.
      if (tenant === FLOOD) return;
      await run.result();
      this.#ledger.acknowledge('sales', id);
    });
  }

  #askForStatement(statement: Statement): Promise<boolean> {
    const tenant = statement.account;
    const id = `${tenant}/${this.#name('statement')}`;
    return this.#request(tenant, async ({ sagas }) => {
      await sagas.startByName('statement', id, statement, { tenant });
      this.#ledger.acknowledge('sagas', id);
    });
  }

  /** Authenticates, asks the rate limiter, and runs the route. Resolves with whether that succeeded. */
  async #request(tenant: string, route: (web: Web) => Promise<unknown>): Promise<boolean> {
    try {
      return await this.#fleet.callWeb(async (web) => {
        const account = await web.db.query(['account', `key of ${tenant}`]);
        // A restore has lost it. The audit notices any other loss.
        if (!account) return false;
        const { allowed } = await web.limiter.decide(account.id, { limit: plans[account.plan] });
        if (!allowed) {
          this.counts.limited += 1;
          return false;
        }
        this.#ledger.allowedRequests.push({ id: account.id, atMs: this.#world.now });
        await route(web);
        return true;
      });
    } catch (error) {
      const reason = (error as { refusalCode?: string }).refusalCode ?? codeOf(error) ?? '';
      if (!DECLINED.test(reason)) throw error;
      if (reason === 'sold-out') this.counts.soldOut += 1;
      return false;
    }
  }
}
