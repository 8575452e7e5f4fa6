/**
 * A tab's side of protocol.ts: numbers its calls, and resends them to each new host. It knows
 * nothing of the browser; page.ts connects it to the channels.
 *
 * Cost: one message for all calls of a microtask, up to {@link MAX_IN_FLIGHT}.
 */
import type { Clock } from '@ds/clock';
import { SharedTimer } from '@ds/internal';
import { FifoQueue } from '../engine/fifo-queue.ts';
import { StorageError } from '../errors.ts';
import { cleared } from '../opfs/opfs-errors.ts';
import type { TypedKeyRange } from '../typed/keys.ts';
import {
  type Call,
  type ClientMessage,
  type Conflict,
  type HostMessage,
  type Read,
  type Reply,
  type StoreKind,
  WITHDRAWN,
  type Write,
} from './protocol.ts';
import { RESEND_LIMIT_MS } from './receipts.ts';
import { type Listener, Watcher } from './watcher.ts';

/** Silence is counted in ticks, so that the time in which a page was frozen is no timeout. */
const TICK_MS = 1_000;

/**
 * The most calls that a client has sent and that are unanswered. The host serves one message at a
 * time, so an unlimited burst would keep it silent until all tabs time out. This also bounds the
 * refused writes that a receipt lists.
 */
const MAX_IN_FLIGHT = 256;

export interface ClientOptions {
  readonly name: string;
  readonly kind: StoreKind;
  readonly clock: Clock;
  readonly timeoutMs: number;
  post(message: ClientMessage): void;
  /** Asks the current host for a welcome. */
  sayHello(): void;
  /** Why there may be no host, and the remedy, if the page knows that. */
  whySilent?(): string | undefined;
  /** Called once, when this client makes no more calls. */
  onEnd(): void;
}

interface Pending {
  call: Call;
  readonly calledAtMs: number;
  /** For an update: makes its next attempt. */
  readonly retry: ((conflict: Conflict) => Write) | undefined;
  /** For a withdrawn write: its error, unless it turns out to have been applied. */
  withdrawal?: StorageError;
  resolve(result: unknown): void;
  reject(error: unknown): void;
}

type Welcome = Extract<HostMessage, { type: 'welcome' }>;

export class StoreClient {
  readonly #options: ClientOptions;
  /** The unanswered calls by number, oldest first. */
  readonly #pending = new Map<number, Pending>();
  readonly #watchers = new Map<number, Watcher>();
  /** The calls that the current session has not been sent yet. */
  readonly #unsent = new FifoQueue<Call>();
  #lastNumber = 0;
  /** The last update that this session was sent. While it is pending, later calls are held back. */
  #lastUpdate = 0;
  #session: string | undefined;
  #storeId: string | undefined;
  /** The latest count that a host has reported (rule 6). */
  #writtenByOthers: number | undefined;
  /** From the page's return until the next welcome: the last call that was made before. */
  #lastBeforeReturn = 0;
  #silentMs = 0;
  #ticker: SharedTimer | undefined;
  #end: { readonly error: unknown } | undefined;

  constructor(options: ClientOptions) {
    this.#options = options;
  }

  call(request: Read | Write, retry?: Pending['retry']): Promise<unknown> {
    if (this.#end !== undefined) return Promise.reject(this.#end.error);
    return new Promise((resolve, reject) => {
      const call: Call = [++this.#lastNumber, request];
      if (this.#pending.size === 0) this.#silentMs = 0;
      const calledAtMs = this.#options.clock.now();
      this.#pending.set(call[0], { call, calledAtMs, retry, resolve, reject });
      this.#send(call);
      this.#keepTicking();
    });
  }

  /** Returns the function that ends the watch. */
  watch(range: TypedKeyRange, listener: Listener, merges = false): () => void {
    if (this.#end !== undefined) throw this.#end.error;
    const number = ++this.#lastNumber;
    const watcher = new Watcher(range, listener, merges);
    this.#watchers.set(number, watcher);
    this.#send([number, { type: 'watch', range }]);
    return () => {
      watcher.discard();
      if (this.#watchers.delete(number)) this.#send([number, { type: 'unwatch' }]);
    };
  }

  receive(message: HostMessage): void {
    if (this.#end !== undefined) return;
    if (message.type === 'welcome') this.#join(message);
    else if (message.type === 'cleared') {
      if (message.storeId === this.#storeId) this.fail(cleared(this.#options.name));
    } else if (message.type === 'replies' && message.session === this.#session) {
      this.#silentMs = 0;
      this.#writtenByOthers = message.writtenByOthers ?? this.#writtenByOthers;
      // First, so that a writer's idle watchers have been notified of its write when that resolves.
      for (const [watch, event] of message.notices) this.#watchers.get(watch)?.add(event);
      for (const [watch] of message.notices) this.#watchers.get(watch)?.deliver();
      for (const reply of message.replies) this.#settle(reply);
      this.#flush();
    }
  }

  /** Holds all calls back until the next welcome. */
  disconnect(): void {
    this.#session = undefined;
  }

  /** Lets the next welcome decide on the pending writes (rule 6). The client must be disconnected. */
  onPageReturn(): void {
    this.#lastBeforeReturn = this.#lastNumber;
  }

  /** Rejects all pending and later calls with `error`. Idempotent. */
  end(error: unknown): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    this.#session = undefined;
    this.#ticker?.cancel();
    for (const watcher of this.#watchers.values()) watcher.discard();
    this.#watchers.clear();
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
    this.#unsent.takeAll();
    this.#options.onEnd();
  }

  /** Like {@link end}, but watchers get a last reset, so that they read again and learn of `error`. */
  fail(error: unknown): void {
    const watchers = [...this.#watchers.values()];
    this.end(error);
    for (const watcher of watchers) watcher.reset();
  }

  #settle([number, result, error]: Reply): void {
    const pending = this.#pending.get(number);
    if (pending === undefined) return;
    if (pending.retry !== undefined && result !== undefined) {
      // A late conflict must not revive a withdrawn update, whose own answer follows.
      if (pending.withdrawal !== undefined) return;
      try {
        pending.call = [number, pending.retry(result as Conflict)];
        this.#post([pending.call]);
        return;
      } catch (thrown) {
        pending.reject(thrown);
      }
    } else if (error === undefined) pending.resolve(result);
    else if (pending.withdrawal && error[0] === 'STORAGE_INVALID_KEY') {
      pending.reject(pending.withdrawal);
    } else pending.reject(new StorageError(...error, { path: this.#options.name }));
    this.#pending.delete(number);
  }

  #join({ session, storeId, kind, writtenByOthers }: Welcome): void {
    if (session === this.#session) return;
    // The host of a damaged store may not know its id.
    this.#storeId ||= storeId;
    const mismatch = mismatchOf(this.#options, kind);
    if (storeId !== '' && storeId !== this.#storeId) this.fail(cleared(this.#options.name));
    else if (mismatch !== undefined) this.fail(mismatch);
    else {
      this.#session = session;
      this.#lastUpdate = 0;
      this.#silentMs = 0;
      this.#withdrawIfOvertaken(writtenByOthers);
      this.#resend();
      for (const watch of [...this.#watchers.keys()]) this.#watchers.get(watch)?.reset();
    }
  }

  #withdrawIfOvertaken(writtenByOthers: number | undefined): void {
    const isUntouched = writtenByOthers !== undefined && writtenByOthers === this.#writtenByOthers;
    for (const [number, pending] of this.#pending) {
      if (isUntouched || number > this.#lastBeforeReturn) break;
      withdraw(pending, overtaken(this.#options.name));
    }
    this.#writtenByOthers = writtenByOthers;
    this.#lastBeforeReturn = 0;
  }

  #resend(): void {
    const oldestMs = this.#options.clock.now() - RESEND_LIMIT_MS;
    // The receipt of such a write may have expired, so resending could apply it twice.
    this.#giveUp(
      ({ call, calledAtMs }) => call[1].type === 'write' && calledAtMs < oldestMs,
      'this page was suspended for hours before it got an answer',
    );
    this.#unsent.takeAll();
    for (const [number, { range }] of this.#watchers) {
      this.#unsent.push([number, { type: 'watch', range }]);
    }
    for (const { call } of this.#pending.values()) this.#unsent.push(call);
    this.#flush();
  }

  #send(call: Call): void {
    this.#unsent.push(call);
    if (this.#unsent.length === 1) void Promise.resolve().then(() => this.#flush());
  }

  #flush(): void {
    const unsent = this.#unsent;
    if (unsent.length === 0) return;
    if (this.#session === undefined) {
      // The next welcome queues them again.
      unsent.takeAll();
      return;
    }
    const limit = this.#oldestPending() + MAX_IN_FLIGHT;
    const calls: Call[] = [];
    while (unsent.length > 0 && !this.#pending.has(this.#lastUpdate)) {
      const call = unsent.at(0)!;
      const [number, { type }] = call;
      const pending = this.#pending.get(number);
      if (pending !== undefined && number >= limit) break;
      unsent.shift();
      if (pending?.retry !== undefined) this.#lastUpdate = number;
      if (pending !== undefined) calls.push(pending.call);
      // Any other call has timed out.
      else if (type === 'watch' || type === 'unwatch') calls.push(call);
    }
    this.#post(calls);
  }

  #post(calls: readonly Call[]): void {
    if (this.#session === undefined || calls.length === 0) return;
    this.#options.post({ session: this.#session, oldestPending: this.#oldestPending(), calls });
  }

  #oldestPending(): number {
    const [oldest = this.#lastNumber + 1] = this.#pending.keys();
    return oldest;
  }

  #keepTicking(): void {
    const { clock, timeoutMs } = this.#options;
    const tickMs = Math.min(TICK_MS, timeoutMs / 2);
    this.#ticker =
      this.#ticker?.check() ?? new SharedTimer(clock, tickMs, () => this.#tick(tickMs));
  }

  #tick(tickMs: number): void {
    this.#ticker = undefined;
    if (this.#pending.size === 0) return;
    const { timeoutMs } = this.#options;
    // The first tick may come right after the call, and so does not count.
    if (this.#silentMs >= timeoutMs) {
      const remedy =
        this.#options.whySilent?.() ??
        'check that no other worker has the store open, and that no tab is paused in a debugger';
      this.#giveUp(() => true, `its host has not answered for ${timeoutMs} ms; ${remedy}`);
      this.#flush();
      return;
    }
    // A hello or its welcome may have been lost in a handover.
    if (this.#silentMs > 0) this.#options.sayHello();
    this.#silentMs += tickMs;
    this.#keepTicking();
  }

  #giveUp(isLost: (pending: Pending) => boolean, problem: string): void {
    const { name: path } = this.#options;
    for (const [number, pending] of this.#pending) {
      if (!isLost(pending)) continue;
      this.#pending.delete(number);
      const message = `a call to ${path} timed out, and if it was a write it may still be applied: ${problem}`;
      pending.reject(new StorageError('STORAGE_TIMEOUT', message, { path }));
    }
  }
}

/** Leaves reads and syncs as they are, because those change nothing. */
function withdraw(pending: Pending, error: StorageError): void {
  const [number, request] = pending.call;
  if (request.type !== 'write' || (request.batch.length === 0 && !request.condition)) return;
  pending.call = [number, { type: 'write', batch: WITHDRAWN, durable: request.durable }];
  pending.withdrawal ??= error;
}

function overtaken(path: string): StorageError {
  const message = `a write to ${path} was not applied, because the page was left or frozen first, and the store may have changed since; read the current value, and write again if needed`;
  return new StorageError('STORAGE_ABORTED', message, { path });
}

function mismatchOf(
  { name: path, kind }: ClientOptions,
  host: StoreKind,
): StorageError | undefined {
  if (host.version !== kind.version) {
    const message = `another tab serves ${path} with protocol version ${host.version}, but this one has ${kind.version}; reload the older tab`;
    return new StorageError('STORAGE_FORMAT', message, { path });
  }
  if (host.engine !== kind.engine) {
    const message = `${path} is a store of ${host.engine}, not of ${kind.engine}; use another name`;
    return new StorageError('STORAGE_FORMAT', message, { path });
  }
  if (host.encoding === kind.encoding) return undefined;
  const message = `wrong encoding: ${path} is open as '${host.encoding}', but is read as '${kind.encoding}'; pass { encoding: '${host.encoding}' }`;
  return new StorageError('STORAGE_WRONG_ENCODING', message, { path });
}
