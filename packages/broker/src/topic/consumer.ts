/**
 * A group member that processes its partitions with exactly-once commits.
 *
 * 1. A new owner appends the committed offset again. This claim advances the version of the
 *    partition's offset stream, and so fences every earlier owner and every delayed commit.
 * 2. A batch commits its offset, its output and `with` in one append that expects that version.
 * 3. After any failure, including a commit with an unknown outcome, the owner returns to step 1.
 *
 * Safety depends only on the version check, not on the group protocol or on clocks.
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  invokeSafely,
  object,
  oneOf,
  positive,
  signal,
} from '@ds/internal';
import type { NewRecord, StreamWrite } from '@ds/journal';
import { emit } from '../diagnostics.ts';
import { BrokerError } from '../errors.ts';
import { GroupMember } from '../group/member.ts';
import { codeOf, isFatal, link } from '../session.ts';
import { type StartPosition, startPosition, type TopicLog } from './log.ts';
import type { Message } from './messages.ts';

const MAX_BACKOFF_MS = 5_000;

export interface ConsumeOptions {
  /** Where a new group starts. An existing group resumes at its offsets. @default 'earliest' */
  readonly from?: StartPosition | undefined;
  /** The maximum number of messages per handler call. @default 1000 */
  readonly batchSize?: number | undefined;
  /** The time limit of one handler call. @default 60000 */
  readonly timeoutMs?: number | undefined;
  /** Consecutive handler failures on a partition before the consumer stops. @default no limit */
  readonly maxAttempts?: number | undefined;
  /** How long the group waits for a heartbeat before it evicts this member. @default 10000 */
  readonly sessionTimeoutMs?: number | undefined;
  /** Whether to stop or skip ahead if retention removed unread messages. @default 'fail' */
  readonly whenRemoved?: 'fail' | 'skip' | undefined;
  /** Receives every failure, including those that are retried. @default console.warn */
  readonly onError?: ((error: unknown) => unknown) | undefined;
  /** Stops the consumer and aborts its handlers. */
  readonly signal?: AbortSignal | undefined;
}

export interface ConsumeContext<Tx> {
  /** Aborts when the partition is revoked or the call times out. The batch then does not commit. */
  readonly signal: AbortSignal;
  /** Adds output to the commit. The target is a topic or queue on the same journal. */
  publish<Items>(target: { writes(items: Items): readonly StreamWrite[] }, items: Items): void;
  /** Changes the caller's data in the commit, as the `with` option of `Journal.append` does. */
  with(change: (tx: Tx) => unknown): void;
}

/** Receives consecutive messages of one partition. Partitions are processed concurrently. */
export type MessageHandler<V, Tx> = (
  messages: readonly Message<V>[],
  context: ConsumeContext<Tx>,
) => unknown;

export interface Consumer extends AsyncDisposable {
  /** Resolves once the group's start offsets are stored, or the consumer has stopped. */
  readonly ready: Promise<void>;
  /** Resolves after leaving the group. Rejects with the error that stopped the consumer. */
  readonly done: Promise<void>;
  /** Lets running batches commit, then leaves the group. */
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

const TARGET = /* @__PURE__ */ object<{ writes(): unknown }>('a topic or queue', 'writes');

/** The side effects that a handler call has requested. */
interface Effects<Tx> {
  readonly output: Map<string, NewRecord[]>;
  readonly changes: ((tx: Tx) => unknown)[];
}

export class GroupConsumer<V, Tx> implements Consumer {
  readonly ready: Promise<void>;
  readonly done: Promise<void>;
  readonly #log: TopicLog<Tx>;
  readonly #group: string;
  readonly #handler: MessageHandler<V, Tx>;
  readonly #options: ConsumeOptions;
  readonly #stop = new AbortController();
  readonly #batches = new Set<Promise<void>>();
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
    });
    log.session.tasks.add(this.close);
    this.ready = this.#createGroup();
    this.done = this.ready
      .then(() => member.run())
      .finally(() => {
        unlink();
        log.session.tasks.delete(this.close);
      });
    this.done.catch((error: unknown) => this.#report(error));
  }

  readonly close = async (): Promise<void> => {
    this.#isDraining = true;
    await Promise.allSettled(this.#batches);
    this.#stop.abort(new BrokerError('BROKER_CLOSED', 'the consumer is closed'));
    await Promise.allSettled([this.done]);
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #report(error: unknown): void {
    const [topic, group] = [this.#log.name, this.#group];
    emit('error', { topic, group, error });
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
    while (!revoked.aborted && !this.#isDraining) {
      try {
        let { offset, version } = await log.committed(this.#group, partition);
        if (skip) offset = Math.max(offset, await log.resolve(partition, 'earliest'));
        skip = false;
        revoked.throwIfAborted();
        await this.#commit(partition, offset, version++);
        const pages = log.read<V>(partition, { after: offset, follow: true, signal: revoked });
        for await (const page of pages) {
          for (let start = 0; start < page.length; start += batchSize) {
            if (revoked.aborted || this.#isDraining) return;
            const messages = page.slice(start, start + batchSize);
            const batch = this.#process(partition, messages, version++, revoked);
            this.#batches.add(batch);
            await batch.finally(() => this.#batches.delete(batch));
            failures = 0;
            attempts = 0;
          }
        }
      } catch (error) {
        const code = codeOf(error);
        if (revoked.aborted) {
          if (error !== revoked.reason && code === 'BROKER_FENCED') this.#report(error);
          return;
        }
        if (code === 'BROKER_OFFSET_REMOVED' && whenRemoved === 'skip') skip = true;
        else if (code === 'BROKER_HANDLER_FAILED' ? ++attempts >= maxAttempts : isFatal(error)) {
          throw error;
        }
        this.#report(error);
        // Also lets an overdue session timer fire before a stale owner can claim again.
        await log.session.backoff(failures++, MAX_BACKOFF_MS, revoked);
      }
    }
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
      const message = `the handler of group '${this.#group}' failed on offsets ${first} to ${last} of partition ${partition} of topic '${topic}'; nothing was committed`;
      return new BrokerError('BROKER_HANDLER_FAILED', message, { cause, topic, partition });
    };
    const effects: Effects<Tx> = { output: new Map(), changes: [] };
    const controller = new AbortController();
    const unlink = link(revoked, controller);
    const { context, seal } = this.#context(effects, controller.signal);
    try {
      await new Promise((resolve, reject) => {
        const timer = session.clock.setTimer(timeoutMs, () => {
          const message = `the handler did not return within ${timeoutMs} ms; raise timeoutMs or lower batchSize`;
          controller.abort(new BrokerError('BROKER_TIMEOUT', message, { topic, partition }));
          reject(controller.signal.reason);
        });
        const call = async (): Promise<unknown> => this.#handler(messages, context);
        call()
          .then(resolve, reject)
          .finally(() => timer.cancel());
      });
    } catch (cause) {
      throw failed(cause);
    } finally {
      seal();
      unlink();
    }
    // A handler that saw its signal abort may have returned without finishing the batch.
    if (revoked.aborted) {
      throw codeOf(revoked.reason) === 'BROKER_FENCED' ? this.#fenced(partition) : revoked.reason;
    }
    let thrown: { cause: unknown } | undefined;
    const change = inSequence(effects.changes, (cause) => {
      thrown = { cause };
    });
    const output = [...effects.output].map(([stream, records]) => ({ stream, records }));
    try {
      await this.#commit(partition, last, version, output, change);
    } catch (error) {
      throw thrown ? failed(thrown.cause) : error;
    }
  }

  #context(
    effects: Effects<Tx>,
    aborted: AbortSignal,
  ): { context: ConsumeContext<Tx>; seal(): void } {
    let isSealed = false;
    const assertActive = (method: string): void => {
      if (!isSealed) return;
      aborted.throwIfAborted();
      throw new TypeError(`${method} was called after the handler returned; await the work first`);
    };
    const context: ConsumeContext<Tx> = {
      signal: aborted,
      publish: (target, items) => {
        assertActive('publish');
        argument('publish: the target', target, TARGET);
        for (const { stream, records } of target.writes(items)) {
          const merged = effects.output.get(stream) ?? [];
          for (const record of records) merged.push(record);
          effects.output.set(stream, merged);
        }
      },
      with: (change) => {
        assertActive('with');
        argument('with: the change', change, callable);
        if (this.#log.session.journal.store === null) {
          throw new TypeError('with is not supported by this journal; publish to a topic instead');
        }
        effects.changes.push(change);
      },
    };
    const seal = (): void => {
      isSealed = true;
    };
    return { context, seal };
  }

  async #commit(
    partition: number,
    offset: number,
    version: number,
    output: readonly StreamWrite[] = [],
    change?: (tx: Tx) => unknown,
  ): Promise<void> {
    const { session } = this.#log;
    const write = this.#log.commit(this.#group, partition, offset, version);
    try {
      await session.call((timeout) =>
        session.journal.append([write, ...output], { with: change, signal: timeout }),
      );
    } catch (error) {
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

/** Combines `with` callbacks. The result is synchronous if they all are, as embedded journals need. */
function inSequence<Tx>(
  changes: readonly ((tx: Tx) => unknown)[],
  onThrow: (error: unknown) => void,
): ((tx: Tx) => unknown) | undefined {
  if (changes.length === 0) return undefined;
  const rethrow = (error: unknown): never => {
    onThrow(error);
    throw error;
  };
  return (tx) => {
    let pending: Promise<unknown> | undefined;
    try {
      for (const change of changes) {
        const result = pending ? pending.then(() => change(tx)) : change(tx);
        const isAsync = typeof (result as PromiseLike<unknown> | undefined)?.then === 'function';
        if (isAsync) pending = Promise.resolve(result);
      }
    } catch (error) {
      rethrow(error);
    }
    return pending?.catch(rethrow);
  };
}
