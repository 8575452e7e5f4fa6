/** The shop's rules, which stay the same while its holds move from plain keys into a table. */
export type HoldKey = { account: string; id: string };
export type Wish = HoldKey & { seat: number; holdMs: number };
export type Hold = HoldKey & {
  state: 'held' | 'paying' | 'sold' | 'released';
  /** Null once the hold is released. */
  seat: number | null;
  /** When an unpaid hold expires. */
  until: number | null;
  screenedAt?: number;
};

/** All holds, and what each index finds. The index on a field must find the holds that have a value there. */
export type Audit = { scan: Hold[]; indexes: [field: keyof Hold, found: Hold[]][] };

export interface Holds {
  get(key: HoldKey): Hold | undefined;
  isTaken(seat: number): boolean;
  put(hold: Hold): void;
}

/** The throttles: calls a second to the payment provider for each event, in all nodes together. */
export const CALLS_PER_SECOND = { concert: 10, premiere: 1 };
export type Event = keyof typeof CALLS_PER_SECOND;
/** Calls a day for each visitor. */
export const VISITOR_LIMIT = 5;

export function hold(holds: Holds, { holdMs, ...wish }: Wish): string {
  const earlier = holds.get({ account: wish.account, id: wish.id });
  if (earlier) return 'held';
  if (holds.isTaken(wish.seat)) return 'taken';
  holds.put({ ...wish, state: 'held', until: Date.now() + holdMs });
  return 'held';
}

/** Stops the hold from expiring. Returns false if it has expired already. */
export function beginPayment(holds: Holds, key: HoldKey): boolean {
  const found = holds.get(key)!;
  if (found.state === 'held') holds.put({ ...found, state: 'paying', until: null });
  return found.state !== 'released';
}

export function sell(holds: Holds, key: HoldKey): void {
  const found = holds.get(key)!;
  if (found.state !== 'paying' && found.state !== 'sold') throw new Error(`it is ${found.state}`);
  holds.put({ ...found, state: 'sold' });
}

export const released = (expired: Hold): Hold => ({
  ...expired,
  state: 'released',
  seat: null,
  until: null,
});

export function release(holds: Holds, key: HoldKey): void {
  const found = holds.get(key)!;
  if (found.state !== 'sold') holds.put(released(found));
}
