import { type Clock, systemClock } from '@ds/clock';
import {
  arrayOf,
  callable,
  checkOptions,
  type Fields,
  integer,
  number,
  object,
  renameOptions,
  required,
} from '@ds/internal';
import { type Journal, openJournal } from '@ds/journal';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { isChoreography } from '../choreography/choreography.ts';
import { Events } from '../choreography/events.ts';
import { Listeners } from '../choreography/listeners.ts';
import { type SagaRules, sagaRules } from '../core/safety-rules.ts';
import { sagaKind } from '../definition/builder.ts';
import type { Definition } from '../definition/steps.ts';
import { Definitions } from './definitions.ts';
import { SagaExecutor } from './executor.ts';
import { HistoryStore } from './history-store.ts';
import { type RunIndex, StoreIndex } from './run-index.ts';
import { Sagas } from './sagas.ts';

export interface SagasOptions<Tx = Transaction> {
  /**
   * Where the sagas live. Your own data may lie beside them, and then changes in one commit with
   * them; keys that begin with the byte `ff` are not yours. It stays open when the sagas close.
   */
  readonly store?: KeyValueStore | undefined;
  /** Every saga that this program works on, also the versions that are still running. */
  readonly sagas: readonly Definition[];
  /** A journal that you have opened already. @default the one that is embedded in `store` */
  readonly journal?: Journal<Tx> | undefined;
  /**
   * Finds sagas beside a journal that is not embedded in `store`. Any number of programs may work
   * with both at the same time: each saga has one that works on it.
   */
  readonly index?: RunIndex<Tx> | undefined;
  /**
   * Without a `store`: how long a program may be silent until the others take over its sagas.
   * @default 15_000
   */
  readonly leaseMs?: number | undefined;
  /** How many sagas run steps at the same time; the others wait their turn. @default 1_000 */
  readonly maxRunning?: number | undefined;
  /**
   * How long sagas are kept that have ended. Then they are removed, when others are at work or the
   * program begins again, and their ids are free. @default 30 days
   */
  readonly retentionMs?: number | undefined;
  /** @deprecated Use `retentionMs`. */
  readonly keepEndedMs?: number | undefined;
  /** @default systemClock */
  readonly clock?: Clock | undefined;
  /** Spreads retries: a number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
}

export const SAGAS_FIELDS: Fields<SagasOptions> = {
  store: object<KeyValueStore>('a KeyValueStore', 'get', 'range', 'write', 'sync'),
  sagas: required(arrayOf(sagaKind)),
  journal: object<Journal>('a Journal', 'append', 'read', 'head'),
  index: object<RunIndex<Transaction>>(
    'a RunIndex',
    'move',
    'remove',
    'list',
    'result',
    'keepResult',
  ),
  leaseMs: number(100),
  maxRunning: integer(1),
  retentionMs: number(0),
  keepEndedMs: number(0),
  clock: object<Clock>('a Clock', 'now', 'monotonic', 'setTimer'),
  random: callable,
};

/** Journals whose sagas are open. Another opening would take them over, and run their steps again. */
const inUse = new WeakSet<object>();

/**
 * Opens the sagas that a store holds, and goes on with those that have not ended.
 * @throws {SagaError} `SAGA_DEFINITION_CHANGED` when a version has other steps than it had
 * @throws {TypeError} when this program has them open already
 */
export function openSagas<Tx = Transaction>(options: SagasOptions<Tx>): Promise<Sagas<Tx>> {
  return openWith(options, sagaRules);
}

/**
 * @param rules a test may have replaced them
 * @param release called when the sagas have closed
 */
export async function openWith<Tx>(
  options: SagasOptions<Tx>,
  rules: SagaRules,
  release?: () => Promise<void>,
): Promise<Sagas<Tx>> {
  const renamed = renameOptions('openSagas', options, { keepEndedMs: 'retentionMs' });
  const given = checkOptions('openSagas', renamed as SagasOptions, SAGAS_FIELDS);
  const { store, sagas, clock = systemClock, random = Math.random } = given;
  const { maxRunning = 1_000, retentionMs = 30 * 86_400_000, leaseMs = 15_000 } = given;
  const choreographies = sagas.filter(isChoreography);
  const definitions = new Definitions(sagas.flatMap((each) => partsOf(each, () => journal)));
  if (store === undefined && (given.journal === undefined || given.index === undefined)) {
    throw new TypeError('openSagas needs a store, or a journal and an index');
  }
  checkJournal(given);
  if (given.journal && inUse.has(given.journal)) {
    throw new TypeError('openSagas: the sagas of this journal are open; share or close them first');
  }
  const journal: Journal = given.journal ?? (await openJournal({ store: store!, clock }));
  inUse.add(journal);
  const index = given.index ?? new StoreIndex(store!);
  const services = new Set(choreographies.flatMap((each) => each.services.map(({ name }) => name)));
  const histories = new HistoryStore({ journal, index, definitions, clock, rules, services });
  const shared = store ? undefined : { journal, leaseMs, sagas: definitions.titles };
  const limits = { maxRunning, retentionMs };
  const executor = new SagaExecutor({ histories, index, clock, random, ...limits, shared });
  let listeners: Listeners<Transaction> | undefined;
  const opened = new Sagas(executor, definitions, index, async () => {
    await listeners?.close();
    inUse.delete(journal);
    if (given.journal === undefined) await journal.close();
    await release?.();
  });
  try {
    await definitions.check(journal);
    await executor.open();
    const onError = histories.recordError;
    const submit = executor.submit.bind(executor);
    listeners = new Listeners({ choreographies, journal, clock, sagas: opened, submit, onError });
  } catch (error) {
    await opened.close();
    throw error;
  }
  return opened as unknown as Sagas<Tx>;
}

/** Histories and index change in one commit. Apart, a saga would be forgotten by a restart. */
function checkJournal({ journal, store }: SagasOptions): void {
  if (journal?.store === null) {
    throw new TypeError(
      'openSagas: this journal belongs to a cluster or to another process, and sagas cannot keep ' +
        'their own data there; give a store of this process and no journal, or use openPostgresSagas',
    );
  }
  if (store !== undefined && journal?.store !== undefined && journal.store !== store) {
    throw new TypeError(
      'openSagas: the journal lies in another store; give the store that it was opened with',
    );
  }
}

/** A choreography is a saga for the whole, and one for each service that this program runs. */
function partsOf(saga: Definition, journal: () => Journal): readonly Definition[] {
  if (!isChoreography(saga)) return [saga];
  const events = new Events(journal, saga);
  const own = saga.services.filter(({ reaction }) => reaction !== undefined);
  return [saga.whole(events), ...own.map((service) => saga.part(service, events))];
}
