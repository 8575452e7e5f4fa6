import { type CommandContext, CommandRefusal, type NamedCalls } from '@ds/raft';
import { type TableReaders, type TableWriters, table } from '@ds/storage';

/** Requests an hour. */
export const plans = { free: 5, pro: 100_000 };

export type Account = { id: string; email: string; apiKey: string; plan: keyof typeof plans };
export type Event = { id: string; title: string; price: number; seats: number; holdMs: number };
export type HoldKey = { account: string; id: string };
type NewHold = HoldKey & { event: string; seats: number };
type Hold = NewHold & {
  amount: number;
  state: 'held' | 'paying' | 'sold' | 'released';
  until: number | null;
};

const tables = {
  accounts: table<Account>({ key: 'id', unique: ['email', 'apiKey'] }),
  events: table<Event & { taken: number }>({ key: 'id' }),
  holds: table<Hold>({ key: ['account', 'id'], expires: 'until' }),
};
type Writer = TableWriters<typeof tables>;
type Reader = TableReaders<typeof tables>;

function refuse(code: string): never {
  throw new CommandRefusal(code);
}

const isCount = (value: number) => Number.isSafeInteger(value) && value > 0;
const eventOf = (db: Reader, id: string) => db.events.get({ id }) ?? refuse('not-found');

function release(db: Writer, hold: Hold | undefined) {
  if (hold?.state !== 'held' && hold?.state !== 'paying') return;
  const event = eventOf(db, hold.event);
  db.events.put({ ...event, taken: event.taken - hold.seats });
  db.holds.put({ ...hold, state: 'released', until: null });
}

const commands = {
  register(db: Writer, account: Omit<Account, 'plan'>) {
    if (!account.email.includes('@')) refuse('bad-email');
    db.accounts.put({ ...account, email: account.email.toLowerCase(), plan: 'free' });
  },
  upgrade(db: Writer, email: string) {
    const account = db.accounts.get({ email: email.toLowerCase() }) ?? refuse('not-found');
    db.accounts.put({ ...account, plan: 'pro' });
  },
  saveEvent(db: Writer, event: Event) {
    const taken = db.events.get({ id: event.id })?.taken ?? 0;
    if (![event.price, event.seats, event.holdMs].every(isCount)) refuse('bad-number');
    if (event.seats < taken) refuse('seats-taken');
    db.events.put({ ...event, taken });
  },
  hold(db: Writer, input: NewHold, { now }: CommandContext) {
    const earlier = db.holds.get({ account: input.account, id: input.id });
    if (earlier) return earlier.state;
    if (!isCount(input.seats)) refuse('bad-number');
    const event = eventOf(db, input.event);
    if (event.taken + input.seats > event.seats) refuse('sold-out');
    db.events.put({ ...event, taken: event.taken + input.seats });
    const amount = input.seats * event.price;
    db.holds.put({ ...input, amount, state: 'held', until: now + event.holdMs });
    return 'held';
  },
  /** Stops the hold from expiring while the customer pays. */
  beginPayment(db: Writer, key: HoldKey) {
    const hold = db.holds.get(key) ?? refuse('not-found');
    if (hold.state !== 'held' && hold.state !== 'paying') refuse(hold.state);
    db.holds.put({ ...hold, state: 'paying', until: null });
    return hold.amount;
  },
  sell(db: Writer, key: HoldKey) {
    const hold = db.holds.get(key) ?? refuse('not-found');
    if (hold.state !== 'paying' && hold.state !== 'sold') refuse(hold.state);
    db.holds.put({ ...hold, state: 'sold' });
  },
  release: (db: Writer, key: HoldKey) => release(db, db.holds.get(key)),
};

const queries = {
  account: (db: Reader, apiKey: string) => db.accounts.get({ apiKey }),
  hold: (db: Reader, key: HoldKey) => db.holds.get(key) ?? refuse('not-found'),
  holds: (db: Reader, account: string) => db.holds.find({ account }, { limit: 100 }),
  page(db: Reader, id: string) {
    const { title, price } = eventOf(db, id);
    return { title, price };
  },
  free(db: Reader, id: string) {
    const { seats, taken } = eventOf(db, id);
    return seats - taken;
  },
};

export const rules = { tables, commands, queries, onExpire: { holds: release } };
export type Db = NamedCalls<typeof commands, typeof queries>;
