/**
 * The outside world's record of the shop: the payment service, the books and the customers' receipts.
 * It outlives every crash and deploy, and notes each broken promise under the name of its check.
 */

export type Check =
  /** A paid order is charged once, and an unpaid one never. */
  | 'charge'
  /** No idempotency key serves two purposes, because a service would drop the second call. */
  | 'key'
  /** A quarter is never billed again after its bill has completed. */
  | 'bill'
  /** An acknowledged entry is booked once. */
  | 'signal'
  /** So is one that its run left unread, when the customer returns, unless its receipt refuses it. */
  | 'unread signal'
  /** Every member and client reports the reservations as they were acknowledged. */
  | 'stock'
  /** That also holds under a release with another rule, unless the member refuses to answer. */
  | 'replay';

export interface Violation {
  readonly check: Check;
  readonly message: string;
}

/** The units that each order holds. A released order holds 0. */
export type Reservations = Record<string, number>;

export class Ledger {
  readonly violations: Violation[] = [];
  readonly #today: () => number;
  readonly #purposeByKey = new Map<string, string>();
  readonly #keyByPurpose = new Map<string, string>();
  readonly #completedBills = new Set<string>();
  readonly #reservations = new Map<string, number>();

  constructor(today: () => number) {
    this.#today = today;
  }

  expect(check: Check, holds: boolean, message: string): void {
    if (!holds) this.violations.push({ check, message: `day ${this.#today()}: ${message}` });
  }

  /** A step may run again after a crash, which is harmless if it brings the same key. */
  perform(check: 'charge' | 'signal' | 'bill', purpose: string, key: string): void {
    const other = this.#purposeByKey.get(key) ?? purpose;
    const firstKey = this.#keyByPurpose.get(purpose) ?? key;
    this.expect('key', other === purpose, `${purpose} has the key ${key} of ${other}`);
    this.expect(check, firstKey === key, `${purpose} ran under ${firstKey} and under ${key}`);
    this.expect('bill', !this.#completedBills.has(purpose), `${purpose} was billed again`);
    this.#purposeByKey.set(key, purpose);
    this.#keyByPurpose.set(purpose, key);
  }

  hasPerformed(purpose: string): boolean {
    return this.#keyByPurpose.has(purpose);
  }

  completeBill(id: string): void {
    this.expect('bill', this.hasPerformed(id), `${id} has completed without a charge`);
    this.#completedBills.add(id);
  }

  /** The stock has answered that an order holds `units`. */
  reserve(order: string, units: number): void {
    const first = this.#reservations.get(order) ?? units;
    // An attempt may be answered after the release.
    this.expect('stock', first === units || first * units === 0, `${order} was reserved twice`);
    this.#reservations.set(order, Math.min(first, units));
  }

  holds(order: string): boolean {
    return (this.#reservations.get(order) ?? 0) > 0;
  }

  compareStock(check: 'stock' | 'replay', who: string, answer: Reservations): void {
    const [order, units] = [...this.#reservations].find(([id, held]) => answer[id] !== held) ?? [];
    const message = `${who} says that ${order} holds ${answer[order!]} units, not ${units}`;
    this.expect(check, order === undefined, message);
  }
}
