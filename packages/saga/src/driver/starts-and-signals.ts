/**
 * Carries a start or a signal to its saga's run in memory, where core/start-or-signal.ts and
 * signal-routing.ts decide it. Direct calls and the requests of transactions take this one path.
 */
import type { TraceContext } from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import { userKey, workerKey } from '../core/request-keys.ts';
import type { RunCore } from '../core/run-core.ts';
import type { RunId } from '../core/run-identity.ts';
import { readsOnce } from '../core/signal-rules.ts';
import {
  idTaken,
  joinEvents,
  type Signal,
  type Start,
  startEvents,
} from '../core/start-or-signal.ts';
import { isEndless } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import type { PendingEvent, Succession } from './active-run.ts';
import type { HistoryStore } from './history-store.ts';
import type { Inbox, Posted } from './inbox.ts';
import type { RunReference } from './result-waiters.ts';
import type { Retention } from './retention.ts';
import { goesToInbox, messageFor } from './signal-routing.ts';

/** It has a start, a signal or both. */
export interface StartOrSignal {
  readonly start?: Start | undefined;
  readonly signal?: Signal | undefined;
  readonly idempotencyKey?: string | undefined;
  readonly trace?: TraceContext | undefined;
  /** Set for the request of a transaction. */
  readonly requestId?: string | undefined;
}

/** A reference whose message may have to be looked up before its run is known. */
export interface StoredReference extends RunReference {
  /** The key or record id of that message, and whether the handle follows it to a later run. */
  readonly message?: { readonly id: string; readonly isFollowed: boolean } | undefined;
}

/** The run that a request has started or joined. */
export interface Accepted extends StoredReference {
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
  readonly readInboxes: (sagaName: string) => boolean;
  /** The event by which this worker takes over a saga, if it must. */
  readonly takeover: (core: RunCore) => readonly SagaEvent[];
  /** Adds the takeover, if needed, to an event for a saga that exists. */
  readonly withTakeover: (core: RunCore, event: SagaEvent) => readonly SagaEvent[];
  /** Resolves when the events are durable. */
  readonly submit: (id: string, pending: PendingEvent<Tx>) => Promise<void>;
}

export class StartsAndSignals<Tx> {
  readonly #parts: StartsAndSignalsParts<Tx>;
  #lastNumber = 0;
  #lastMessage = 0;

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
    const { histories, maxBacklogBytes, withTakeover, takeover, submit, workerName } = this.#parts;
    const { start, signal, idempotencyKey, trace } = request;
    const sent = signal && { ...request, signal };
    let key = idempotencyKey === undefined ? undefined : userKey(idempotencyKey);
    /** The record id of its message. It has one from its first attempt on, or from its key. */
    let messageId = idempotencyKey;
    /** What the inbox says to that id: true for a message that is not refused, or else the id to use. */
    let lookedUp: true | string | undefined;
    let lookUpState = undefined as 'skipped' | 'required' | undefined;
    let posted: Posted | undefined;
    /** An earlier attempt may have stored the message, and only the inbox would drop its repetition. */
    let hasPosted = false;
    let isNew = false;
    let accepted: Accepted | undefined;
    let firstFound: RunId | undefined;

    const lookUp = async (inbox: Inbox<Tx>): Promise<void> => {
      const found = await inbox.find(messageId!, signal!.name);
      lookedUp = typeof found === 'number' || found;
    };
    // The journal drops a repeated message. That is not enough where a repetition would also start a
    // run or enter the history, or where the first one was refused.
    const prepare = (core: RunCore, inbox: Inbox<Tx>): Promise<void> | undefined => {
      lookedUp = undefined;
      if (messageId === undefined || inbox.head === 0) return undefined;
      if (idempotencyKey === undefined && !this.#parts.isShared) return undefined;
      const isRunning = core.hasStarted && core.ending === undefined;
      const mayEnterHistory =
        readsOnce(core.definition) || !this.#parts.readInboxes(core.definition.name);
      const isPlain = isRunning && !mayEnterHistory && inbox.cursor.lastRefused === 0;
      if (!isPlain || lookUpState === 'required') return lookUp(inbox);
      lookUpState = 'skipped';
      return undefined;
    };
    const isRepeated = (core: RunCore): boolean => {
      posted = undefined;
      key ??= this.#keyFor(core, request, receipt !== undefined);
      return lookedUp === true || (key !== undefined && core.keys?.find(key) !== undefined);
    };
    const postIfRouted = (
      core: RunCore,
      inbox: Inbox<Tx>,
      isOwner: boolean,
      isStarting: boolean,
    ): boolean => {
      const { name, isOutline } = core.definition;
      const sender = {
        isOwner: isOwner && !isOutline,
        ownersReadInboxes: this.#parts.readInboxes(name),
      };
      if (!hasPosted && !goesToInbox(core, inbox, sent!, sender)) return false;
      const message = messageFor(core, inbox, sent!, isStarting);
      hasPosted = true;
      messageId ??= `~${workerName()}#${++this.#lastMessage}`;
      posted = inbox.post(typeof lookedUp === 'string' ? lookedUp : messageId, message);
      return true;
    };
    const begin = (blank: RunCore, inbox: Inbox<Tx> | undefined, ended?: RunCore): Succession => {
      blank.trace = trace;
      isNew = true;
      if (signal) {
        const events = startEvents(blank, { start: start! }, ended);
        const started = histories.blank(start!.definition, id);
        for (const event of events) started.apply(event);
        if (postIfRouted(started, inbox!, start!.by === workerName(), true))
          return { core: blank, events };
      }
      return { core: blank, events: startEvents(blank, { start: start!, signal, key }, ended) };
    };
    const succeed = (ended: RunCore, inbox: Inbox<Tx> | undefined): Succession | undefined => {
      if (isRepeated(ended)) return undefined;
      try {
        return begin(histories.blank(start!.definition, id), inbox, ended);
      } catch (error) {
        throw new Refusal(error, false);
      }
    };
    const produce = (core: RunCore, inbox: Inbox<Tx> | undefined): readonly SagaEvent[] => {
      isNew = false;
      if (isRepeated(core)) return [];
      try {
        if (!core.hasStarted) return begin(core, inbox).events;
        if (signal) {
          const { name } = core.definition;
          if (start && start.definition.name !== name) throw idTaken(id, name);
          const taking = takeover(core);
          if (postIfRouted(core, inbox!, core.owner === workerName() || taking.length > 0, false))
            return taking;
        }
        const [event] = joinEvents(core, { start, signal, key, maxBacklogBytes });
        return event ? withTakeover(core, event) : [];
      } catch (error) {
        throw new Refusal(error, core.ending !== undefined);
      }
    };
    const inInbox = (): StoredReference['message'] =>
      start && { id: messageId!, isFollowed: start.reuseId };
    const onApplied = (core: RunCore, hasEvents: boolean): void => {
      const found = hasEvents || key === undefined ? undefined : core.keys?.find(key);
      // If the next reply is lost too, this worker's highest number may be a later run's by then.
      if (idempotencyKey === undefined) firstFound ??= found;
      const run = firstFound ?? found ?? core.run;
      if (lookedUp === true || posted) accepted = { run, message: inInbox(), isNew, hasEvents };
      else accepted = { run, signalKey: signal && key, isNew, hasEvents };
    };
    const readsInbox = signal !== undefined || isEndless(start!.definition.steps);
    const pending: PendingEvent<Tx> = {
      produce,
      readsInbox: readsInbox ? 'current' : undefined,
      prepare: signal && prepare,
      starts: start?.definition,
      succeed: start?.reuseId ? succeed : undefined,
      onApplied,
      receipt: receipt && { stream: receipt.stream, writes: () => receipt.writes(accepted!) },
    };
    try {
      await submit(id, pending);
    } catch (error) {
      if (!(error instanceof Refusal) || lookUpState !== 'skipped') throw error;
      // A repetition of an accepted signal is no fault, whatever has become of the saga since.
      lookUpState = 'required';
      await submit(id, pending);
    }
    const { name, version } = (lookedUp !== true && posted) || {};
    // A receipt stores the message's id and not `follows`, also if it is appended after this call.
    if (version === undefined || receipt !== undefined) return accepted!;
    // The message is new, so it need not be looked up.
    const follows = start?.reuseId ? { name: name!, version } : undefined;
    return { ...accepted!, message: undefined, follows };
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
