/**
 * A group member that processes its partitions with exactly-once commits.
 *
 * 1. A new owner appends the committed offset again. This write advances the version of the
 *    partition's offset stream, and so fences every earlier owner and every delayed commit.
 * 2. A batch commits its offset, its output and `with` in one append that expects that version.
 * 3. After any failure, including a commit with an unknown outcome, the owner returns to step 1.
 *
 * Safety depends only on the version check, not on the group protocol or on clocks.
 */
import type { Timer } from '@ds/clock';
import {
  callable,
  checkOptions,
  type Fields,
  integer,
  invokeSafely,
  oneOf,
  orAborted,
  positive,
  runOperation,
  signal,
  waitUnless,
} from '@ds/internal';
import type { StreamWrite } from '@ds/journal';
import { emit, type ProcessFacts, processed } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import { GroupMember } from '../group/member.ts';
import { codeOf, isFatal, link } from '../session.ts';
import { causesOf, withoutContexts } from '../trace-contexts.ts';
import { type ConsumeContext, Effects } from './effects.ts';
import { type StartPosition, startPosition, type TopicLog } from './log.ts';
import { type Message, storedContexts } from './messages.ts';

const MAX_BACKOFF_MS = 5_000;
/** How long the batches of a consumer may keep the event loop from running timers. */
const YIELD_MS = 4;

/** The options of {@link Topic.consume}. */
export interface ConsumeOptions {
  /** Where a new group starts. An existing group resumes at its offsets. @default 'earliest' */
  readonly from?: StartPosition | undefined;
  /** The maximum number of messages per handler call. @default 1000 */
  readonly batchSize?: number | undefined;
  /**
   * The timeout of one handler call.
   * @default 60000
   */
  readonly timeoutMs?: number | undefined;
  /** Consecutive handler failures on a partition before the consumer stops. @default no limit */
  readonly maxAttempts?: number | undefined;
  /**
   * How long the group waits for a heartbeat before it evicts this member. An append must take less
   * than half of it.
   * @default 10000
   */
  readonly sessionTimeoutMs?: number | undefined;
  /**
   * What happens if retention removed unread messages: `'fail'` stops the consumer, and `'skip'`
   * reports the loss and continues at the oldest message left.
   * @default 'fail'
   */
  readonly whenRemoved?: 'fail' | 'skip' | undefined;
  /**
   * Receives failures, including those that are retried, failed heartbeats and expired sessions.
   * @default console.warn
   */
  readonly onError?: ((error: unknown) => unknown) | undefined;
  /** Stops the consumer and aborts its handlers. */
  readonly signal?: AbortSignal | undefined;
}

/** Receives consecutive messages of one partition. Partitions are processed concurrently. */
export type MessageHandler<V, Tx> = (
  messages: readonly Message<V>[],
  context: ConsumeContext<Tx>,
) => unknown;

/** A running member of a consumer group, from {@link Topic.consume}. */
export interface Consumer extends AsyncDisposable {
  /** Resolves once the group's start offsets are stored, or the consumer has stopped. */
  readonly ready: Promise<void>;
  /** Resolves after leaving the group. Rejects with the error that stopped the consumer. */
  readonly done: Promise<void>;
  /** Lets running batches commit, then leaves the group. A handler must not await it. */
  close(): Promise<void>;
}

const OPTIONS: Fields<ConsumeOptions> = {
  from: startPosition,
  batchSize: /* @__PURE__ */ integer(1),
  timeoutMs: positive,
  maxAttempts: /* @__PURE__ */ integer(1),
  sessionTimeoutMs: positive,
  whenRemoved: /* @__PURE__ */ oneOf('fail', 'skip'),
  onError: callable,
  signal,
};

export class GroupConsumer<V, Tx> implements Consumer {
  readonly ready: Promise<void>;
  readonly done: Promise<void>;
  readonly #log: TopicLog<Tx>;
  readonly #group: string;
  readonly #handler: MessageHandler<V, Tx>;
  readonly #options: ConsumeOptions;
  readonly #stop = new AbortController();
  readonly #batches = new Set<Promise<void>>();
  readonly #timers = new Set<Timer>();
  /** By partition, a `with` callback that outlived its commit and still holds a connection. */
  readonly #overdue = new Map<number, Promise<void>>();
  /** Pending from the first batch after a turn of the event loop until the next turn. */
  #turn: { readonly next: Promise<unknown>; readonly sinceMs: number } | undefined;
  /** The failures that were timeouts of the handler. */
  readonly #timeouts = new WeakSet<object>();
  #isDraining = false;

  constructor(
    log: TopicLog<Tx>,
    group: string,
    handler: MessageHandler<V, Tx>,
    options: ConsumeOptions | undefined,
  ) {
    this.#log = log;
    this.#group = group;
    this.#handler = handler;
    this.#options = checkOptions('consume', options, OPTIONS);
    const unlink = link(this.#options.signal, this.#stop);
    const member = new GroupMember(log.session, {
      stream: log.membersStream(group),
      group,
      partitions: log.partitions,
      sessionTimeoutMs: this.#options.sessionTimeoutMs,
      handler: (partition, revoked) => this.#own(partition, revoked),
      stop: this.#stop,
      onError: (error) => this.#notify(error),
    });
    log.session.tasks.add(this.close);
    this.ready = this.#createGroup();
    this.done = this.ready
      .then(() => member.run())
      .finally(() => {
        unlink();
        // The timers of abandoned handlers would keep the process alive.
        for (const timer of this.#timers) timer.cancel();
        log.session.tasks.delete(this.close);
      });
    this.done.catch((error: unknown) => this.#report(error));
  }

  readonly close = async (): Promise<void> => {
    this.#isDraining = true;
    const done = Promise.allSettled([this.done]);
    const committed = Promise.race([Promise.allSettled(this.#batches), done]);
    await waitUnless(this.#log.session.shutdown.aborted, committed);
    this.#stop.abort(new BrokerError('BROKER_CLOSED', 'the consumer is closed'));
    await done;
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #report(error: unknown): void {
    emit('error', { topic: this.#log.name, group: this.#group, error });
    this.#notify(error);
  }

  #notify(error: unknown): void {
    const [topic, group] = [this.#log.name, this.#group];
    const warn = (): void => console.warn(`@ds/broker: group '${group}' of '${topic}':`, error);
    invokeSafely('@ds/broker: onError', this.#options.onError ?? warn, error);
  }

  async #createGroup(): Promise<void> {
    for (let failures = 0; !this.#stop.signal.aborted; failures += 1) {
      try {
        return await this.#log.createGroup(this.#group, this.#options.from ?? 'earliest');
      } catch (error) {
        if (isFatal(error)) throw error;
        this.#report(error);
        await this.#log.session.backoff(failures, MAX_BACKOFF_MS, this.#stop.signal);
      }
    }
  }

  /** Processes a partition until it is revoked. */
  async #own(partition: number, revoked: AbortSignal): Promise<void> {
    const log = this.#log;
    const { batchSize = 1_000, maxAttempts = Infinity, whenRemoved } = this.#options;
    let failures = 0;
    let attempts = 0;
    let skip = false;
    // The current batch size. It is halved when a batch is too slow or its commit too large, and
    // raised by one after each commit.
    let limit = batchSize;
    let count = 0;
    while (!revoked.aborted && !this.#isDraining) {
      try {
        let { offset, version, exists } = await log.committed(this.#group, partition);
        if (!exists) throw this.#deleted();
        if (skip) offset = Math.max(offset, await log.resolve(partition, 'earliest'));
        skip = false;
        revoked.throwIfAborted();
        // Commit the unchanged offset, which raises the version of the offset stream. From here on,
        // a delayed commit of an earlier owner or attempt fails its version check.
        await this.#commit(partition, offset, version++);
        const pages = log.read<V>(partition, { after: offset, follow: true, signal: revoked });
        for await (const page of pages) {
          for (let start = 0; start < page.length; start += count) {
            for (let turn = this.#dueTurn(); turn; turn = this.#dueTurn()) await turn;
            if (revoked.aborted || this.#isDraining) return;
            const messages = page.slice(start, start + limit);
            count = messages.length;
            const batch = processed.hasSubscribers
              ? this.#processObserved(partition, messages, version++, revoked)
              : this.#process(partition, messages, version++, revoked);
            this.#batches.add(batch);
            await batch.finally(() => this.#batches.delete(batch));
            failures = 0;
            attempts = 0;
            limit = Math.min(batchSize, limit + 1);
          }
        }
      } catch (error) {
        const code = codeOf(error);
        if (revoked.aborted) {
          if (error !== revoked.reason && code === 'BROKER_FENCED') this.#report(error);
          return;
        }
        if (code === 'BROKER_OFFSET_REMOVED' && whenRemoved === 'skip') skip = true;
        else if (code === 'BROKER_TOO_LARGE') limit = Math.ceil(count / 2);
        else if (code === 'BROKER_HANDLER_FAILED' ? ++attempts >= maxAttempts : isFatal(error)) {
          throw error;
        }
        if (this.#timeouts.has(error as object)) limit = Math.ceil(count / 2);
        this.#report(error);
        // Also lets an overdue session timer fire before a stale owner repeats step 1.
        await log.session.backoff(failures++, MAX_BACKOFF_MS, revoked);
      }
    }
  }

  /**
   * Returns a promise for the next turn of the event loop if batches have run for too long without
   * one. A journal in memory answers in microtasks, so the consumer would otherwise never let the
   * heartbeat timers run. With a test clock it never makes a batch wait, because that clock fires
   * the timer whenever it advances.
   */
  #dueTurn(): Promise<unknown> | undefined {
    const { clock } = this.#log.session;
    if (this.#turn === undefined) {
      const next = new Promise<void>((resolve) => {
        clock.setTimer(0, () => {
          this.#turn = undefined;
          resolve();
        });
      });
      this.#turn = { next, sinceMs: clock.monotonic() };
    }
    return clock.monotonic() - this.#turn.sinceMs < YIELD_MS ? undefined : this.#turn.next;
  }

  #deleted(): BrokerError {
    const topic = this.#log.name;
    const message = `group '${this.#group}' of topic '${topic}' was deleted; call consume again to recreate it`;
    return new BrokerError('BROKER_CLOSED', message, { topic });
  }

  #processObserved(
    partition: number,
    messages: readonly Message<V>[],
    version: number,
    revoked: AbortSignal,
  ): Promise<void> {
    const { offset, key } = messages[0]!;
    const count = messages.length;
    const facts: ProcessFacts = {
      kind: 'topic',
      destination: this.#log.name,
      group: this.#group,
      partition,
      offset,
      count,
      key: count === 1 ? key : undefined,
    };
    const causes = causesOf(messages.map((message) => storedContexts.get(message)));
    const work = () => this.#process(partition, messages, version, revoked);
    return runOperation(processed, facts, work, causes);
  }

  async #process(
    partition: number,
    messages: readonly Message<V>[],
    version: number,
    revoked: AbortSignal,
  ): Promise<void> {
    const { session, name: topic } = this.#log;
    const { timeoutMs = 60_000 } = this.#options;
    const [first, last] = [messages[0]!.offset, messages.at(-1)!.offset];
    const failed = (cause: unknown): BrokerError => {
      const reason = cause instanceof Error ? `: ${cause.message}` : '';
      const message = `the handler of group '${this.#group}' failed on offsets ${first} to ${last} of partition ${partition} of topic '${topic}', and nothing was committed${reason}`;
      return new BrokerError('BROKER_HANDLER_FAILED', message, { cause, topic, partition });
    };
    const controller = new AbortController();
    const unlink = link(revoked, controller);
    const effects = new Effects<Tx>(controller.signal, session.journal);
    const overdue = this.#overdue.get(partition);
    let timer!: Timer;
    let hasTimedOut = false;
    try {
      await new Promise((resolve, reject) => {
        timer = session.clock.setTimer(timeoutMs, () => {
          hasTimedOut = !this.#overdue.has(partition);
          const message = this.#overdue.has(partition)
            ? `the with callback of an earlier attempt is still running after another ${timeoutMs} ms; limit its duration, for example with statement_timeout`
            : `the handler did not return within ${timeoutMs} ms; a retry gets half the batch; raise timeoutMs or lower batchSize`;
          controller.abort(new BrokerError('BROKER_TIMEOUT', message, { topic, partition }));
          reject(controller.signal.reason);
        });
        this.#timers.add(timer);
        const call = async (): Promise<unknown> => {
          if (overdue) await orAborted(overdue, controller.signal);
          return this.#handler(messages, effects.context);
        };
        call().then(resolve, reject);
      });
    } catch (cause) {
      const error = failed(cause);
      if (hasTimedOut) this.#timeouts.add(error);
      throw error;
    } finally {
      timer.cancel();
      this.#timers.delete(timer);
      effects.seal();
      unlink();
    }
    // A handler that saw its signal abort may have returned without finishing the batch.
    if (revoked.aborted) {
      throw codeOf(revoked.reason) === 'BROKER_FENCED' ? this.#fenced(partition) : revoked.reason;
    }
    try {
      await this.#commit(partition, last, version, effects);
    } catch (error) {
      effects.cancel(error);
      if (effects.running) {
        const ended = effects.running.then(() => void this.#overdue.delete(partition));
        this.#overdue.set(partition, ended);
      }
      // The journal rejected the effects, for example for a deferred constraint.
      if (error instanceof TypeError || codeOf(error) === 'JOURNAL_REFUSED') throw failed(error);
      if (effects.failure) throw failed(effects.failure.cause);
      if (!(error instanceof RangeError)) throw error;
      const what = `the output of group '${this.#group}' for offsets ${first} to ${last} of partition ${partition}`;
      if (first === last) throw failed(this.#log.tooLarge(what, error, 'publish less per message'));
      throw this.#log.tooLarge(what, error, 'retrying with half the batch; lower batchSize');
    }
  }

  async #commit(
    partition: number,
    offset: number,
    version: number,
    effects?: Effects<Tx>,
    output: readonly StreamWrite[] = effects?.writes() ?? [],
  ): Promise<void> {
    const { session } = this.#log;
    const write = this.#log.commit(this.#group, partition, offset, version);
    const writes = [write, ...output];
    try {
      await session.call((timeout) =>
        session.journal.append(writes, { with: effects?.change(), signal: timeout }),
      );
    } catch (error) {
      // A `with` callback can throw a RangeError too, and must not run twice.
      const smaller = effects?.failure ? undefined : withoutContexts(output, error);
      if (smaller) return this.#commit(partition, offset, version, effects, smaller);
      throw codeOf(error) === 'JOURNAL_CONFLICT' ? this.#fenced(partition, error) : error;
    }
    session.compact(write.stream, version + 1);
  }

  #fenced(partition: number, cause?: unknown): BrokerError {
    const topic = this.#log.name;
    const message = `a commit of group '${this.#group}' to partition ${partition} of topic '${topic}' was rejected after a rebalance or reset; the current owner processes the messages again`;
    return new BrokerError('BROKER_FENCED', message, { cause, topic, partition });
  }
}
