/**
 * Carries a start or a signal to its saga's run in memory, where core/start-or-signal.ts decides it.
 * Direct calls and the requests of transactions take this one path.
 */
import type { TraceContext } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import { userKey, workerKey } from '../core/request-keys.ts';
import type { RunCore } from '../core/run-core.ts';
import type { RunId } from '../core/run-identity.ts';
import { joinEvents, type Signal, type Start, startEvents } from '../core/start-or-signal.ts';
import { isEndless } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import type { PendingEvent, Succession } from './active-run.ts';
import type { HistoryStore } from './history-store.ts';
import type { RunReference } from './result-waiters.ts';
import type { Retention } from './retention.ts';

/** It has a start, a signal or both. */
export interface StartOrSignal {
  readonly start?: Start | undefined;
  readonly signal?: Signal | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly trace?: TraceContext | undefined;
}

/** The run that a request has started or joined. */
export interface Accepted extends RunReference {
  readonly isNew: boolean;
  /** False for a repeated request, for which nothing was appended. */
  readonly hasEvents: boolean;
}

/** See `ReceiptWrites` in active-run.ts. */
export interface Receipt {
  readonly stream: string;
  writes(accepted: Accepted): readonly StreamWrite[];
}

/** The saga has refused a request. `cause` may be anything that a signal's `check` has thrown. */
export class Refusal extends Error {
  /** Whether the saga has ended, so that a successor might accept the request. */
  readonly hasEnded: boolean;

  constructor(cause: unknown, hasEnded: boolean) {
    super('the saga has refused the request', { cause });
    this.hasEnded = hasEnded;
  }
}

export interface StartsAndSignalsParts<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly retention: Retention<Tx>;
  readonly isShared: boolean;
  /** Set if the journal limits the size of an append. */
  readonly maxBacklogBytes: number | undefined;
  /** This worker's current name. */
  readonly workerName: () => string;
  /** Adds the takeover, if needed, to an event for a saga that exists. */
  readonly withTakeover: (core: RunCore, event: SagaEvent) => readonly SagaEvent[];
  /** Resolves when the events are durable. */
  readonly submit: (id: string, pending: PendingEvent) => Promise<void>;
}

export class StartsAndSignals<Tx> {
  readonly #parts: StartsAndSignalsParts<Tx>;
  #lastNumber = 0;

  constructor(parts: StartsAndSignalsParts<Tx>) {
    this.#parts = parts;
  }

  /**
   * Resolves when the request is durable.
   * @throws {Refusal} if the decision throws
   * @throws {SagaError} `SAGA_NOT_FOUND` for a signal without a saga
   */
  async submit(id: string, request: StartOrSignal, receipt?: Receipt): Promise<Accepted> {
    const { retention } = this.#parts;
    const { start } = request;
    if (start === undefined) return this.#try(id, request, receipt);
    const release = start.reuseId ? await retention.hold(id) : undefined;
    if (release === undefined) await retention.removalOf(id);
    try {
      for (;;) {
        try {
          return await this.#try(id, request, receipt);
        } catch (error) {
          // For a start, this comes from a concurrent lookup or removal.
          if (!(error instanceof SagaError) || error.code !== 'SAGA_NOT_FOUND') throw error;
          await retention.removalElsewhere(id);
        }
      }
    } finally {
      release?.();
    }
  }

  /** After a conflict, the run calls `succeed` and `produce` again with the new state. */
  async #try(id: string, request: StartOrSignal, receipt: Receipt | undefined): Promise<Accepted> {
    const { histories, maxBacklogBytes, withTakeover, submit } = this.#parts;
    const { start, signal, idempotencyKey, trace } = request;
    let key = idempotencyKey === undefined ? undefined : userKey(idempotencyKey);
    let isNew = false;
    let accepted: Accepted | undefined;
    let firstFound: RunId | undefined;
    const isRepeated = (core: RunCore): boolean => {
      key ??= this.#keyFor(core, request, receipt !== undefined);
      return key !== undefined && core.keys?.find(key) !== undefined;
    };
    const begin = (blank: RunCore, ended?: RunCore): Succession => {
      blank.trace = trace;
      isNew = true;
      return { core: blank, events: startEvents(blank, { start: start!, signal, key }, ended) };
    };
    const succeed = (ended: RunCore): Succession | undefined => {
      if (isRepeated(ended)) return undefined;
      try {
        return begin(histories.blank(start!.definition, id), ended);
      } catch (error) {
        throw new Refusal(error, false);
      }
    };
    const produce = (core: RunCore): readonly SagaEvent[] => {
      isNew = false;
      if (isRepeated(core)) return [];
      try {
        if (!core.hasStarted) return begin(core).events;
        const [event] = joinEvents(core, { start, signal, key, maxBacklogBytes });
        return event ? withTakeover(core, event) : [];
      } catch (error) {
        throw new Refusal(error, core.ending !== undefined);
      }
    };
    const onApplied = (core: RunCore, hasEvents: boolean): void => {
      const found = hasEvents || key === undefined ? undefined : core.keys?.find(key);
      // If the next reply is lost too, this worker's highest number may be a later run's by then.
      if (idempotencyKey === undefined) firstFound ??= found;
      const run = firstFound ?? found ?? core.run;
      accepted = { run, signalKey: signal && key, isNew, hasEvents };
    };
    const pending: PendingEvent = {
      produce,
      starts: start?.definition,
      succeed: start?.reuseId ? succeed : undefined,
      onApplied,
      receipt: receipt && { stream: receipt.stream, writes: () => receipt.writes(accepted!) },
    };
    await submit(id, pending);
    return accepted!;
  }

  /** A key of this worker, if the request needs one. Keys are given in the order of the decisions. */
  #keyFor(
    core: RunCore,
    { start, signal }: StartOrSignal,
    hasReceipt: boolean,
  ): string | undefined {
    const { isShared, workerName } = this.#parts;
    const reuseId = start?.reuseId === true;
    const isCounted = signal !== undefined && isEndless((start ?? core).definition.steps);
    // The handle finds the run that reads its signal by the key.
    const mayBePassedOn = isCounted && reuseId;
    // The reply of a remote journal can be lost, and then the request is decided again.
    // By then a start may find that its own run has been replaced.
    const mayTakeEffectTwice = isShared && !hasReceipt && (isCounted || start !== undefined);
    if (!mayBePassedOn && !mayTakeEffectTwice) return undefined;
    return workerKey(workerName(), ++this.#lastNumber);
  }
}
