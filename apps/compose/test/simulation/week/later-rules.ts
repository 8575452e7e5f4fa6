/**
 * The rules of the shop's later releases. Release 1 is the tutorial's.
 *
 * - Release 2 gives each sale a unique ticket number, lets customers resize a hold, and lists an
 *   event's holds by their state.
 * - Release 3 replaces that list's index, and finds accounts by their plan.
 *
 * Each release can read the records of the others, so they may run side by side and be rolled back.
 */
import { CommandRefusal, type NamedCalls } from '@ds/raft';
import { type Table, type TableReaders, type TableWriters, table } from '@ds/storage';
import { type Account, type HoldKey, rules } from '../../../tutorial/rules.ts';

export type LaterRelease = 2 | 3;
export type Release = 1 | LaterRelease;

type RowOf<T> = T extends Table<infer Row> ? Row : never;
export type Hold = RowOf<typeof rules.tables.holds> & { ticket?: string };
export type Event = RowOf<typeof rules.tables.events> & { tickets?: number };

const tablesOf = (release: LaterRelease) => ({
  accounts: table<Account>({
    key: 'id',
    unique: ['email', 'apiKey'],
    indexes: release === 2 ? [] : ['plan'],
  }),
  events: table<Event>({ key: 'id' }),
  holds: table<Hold>({
    key: ['account', 'id'],
    expires: 'until',
    unique: ['ticket'],
    indexes: [release === 2 ? ['event', 'state'] : ['event', 'state', 'amount']],
  }),
});
type Writer = TableWriters<ReturnType<typeof tablesOf>>;
type Reader = TableReaders<ReturnType<typeof tablesOf>>;

const commands = {
  ...rules.commands,
  sell(db: Writer, key: HoldKey) {
    rules.commands.sell(db, key);
    const hold = db.holds.get(key)!;
    if (hold.ticket !== undefined) return;
    const event = db.events.get({ id: hold.event })!;
    const tickets = (event.tickets ?? 0) + 1;
    db.events.put({ ...event, tickets });
    db.holds.put({ ...hold, ticket: `${event.id}/${tickets}` });
  },
  resize(db: Writer, { seats, ...key }: HoldKey & { seats: number }) {
    const hold = db.holds.get(key);
    if (hold?.state !== 'held') throw new CommandRefusal(hold?.state ?? 'not-found');
    const event = db.events.get({ id: hold.event })!;
    const taken = event.taken - hold.seats + seats;
    if (taken > event.seats) throw new CommandRefusal('sold-out');
    db.events.put({ ...event, taken });
    db.holds.put({ ...hold, seats, amount: seats * event.price });
  },
};

const queriesOf = (release: LaterRelease) => ({
  ...rules.queries,
  /** One state's holds of an event, once through the index and once through a scan. */
  holdsBothWays(db: Reader, where: Pick<Hold, 'event' | 'state'>) {
    const found = db.holds.find(where, release === 2 ? {} : { orderBy: 'amount' });
    const scanned = db.holds
      .find()
      .filter(({ event, state }) => event === where.event && state === where.state);
    if (release === 3) scanned.sort((one, other) => one.amount - other.amount);
    return { found: found.map(idOf), scanned: scanned.map(idOf) };
  },
});

export const laterRules = (release: LaterRelease) => ({
  ...rules,
  tables: tablesOf(release),
  commands,
  queries: queriesOf(release),
});
export type LaterDb = NamedCalls<typeof commands, ReturnType<typeof queriesOf>>;

/** Also the id of the hold's checkout, and the provider's reference. */
export const idOf = ({ account, id }: HoldKey): string => `${account}/${id}`;
export const tenantOf = (id: string): string => id.slice(0, id.indexOf('/'));
