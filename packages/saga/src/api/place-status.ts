/** What `describe` says about a saga that waits under a concurrency limit. */
import { indexStateOf, type State } from '../core/index-entry.ts';
import type { RunCore } from '../core/run-core.ts';
import type { HistoryStore } from '../store/history-store.ts';
import { isRemoved } from '../store/journal-errors.ts';
import { type Ticket, Tickets } from '../store/tickets.ts';

/** Why a saga with a concurrency limit has not begun. */
export interface WaitingForPlace {
  /** The value of the field `per` as text, or empty without that option. */
  readonly key: string;
  /** How many sagas with its name and key were started before it, and are unfinished. */
  readonly ahead: number;
  /** The oldest of those that have a place, at most 20. A parked one keeps its place until it ends. */
  readonly holders: readonly { readonly id: string; readonly state: State }[];
}

const MAX_HOLDERS = 20;

/** Reads all tickets of the saga's name, but only if it waits. */
export async function placeStatusOf<Tx>(
  histories: HistoryStore<Tx>,
  { id, definition, place, direction, ending }: RunCore,
): Promise<{ readonly waitingForPlace?: WaitingForPlace }> {
  if (place === undefined || place.isHeld || direction === 'backward' || ending) return {};
  const { key } = place;
  const tickets = await readTickets(histories, definition.name);
  const number = tickets.of(id)?.number ?? 0;
  const earlier = tickets.first(key, tickets.countOf(key)).filter((each) => each.number < number);
  const holders = await holdersAmong(histories, earlier.slice(0, MAX_HOLDERS));
  return { waitingForPlace: { key, ahead: earlier.length, holders } };
}

async function readTickets<Tx>(histories: HistoryStore<Tx>, saga: string): Promise<Tickets<Tx>> {
  for (;;) {
    try {
      return await Tickets.read(histories.journal, saga);
    } catch (error) {
      // A worker has trimmed the stream meanwhile.
      if (!isRemoved(error)) throw error;
    }
  }
}

/** A process without the code does not know the limit, so the histories say who has a place. */
async function holdersAmong<Tx>(
  histories: HistoryStore<Tx>,
  tickets: readonly Ticket[],
): Promise<WaitingForPlace['holders']> {
  const holders: { id: string; state: State }[] = [];
  for (const { id } of tickets) {
    const core = await histories.replayIfAny(id);
    if (core?.place?.isHeld === false && core.ending === undefined) break;
    // One that does not replay needs an operator.
    holders.push({ id, state: core ? indexStateOf(core).state : 'parked' });
  }
  return holders;
}
