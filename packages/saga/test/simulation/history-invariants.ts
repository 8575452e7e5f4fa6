/**
 * Invariants of single appends, checked against the calls that the sagas' steps really make:
 *  1. A ticket commits with the event that says so (run/batch.ts).
 *  2. `queued` names no call that may be running, and no call starts while it is queued.
 *  3. A takeover says that nothing was interrupted only if no call lacks its outcome.
 *  4. A saga is admitted once per ticket, and its ticket is marked only when it no longer waits.
 */
import type { Appended, NewRecord, StreamWrite } from '@ds/journal';

interface SagaState {
  /** The steps with a call that has begun, and that neither an outcome nor a takeover has accounted for. */
  readonly unrecorded: Set<string>;
  readonly queued: Set<string>;
  isWaiting: boolean;
  ticket?: number;
}

export class HistoryInvariants {
  readonly #sagas = new Map<string, SagaState>();
  readonly #fault: (message: string) => void;

  constructor(fault: (message: string) => void) {
    this.#fault = fault;
  }

  /** Call it from a function's step or compensation. */
  callBegins({ sagaId, idempotencyKey }: { sagaId: string; idempotencyKey: string }): void {
    const step = idempotencyKey.slice(sagaId.length + 1).replace(/(\/compensate)?#\d+$/, '');
    const { queued, unrecorded } = this.#stateOf(sagaId);
    if (queued.has(step)) this.#fault(`${step} of ${sagaId} was called while it was queued`);
    unrecorded.add(step);
  }

  /** Call it for each append that is stored. */
  observe(writes: readonly StreamWrite[], { versions }: Appended): void {
    const ticketed = new Set<string>();
    for (const [at, { stream, records }] of writes.entries()) {
      if (!stream.startsWith('saga-receipt/tickets/')) continue;
      for (const [offset, { type, data }] of records.entries()) {
        const { id, begun = [] } = Object(data);
        for (const mark of begun) this.#checkMark(mark);
        if (type !== 'ticket') continue;
        ticketed.add(id);
        this.#stateOf(id).ticket = versions[at]! - records.length + 1 + offset;
      }
    }

    for (const { stream, records } of writes) {
      if (!stream.startsWith('saga:')) continue;
      const id = stream.slice('saga:'.length);
      for (const record of records) this.#observeEvent(id, record, ticketed.has(id));
    }
  }

  #checkMark({ id, number }: { id: string; number: number }): void {
    const { isWaiting, ticket } = this.#stateOf(id);
    if (isWaiting && ticket === number) this.#fault(`${id} was marked while it waited`);
  }

  #observeEvent(id: string, { type, data }: NewRecord, hasTicket: boolean): void {
    const saga = this.#stateOf(id);
    const { step, steps = [], concurrencyKey, atMs, quarantined } = Object(data);

    if (type === 'queued' && concurrencyKey !== undefined) {
      if (!hasTicket) this.#fault(`${id} waits for a place without a ticket`);
      saga.isWaiting = true;
    } else if (type === 'admitted' && concurrencyKey !== undefined) {
      if (!saga.isWaiting) this.#fault(`${id} was admitted although it did not wait`);
      saga.isWaiting = false;
    } else if (type === 'cancelled' || type === 'abandoned') {
      saga.isWaiting = false;
    }

    for (const each of steps) {
      if (saga.unrecorded.has(each)) this.#fault(`${each} of ${id} was queued after its call`);
      saga.queued.add(each);
    }
    if (type === 'resumed' && atMs === -1 && !quarantined && saga.unrecorded.size > 0) {
      this.#fault(`a takeover of ${id} has overlooked the call of ${[...saga.unrecorded]}`);
    }

    if (type === 'started' || type === 'resumed') saga.unrecorded.clear();
    if (type === 'started' || type === 'resumed' || type === 'admitted') saga.queued.clear();
    saga.unrecorded.delete(step);
    saga.queued.delete(step);
  }

  #stateOf(id: string): SagaState {
    const state = this.#sagas.get(id) ?? {
      unrecorded: new Set(),
      queued: new Set(),
      isWaiting: false,
    };
    this.#sagas.set(id, state);
    return state;
  }
}
