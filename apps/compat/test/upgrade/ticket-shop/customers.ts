/**
 * The load, and the ledger of what the shop has acknowledged. One tenant keeps `FLOOD` checkouts open, and
 * each small tenant one. No call is repeated, so any failure that a customer sees fails the test.
 */
import type { Provider } from './provider.ts';
import type { Checkout } from './shop/checkout.ts';
import type { Event, HoldKey } from './shop/rules.ts';
import type { Site } from './site.ts';

const FLOOD = 24;
const SMALL_TENANTS = ['ada', 'bob', 'eve'];
/** Without a card, the customer walks away. */
const CARDS = ['good', 'good', 'stolen', 'good', undefined] as const;
const PREMIERE_SEATS = 1_000_000;
/** Only the hold of a customer who walks away expires, however slow the machine is. */
const HOLD_MS = { walking: 2_000, paying: 3_600_000 };

/** An acknowledged hold. */
export interface Visit extends HoldKey {
  readonly seat: number;
  readonly event: Event;
  readonly card: Checkout['card'] | undefined;
  outcome?: 'paid' | 'compensated';
}

export class Customers {
  readonly ledger: Visit[] = [];
  /** How many wishes were refused, because another customer had the seat. */
  refusals = 0;
  readonly #site: Site;
  readonly #provider: Provider;
  #wishes = 0;
  #isOpen = false;
  readonly #shopping: Promise<unknown>[] = [];

  constructor(site: Site, provider: Provider) {
    this.#site = site;
    this.#provider = provider;
  }

  arrive(): void {
    this.#isOpen = true;
    for (const account of [...SMALL_TENANTS, ...Array<string>(FLOOD).fill('flood')]) {
      this.#shopping.push(this.#shop(account).catch(this.#site.fail));
    }
  }

  /** Resolves when every checkout has ended. */
  async leave(): Promise<void> {
    this.#isOpen = false;
    await Promise.all(this.#shopping);
  }

  /** Resolves when this many further checkouts have ended. */
  served(count: number): Promise<void> {
    const ended = (): number => this.ledger.filter(({ outcome }) => outcome).length;
    const target = ended() + count;
    return this.#site.until(() => ended() >= target);
  }

  /**
   * The flood fills the queue of the premiere, whose throttle is slower than any machine. Then each small
   * tenant joins it. Resolves with how many of the flood's checkouts all of them have overtaken.
   */
  async rushPremiere(): Promise<number> {
    const join = async (account: string): Promise<string> => {
      const number = this.#wishes++;
      const wish = { account, id: `${number}`, seat: PREMIERE_SEATS + number };
      const visit = { ...wish, event: 'premiere', card: 'good' } as const;
      if (!(await this.#hold(visit))) throw new Error(`the free seat ${visit.seat} was refused`);
      await this.#start(visit);
      this.#shopping.push(this.#awaitOutcome(visit).catch(this.#site.fail));
      return visit.id;
    };
    const { asked } = this.#provider;
    const flood = await Promise.all(Array.from({ length: FLOOD }, () => join('flood')));
    // Starts within a second of each other count as simultaneous.
    const startedMs = Date.now();
    await this.#site.until(() => Date.now() > startedMs + 1_000);

    const small = await Promise.all(SMALL_TENANTS.map(join));
    await this.#site.until(() => small.every((id) => asked.has(id)));
    return flood.filter((id) => !asked.has(id)).length;
  }

  /** A repeated checkout has the outcome of the first. */
  async pay(visit: Visit): Promise<void> {
    await this.#start(visit);
    await this.#awaitOutcome(visit);
  }

  async #shop(account: string): Promise<void> {
    while (this.#isOpen) {
      const number = this.#wishes++;
      // Every fourth customer wants the seat of another: of the previous one, or of a much earlier one.
      const behind = number % 4 === 3 ? (number % 8 === 3 ? 1 : 101) : 0;
      const [seat, card] = [Math.max(0, number - behind), CARDS[number % CARDS.length]];
      const visit: Visit = { account, id: `${number}`, seat, event: 'concert', card };
      if (!(await this.#hold(visit))) this.refusals += 1;
      else if (card !== undefined) await this.pay(visit);
    }
  }

  async #hold(visit: Visit): Promise<boolean> {
    const { account, id, seat, card } = visit;
    const wish = { account, id, seat, holdMs: card ? HOLD_MS.paying : HOLD_MS.walking };
    const isHeld = (await this.#call('propose', ['hold', wish])) === 'held';
    if (isHeld) this.ledger.push(visit);
    return isHeld;
  }

  #start({ account, id, event, card }: Visit): Promise<void> {
    return this.#call('checkout', { hold: { account, id }, event, card });
  }

  async #awaitOutcome(visit: Visit): Promise<void> {
    visit.outcome = await this.#call<'paid' | 'compensated'>('outcome', visit.id);
  }

  #call<T>(name: string, argument: unknown): Promise<T> {
    return this.#site.call(this.#site.web, name, argument);
  }
}
