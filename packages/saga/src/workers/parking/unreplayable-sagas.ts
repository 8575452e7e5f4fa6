/**
 * Parks and abandons the sagas whose history this process cannot replay, because their definition was
 * never stored or does not fit. Such a saga has no `ActiveRun`, so its events are appended here.
 *
 * The rule: its end has the same companion writes as any other (run/companion-writes.ts).
 */
import type { SagaEvent } from '../../core/history.ts';
import { type IndexState, indexStateOf } from '../../core/index-entry.ts';
import { placeAfter } from '../../core/place.ts';
import { RunCore } from '../../core/run-core.ts';
import type { SagaError } from '../../definition/errors.ts';
import { functionOutline } from '../../definition/outline.ts';
import { companionWrites, sagasToWakeHere } from '../../run/companion-writes.ts';
import type { RecordedEvent } from '../../store/history-store.ts';
import type { Entry } from '../../store/run-index.ts';
import type { Worker } from '../execution/worker.ts';

type Event<Type extends SagaEvent['type']> = Extract<SagaEvent, { readonly type: Type }>;

type Parts<Tx> = Pick<Worker<Tx>, 'histories' | 'ownership' | 'definitions'>;

const PARKED: IndexState = { state: 'parked', atMs: 0 };

export class UnreplayableSagas<Tx> {
  readonly #worker: Parts<Tx>;
  readonly #onMessage: (id: string) => void;

  /** @param onMessage see `RunDependencies.onMessage` */
  constructor(worker: Parts<Tx>, onMessage: (id: string) => void) {
    this.#worker = worker;
    this.#onMessage = onMessage;
  }

  /** Parks a due saga whose replay has failed, with that error as the reason for the operator. */
  async park(entry: Entry, { message, code }: SagaError): Promise<void> {
    // It has ended and expired since the index was read.
    if (code === 'SAGA_NOT_FOUND') return;
    const { histories, ownership } = this.#worker;
    const version = await histories.version(entry.id);
    const move = { from: entry, to: { ...PARKED, owner: ownership.name } };
    const event = { type: 'stranded', reason: message } as const;
    await histories.appendUnreplayed(entry.id, version, event, { move });
  }

  /** Abandons a saga that is parked as a whole. Returns false if it is not, or if it does replay. */
  async abandon(id: string, event: Event<'abandoned'>): Promise<boolean> {
    const { histories, ownership } = this.#worker;
    // Its run has then refused the action, and that verdict stands.
    if (await histories.replayIfAny(id)) return false;

    const history: RecordedEvent[] = [];
    for await (const each of histories.read(id)) history.push(each);
    const last = history.at(-1)!;
    if (last.event.type !== 'stranded') return false;

    const core = this.#standIn(id, history);
    core.apply(event);
    const changes = { runs: [{ core, events: [event] }], isOwn: true };
    const writes = companionWrites(changes, ownership);
    const local = sagasToWakeHere(changes, ownership);
    const move = { from: PARKED, to: { ...indexStateOf(core), owner: ownership.name } };
    await histories.appendUnreplayed(id, last.record.version, event, {
      move,
      notifications: writes,
    });
    for (const receiver of local) this.#onMessage(receiver);
    return true;
  }

  /** A core that knows only the start of the current round: the saga's name, run, input and parent, and its place. */
  #standIn(id: string, history: readonly RecordedEvent[]): RunCore {
    const started = history
      .map(({ event }) => event)
      .findLast((event) => event.type === 'started')!;
    const { saga, version } = started;
    const definition = this.#worker.definitions.find(saga, version);
    const core = new RunCore(definition ?? functionOutline(saga, version), id);
    core.apply(started);
    for (const { event } of history) core.place = placeAfter(core.place, event);
    return core;
  }
}
