import { type Clock, systemClock } from '@ds/clock';
import {
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  integer,
  object,
  required,
} from '@ds/internal';
import { type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore } from '@ds/storage';
import { AggregateLoader } from './aggregate-loader.ts';
import { messageOf } from './errors.ts';
import { EventStore } from './event-store.ts';
import { type Projection, projectionKind } from './projection.ts';
import { Projector } from './projector.ts';
import { clearUnpublished } from './read-model.ts';
import { type EventRules, eventRules } from './safety-rules.ts';

export interface EventStoreOptions {
  /**
   * Holds the events, snapshots and read models, and beside them any data of yours: keys that begin
   * with the byte `ff` are not yours. It stays open when the event store closes.
   */
  readonly store: KeyValueStore;
  /** Every projection that this program keeps up to date. @default none */
  readonly projections?: readonly Projection<unknown>[] | undefined;
  /** A journal that you have opened already. @default the one that is embedded in `store` */
  readonly journal?: Journal | undefined;
  /** How many aggregates' states are kept in memory. @default 1_000 */
  readonly cachedStates?: number | undefined;
  /**
   * Told of what a person has to mend, such as a projection that throws. What it throws itself goes
   * to the console, and ends nothing.
   * @default console.warn
   */
  readonly onProblem?: ((problem: unknown) => void) | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<EventStoreOptions> = {
  store: required(object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write', 'sync')),
  projections: arrayOf(projectionKind),
  journal: object<Journal>('a Journal', 'append', 'read', 'moveCheckpoint'),
  cachedStates: integer(0),
  onProblem: callable,
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
};

/** Stores whose events are open: two would both keep the same read models. */
const inUse = new WeakSet<object>();

/**
 * Opens the events that a store holds, and goes on with its read models. Resolves when the inline
 * ones have seen all events.
 * @throws {TypeError} when this program has them open already
 */
export function openEventStore(options: EventStoreOptions): Promise<EventStore> {
  return openWith(options, eventRules);
}

/** With rules that a test may have replaced. */
export async function openWith(options: EventStoreOptions, rules: EventRules): Promise<EventStore> {
  const given = checkOptions('openEventStore', options, FIELDS);
  const { store, projections = [], cachedStates = 1_000, clock = systemClock } = given;
  const onProblem = guarded(given.onProblem ?? warn);
  checkNames(projections);
  checkJournal(given);
  if (inUse.has(store)) {
    throw new TypeError('openEventStore: the events of this store are open; share or close them');
  }
  inUse.add(store);
  let journal: Journal | undefined;
  const projectors: Projector<unknown>[] = [];
  const onClose = async (): Promise<void> => {
    inUse.delete(store);
    if (given.journal === undefined) await journal?.close();
  };
  try {
    journal = given.journal ?? (await openJournal({ store, clock }));
    const shared = { journal, store, clock, rules, onProblem };
    for (const projection of projections) {
      const projector = new Projector(projection, shared);
      projectors.push(projector);
      await projector.open();
    }
    await clearUnpublished(store);
    const loader = new AggregateLoader({ ...shared, cachedStates });
    return new EventStore({ journal, store, loader, projectors, onClose });
  } catch (error) {
    for (const projector of projectors) await projector.close();
    await onClose();
    throw error;
  }
}

function checkNames(projections: readonly Projection<unknown>[]): void {
  const names = new Set<string>();
  for (const { name } of projections) {
    if (names.has(name)) throw new TypeError(`openEventStore: two projections are named '${name}'`);
    names.add(name);
  }
}

/** An inline read model would be written beside the journal, and read where it is not. */
function checkJournal({ journal, store, projections = [] }: EventStoreOptions): void {
  const inline = projections.find(({ isInline }) => isInline);
  if (inline === undefined || journal?.store === undefined || journal.store === store) return;
  throw new TypeError(
    `openEventStore: '${inline.name}' is inline, and so needs a journal that lies in the same ` +
      'store; give the store that the journal was opened with, or leave out inline',
  );
}

function warn(problem: unknown): void {
  console.warn(`@ds/eventstore: ${messageOf(problem)}`);
}

/**
 * Nothing that the user's function does ends a projection, a command or the process. Where it
 * throws, the problem goes to the console, with what was thrown.
 */
function guarded(onProblem: (problem: unknown) => unknown): (problem: unknown) => void {
  return (problem) => {
    const report = (thrown: unknown): void => {
      warn(`${messageOf(problem)} (onProblem threw: ${messageOf(thrown)})`);
    };
    try {
      const told = onProblem(problem);
      // An asynchronous one can fail too, as when it cannot reach its server.
      if (told instanceof Promise) told.catch(report);
    } catch (thrown) {
      report(thrown);
    }
  };
}
