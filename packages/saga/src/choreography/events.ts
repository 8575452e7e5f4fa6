/**
 * The events of choreographies: for each that was started a stream of the journal, which all
 * programs read.
 *
 * Invariants:
 *  1. One record says how it ends, `COMPLETED` or `UNDONE`: both have the same id, and a stream
 *     holds an id once. So a service that fails and the last event never both win.
 *  2. No event comes after `UNDONE`, and a service acts only when it has said that it heard of one.
 *     So whoever is to undo something knows who has acted on it, and has to go first.
 */
import type { Journal, StreamWrite } from '@ds/journal';
import type { Definition } from '../definition/steps.ts';
import { isConflict } from '../driver/history-store.ts';
import { NonRetryableError } from '../non-retryable-error.ts';

export const EVENTS = 'saga-event';
export const STARTED = 'started';
/** No event of a user begins with it. */
const OWN = '@';
export const COMPLETED = '@completed';
export const UNDONE = '@undone';
const OUTCOME = '@outcome';

/** With this a service says that it is about to act. */
export function heardBy(service: string): string {
  return `@heard by ${service}`;
}

/** What has happened so far. */
export interface ChoreographyState {
  readonly version: number;
  readonly events: ReadonlySet<string>;
  readonly outcome: string | undefined;
  /** The services that have undone what they did; '' for the whole. */
  readonly undoneBy: ReadonlySet<string>;
}

export class Events<Tx = unknown> {
  readonly #journal: () => Journal<Tx>;
  readonly #metadata: { readonly choreography: string };

  /** @param journal is open when the first event comes */
  constructor(journal: () => Journal<Tx>, { name, version }: Pick<Definition, 'name' | 'version'>) {
    this.#journal = journal;
    this.#metadata = { choreography: `${name}/${version}` };
  }

  /**
   * The first event. On the first attempt there can be none: what is there belongs to another
   * choreography, which had this id before, and of which a service still has its part.
   * @throws {NonRetryableError} then
   */
  async begin(id: string, attempt: number, input: unknown): Promise<void> {
    if (attempt === 1 && (await this.#journal().head(streamOf(id))) > 0) {
      throw new NonRetryableError(
        `services still know another choreography '${id}'; take a new id`,
      );
    }
    await this.add(id, STARTED, input);
  }

  /** @throws {NonRetryableError} when it is known how all ends */
  async add(id: string, type: string, data: unknown = null): Promise<void> {
    for (;;) {
      const { version, outcome, events } = await this.course(id);
      // It came before, and only the answer was lost. Others may have acted on it: they undo first.
      if (events.has(type) && !type.startsWith(OWN)) return;
      // Also when all is completed: whoever begins now did its part before, and has forgotten it.
      // And when all is forgotten: nothing may begin again from an event that came that late.
      if (outcome !== undefined || (type !== STARTED && !events.has(STARTED))) {
        throw new NonRetryableError('all is over, or the others are undoing it');
      }
      const write = { stream: streamOf(id), expectedVersion: version };
      try {
        await this.#journal().append([
          { ...write, records: [{ type, data, id: type, metadata: this.#metadata }] },
        ]);
        return;
      } catch (error) {
        if (!isConflict(error)) throw error;
      }
    }
  }

  /** @throws {NonRetryableError} when a service was quicker to undo it */
  async complete(id: string): Promise<void> {
    await this.#journal().append([this.completion(id)]);
    const { outcome } = await this.course(id);
    if (outcome === UNDONE) throw new NonRetryableError('a service has failed');
  }

  /** The service `by` has nothing left to undo, and the others are to undo what they did. */
  async undo(id: string, by: string): Promise<void> {
    await this.#journal().append([this.undoing(id, by)]);
  }

  completion(id: string): StreamWrite {
    const records = [{ type: COMPLETED, id: OUTCOME, metadata: this.#metadata }];
    return { stream: streamOf(id), records };
  }

  undoing(id: string, by: string): StreamWrite {
    const undone = { type: UNDONE, data: { by }, metadata: this.#metadata };
    const records = [
      { ...undone, id: OUTCOME },
      { ...undone, id: `${UNDONE} ${by}` },
    ];
    return { stream: streamOf(id), records };
  }

  async course(id: string): Promise<ChoreographyState> {
    const [events, undoneBy] = [new Set<string>(), new Set<string>()];
    let version = 0;
    let outcome: string | undefined;
    for await (const page of this.#journal().read({ stream: streamOf(id) })) {
      for (const record of page) {
        version = record.version;
        events.add(record.type);
        if (record.id === OUTCOME) outcome = record.type;
        else if (record.type === UNDONE) undoneBy.add((record.data as { readonly by: string }).by);
      }
    }
    return { version, events, outcome, undoneBy };
  }
}

export function streamOf(id: string): string {
  return `${EVENTS}/${id}`;
}
