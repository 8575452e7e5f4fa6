import type { Clock } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  arrayOf,
  CLOCK,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  isPromise,
  keyValueStore,
  messageOf,
  object,
  required,
  type ShutdownOptions,
  sharedByCopies,
  withByteStore,
} from '@ds/internal';
import { type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore, WithTypedView } from '@ds/storage';
import { AggregateLoader } from './aggregate-loader.ts';
import { warn } from './errors.ts';
import { EventStore } from './event-store.ts';
import { type Projection, projectionKind } from './projection.ts';
import { Projector } from './projector.ts';
import { clearUnpublished } from './read-model.ts';
import { consumerIdKind, consumerIdOf } from './retention-checkpoint.ts';
import { SharedSnapshots } from './shared-snapshots.ts';

/** The options of {@link openEventStore}. */
export interface EventStoreOptions {
  /**
   * Holds the events, snapshots and read models, and optionally your own data. Keys that start with
   * the byte `ff` or with `00 6a` are reserved. The store stays open when the event store closes.
   */
  readonly store: KeyValueStore;
  /** The projections to keep up to date. @default none */
  readonly projections?: readonly Projection<unknown>[] | undefined;
  /**
   * An already open journal. Inline projections require it to be in `store`.
   * @default one embedded in `store`
   */
  readonly journal?: Journal | undefined;
  /**
   * Distinguishes this store's projection checkpoints from those of other processes on a shared
   * `journal`; 1 to 16 bytes. Set it if the store may be replaced, as a `MemoryStore` is on restart.
   * @default a generated id, kept in `store`
   */
  readonly consumerId?: string | undefined;
  /**
   * Whether each projection registers a checkpoint, so that retention keeps its unread events. Turn
   * it off for read models that are rebuilt at every start.
   * @default true
   */
  readonly holdsRetention?: boolean | undefined;
  /** The number of aggregate states cached in memory. @default 1_000 */
  readonly cachedStates?: number | undefined;
  /**
   * Receives errors that need an operator, such as a failing projection. If it throws, the error is
   * logged and processing continues.
   * @default console.warn
   */
  readonly onProblem?: ((problem: unknown) => void) | undefined;
  /**
   * The source of time.
   * @default systemClock
   */
  readonly clock?: Clock | undefined;
}

const FIELDS: Fields<EventStoreOptions> = {
  store: required(keyValueStore('sync')),
  projections: arrayOf(projectionKind),
  journal: object<Journal>('a Journal', 'append', 'read', 'moveCheckpoint'),
  consumerId: consumerIdKind,
  holdsRetention: flag,
  cachedStates: integer(0),
  onProblem: callable,
  clock: CLOCK,
};

/** Stores with an open event store. A second one would write to the same read models. */
const inUse = /* @__PURE__ */ sharedByCopies('eventstore/stores', () => new WeakSet<object>());

/**
 * Opens the event store and resumes its projections. Resolves when the inline projections have
 * caught up.
 * @throws {TypeError} if this process already has an event store open on `store`
 *
 * @example
 * ```ts
 * const events = await openEventStore({ store, projections: [balances] });
 * const { position } = await events.execute(account, 'ada', { amount: 40 });
 * const model = await events.model(balances, { after: position });
 * ```
 */
export async function openEventStore(
  options: WithTypedView<EventStoreOptions>,
): Promise<EventStore> {
  const given = withByteStore(checkOptions('openEventStore', options, FIELDS));
  const { store, projections = [], cachedStates = 1_000, clock = recoveringClock() } = given;
  const onProblem = guarded(given.onProblem ?? warn);
  checkNames(projections);
  checkJournal(given);
  if (inUse.has(store)) {
    throw new TypeError(
      'openEventStore: this store already has an event store open; share it or close it first',
    );
  }
  inUse.add(store);
  let journal: Journal | undefined;
  const projectors: Projector<unknown>[] = [];
  const onClose = async (until?: ShutdownOptions): Promise<void> => {
    for (const projector of projectors) projector.release();
    inUse.delete(store);
    if (given.journal === undefined) await journal?.close(until);
  };
  try {
    journal = given.journal ?? (await openJournal({ store, clock: given.clock }));
    const isShared = projections.length > 0 && journal.store !== store;
    const consumerId = isShared
      ? (given.consumerId ?? (await consumerIdOf(store, clock)))
      : undefined;
    const { holdsRetention } = given;
    const shared = { journal, store, clock, onProblem, consumerId, holdsRetention };
    for (const projection of projections) {
      const projector = new Projector(projection, shared);
      projectors.push(projector);
      await projector.open();
    }
    await clearUnpublished(store);
    const sharedSnapshots = journal.store === store ? undefined : new SharedSnapshots(journal);
    const loader = new AggregateLoader({ ...shared, sharedSnapshots, cachedStates });
    return new EventStore({
      journal,
      store,
      loader,
      sharedSnapshots,
      projectors,
      consumerId,
      onClose,
      clock: given.clock,
    });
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

/** An inline read model is written through the journal, so both must use the same store. */
function checkJournal({ journal, store, projections = [] }: EventStoreOptions): void {
  const inline = projections.find(({ isInline }) => isInline);
  if (inline === undefined || journal?.store === undefined || journal.store === store) return;
  throw new TypeError(
    `openEventStore: inline projection '${inline.name}' requires a journal in the same store; pass the store that the journal was opened with, or remove inline`,
  );
}

/**
 * Wraps the user's callback so that it cannot stop a projection, a command or the process. If it
 * throws, both errors are logged.
 */
function guarded(onProblem: (problem: unknown) => unknown): (problem: unknown) => void {
  return (problem) => {
    const report = (thrown: unknown): void => {
      warn(`${messageOf(problem)} (onProblem threw: ${messageOf(thrown)})`);
    };
    try {
      const told = onProblem(problem);
      // An asynchronous callback can reject too.
      if (isPromise(told)) told.catch(report);
    } catch (thrown) {
      report(thrown);
    }
  };
}
