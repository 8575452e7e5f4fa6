/**
 * Owns and drives the sagas that this worker has in memory: one `ActiveRun` per saga, shared by all
 * concurrent requests. At most `maxRunning` of them execute steps; sagas that are neither running
 * nor being addressed exist only as a history and an index entry.
 *
 * Every step passes through `#drive`, which calls the run and acts on its outcome.
 */
import type { Clock } from '@ds/clock';
import { InFlightMap } from '@ds/internal';
import type { SagaEvent } from '../core/history.ts';
import { type IndexState, STATES } from '../core/index-entry.ts';
import { isPivotInDoubt, type RunCore } from '../core/run-core.ts';
import { titleOf } from '../definition/outline.ts';
import type { Definition } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import {
  ActiveRun,
  type EventProducer,
  type PendingEvent,
  type RunDependencies,
  type RunOutcome,
} from './active-run.ts';
import { detached } from './async-context.ts';
import { Deadlines } from './deadlines.ts';
import type { Definitions } from './definitions.ts';
import { DueSagaScanner } from './due-scanner.ts';
import { FairShare } from './fair-share.ts';
import {
  Membership,
  type MembershipOptions,
  type Ownership,
  SoleOwnership,
} from './heartbeats-and-takeover.ts';
import { type HistoryStore, isTransient, type RecordedEvent } from './history-store.ts';
import { JournalIndex, MAX_BACKLOG_BYTES } from './journal-index.ts';
import { Quarantine } from './quarantine.ts';
import { ResultWaiters, type RunReference } from './result-waiters.ts';
import { Retention } from './retention.ts';
import type { Entry, RunIndex } from './run-index.ts';
import {
  type Accepted,
  type Receipt,
  type StartOrSignal,
  StartsAndSignals,
} from './starts-and-signals.ts';

export interface SagaExecutorOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly definitions: Definitions;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly maxRunning: number;
  readonly retentionMs: number;
  /** Set if other workers may share the journal. */
  readonly shared?: Pick<MembershipOptions<Tx>, 'journal' | 'leaseMs' | 'sagas'> | undefined;
}

const STRANDED: IndexState = { state: 'parked', atMs: 0 };
/** Index entries per read. */
const PAGE = 100;

export class SagaExecutor<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly retentionMs: number;
  readonly #deps: RunDependencies<Tx>;
  readonly #maxRunning: number;
  /** Every saga in memory. */
  readonly #runs = new InFlightMap<string, ActiveRun<Tx>>();
  /** The runs that may execute steps, with the names of their definitions. */
  readonly #admitted = new InFlightMap<ActiveRun<Tx>, string>();
  /** Undefined if the worker has only one definition. */
  readonly #fairShare: FairShare | undefined;
  readonly #startsAndSignals: StartsAndSignals<Tx>;
  readonly #quarantine = new Quarantine<ActiveRun<Tx>>((run) => this.#drive(run));
  readonly #definitions: Definitions;
  readonly #waiters: ResultWaiters<Tx>;
  readonly #scanner: DueSagaScanner<Tx>;
  readonly #retention: Retention<Tx>;
  readonly #ownership: Ownership;
  #isClosing = false;
  /** Whether a run has failed before all of its events were written. */
  #hasLost = false;
  #emptied: (() => void) | undefined;

  constructor(options: SagaExecutorOptions<Tx>) {
    const { histories, index, clock, random, maxRunning, shared } = options;
    this.histories = histories;
    this.clock = clock;
    this.random = random;
    this.retentionMs = options.retentionMs;
    this.#definitions = options.definitions;
    this.#maxRunning = maxRunning;
    this.#waiters = new ResultWaiters(histories, (id) => this.#observe(id));
    const onError = histories.recordError;
    const newName = (): Promise<string> => this.#newName();
    const ownership: Ownership = shared
      ? new Membership({
          ...shared,
          clock,
          newName,
          onError,
          isNeeded: (name) => this.#ownsSagas(name),
          onChange: () => {
            // A worker that has a new name unloads the sagas it owned under the old one.
            this.#driveAll();
            void this.#scanner.wake();
          },
          onNotified: (id) => this.#reload(id),
        })
      : new SoleOwnership(histories, newName);
    this.#ownership = ownership;
    this.#deps = {
      histories,
      index,
      clock,
      random,
      ownership,
      deadlines: new Deadlines(clock),
      reserve: (run) => this.#admit(run) && ownership.holdsLease(),
    };
    this.#retention = new Retention({
      ...options,
      isShared: shared !== undefined,
      owners: () => ownership.names,
    });
    this.#scanner = new DueSagaScanner({
      index,
      clock,
      onError,
      owners: () => ownership.scanned,
      freeSlots: () => maxRunning - this.#admitted.size,
      isWorkedOn: (id) => {
        const run = this.#runs.get(id);
        // A start reserves a slot before it learns that its id is taken. It does not take over the
        // existing saga, so the scan must.
        if (!run?.hasHistory) return false;
        return this.#isWorkedOn(run);
      },
      resume: (entry) => this.#resume(entry),
      onWake: () => this.#fairShare?.readAhead(),
    });
    if (options.definitions.nameCount > 1) {
      this.#fairShare = new FairShare({
        clock,
        onError,
        isFull: () => this.#admitted.size >= maxRunning,
        scan: () => this.#scanner.scan(),
        nameOf: (id) => histories.nameOf(id),
      });
    }
    this.#startsAndSignals = new StartsAndSignals({
      histories,
      retention: this.#retention,
      isShared: shared !== undefined,
      maxBacklogBytes: index instanceof JournalIndex ? MAX_BACKLOG_BYTES : undefined,
      workerName: () => this.name,
      withTakeover: (core, event) => this.#withTakeover(core, event),
      submit: (id, pending) => this.#submitExternal(id, pending),
    });
  }

  get name(): string {
    return this.#ownership.name;
  }

  get running(): number {
    return this.#admitted.size;
  }

  /** The run of a saga that is in memory. */
  find(id: string): ActiveRun<Tx> | undefined {
    return this.#runs.get(id);
  }

  /** Resumes unfinished sagas, and from then on those that become due. */
  async open(): Promise<void> {
    await this.#ownership.join();
    await this.#retention.sweep();
    await this.resumeRunnable();
  }

  /** Resumes the sagas that are due, or were parked for lack of a definition. */
  async resumeRunnable(): Promise<void> {
    await this.#scanner.wake();
    if (this.isShared && this.#definitions.titles.length > 0) void this.#retryResumeStranded();
  }

  /** Whether other workers may share the journal. */
  get isShared(): boolean {
    return this.#ownership.queueFor !== undefined;
  }

  /** Whether this worker or another live one has the definition. */
  canRun(definition: Pick<Definition, 'name' | 'version'>): boolean {
    const found = this.#definitions.find(definition.name, definition.version);
    if (found && !found.isOutline) return true;
    return this.#ownership.workersWith(titleOf(definition)).length > 0;
  }

  /** Chooses the owner of a new saga whose definition this worker lacks. */
  async ownerFor(outline: Definition, id: string): Promise<string> {
    const title = titleOf(outline);
    const able = this.#ownership.workersWith(title);
    const owner =
      able[Math.floor(this.#deps.random() * able.length)] ??
      (await this.#ownership.queueFor?.(title));
    if (owner === undefined) throw this.#definitions.unknown(outline.name, outline.version, id);
    return owner;
  }

  async #retryResumeStranded(): Promise<void> {
    while (!this.#isClosing) {
      try {
        return await this.#resumeStranded();
      } catch (error) {
        if (!isTransient(error)) return this.histories.recordError(error);
        await this.histories.pause(error);
      }
    }
  }

  /** Resumes the sagas that other workers parked for lack of a definition that this one has. */
  async #resumeStranded(): Promise<void> {
    let page: readonly Entry[] = [];
    do {
      page = await this.#deps.index.list({ state: 'parked', after: page.at(-1), limit: PAGE });
      for (const { id } of page) {
        if (this.#isClosing) return;
        try {
          await this.#submitTo(this.find(id) ?? this.#load(id), (core) => {
            const isResumable = core.stranded && !core.ending && !core.definition.isOutline;
            return isResumable ? this.#withTakeover(core, { type: 'retried' }) : [];
          });
        } catch (error) {
          // A saga that does not replay here either stays parked, with its reason.
          if (!(error instanceof SagaError)) throw error;
        }
      }
    } while (page.length === PAGE);
  }

  /** See {@link StartsAndSignals.submit}. */
  startOrSignal(id: string, request: StartOrSignal, receipt?: Receipt): Promise<Accepted> {
    return this.#startsAndSignals.submit(id, request, receipt);
  }

  /** Appends an external event, such as a cancellation, to a saga's history. */
  submit(id: string, event: (core: RunCore) => SagaEvent): Promise<void> {
    const produce: EventProducer = (core) => this.#withTakeover(core, event(core));
    return this.#submitExternal(id, { produce });
  }

  #submitExternal(id: string, pending: PendingEvent): Promise<void> {
    const { produce, starts, succeed, onApplied, receipt } = pending;
    const run = this.find(id) ?? this.#load(id, starts && this.histories.blank(starts, id));
    return new Promise((done, reject) => {
      // The event may have made a saga due that no worker can run, in which case the scan parks it.
      const resolve = (): void =>
        done(run.definition?.isOutline && !this.isShared ? this.#wakeScanner() : undefined);
      // Every start comes here, and a literal is several times cheaper than a spread.
      run.enqueue({ produce, starts, succeed, onApplied, receipt, resolve, reject });
      // The calls of one turn are decided together, so that no run can end between two of them.
      if (succeed) void Promise.resolve().then(() => this.#drive(run));
      else this.#drive(run);
    });
  }

  /** After the run that has just written has been unloaded. */
  async #wakeScanner(): Promise<void> {
    await undefined;
    await this.#scanner.wake();
  }

  /**
   * Waits for the results of a run, on whichever worker it runs.
   * @param reference undefined for the current run of the id
   */
  result(
    id: string,
    reference: RunReference | undefined,
    signal: AbortSignal | undefined,
  ): Promise<unknown> {
    return this.#waiters.wait(id, reference, signal);
  }

  #observe(id: string): void {
    const run = this.find(id);
    const committed = run?.committed;
    if (run === undefined) this.#waiters.follow(id);
    else if (committed) this.#waiters.notify(committed.core, committed.indexState);
  }

  /**
   * Starts no more steps, waits `graceMs` for running ones, and stops the rest as a crash would.
   */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    const filled = Promise.all([this.#scanner.close(), this.#fairShare?.close()]);
    this.#retention.close();
    this.#driveAll();
    if (this.#runs.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.clock.setTimer(graceMs, resolve);
        this.#emptied = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.histories.close();
    const closed = new SagaError('SAGA_CLOSED', 'the sagas are closed; reopen them with openSagas');
    const isCutOff = this.#hasLost || this.#runs.size > 0;
    for (const run of this.#runs.values()) run.halt(closed);
    this.#runs.clear();
    this.#waiters.failAll(closed);
    await filled;
    await this.#ownership.close(isCutOff);
  }

  /** Acts on the outcomes of a run until it has to wait or is finished. */
  #drive(run: ActiveRun<Tx>, first?: RunOutcome): void {
    detached(() => {
      let outcome = first ?? run.advance();
      while (outcome !== undefined) outcome = this.#handle(run, outcome);
    });
  }

  #handle(run: ActiveRun<Tx>, outcome: RunOutcome): RunOutcome | undefined {
    switch (outcome.type) {
      case 'ready':
        return run.advance();
      case 'committed':
        for (const replaced of outcome.replaced) this.#waiters.notifyReplaced(run.id, replaced);
        this.#waiters.notify(outcome.core, outcome.indexState);
        if (!outcome.isNewRound) return run.advance();
        this.#shareSlot(run);
        return run.yield(this.#isClosing);
      case 'runnable':
        return this.#startDue(run, outcome);
      case 'unloaded':
        this.#forget(run);
        this.#scanner.wakeBy(outcome.wakeAtMs);
        this.#fill();
        return void this.#retention.sweep();
      case 'failed':
        if (!isTransient(outcome.error)) this.#waiters.fail(run.id, outcome.error);
        if (run.mayHaveRun) this.#hasLost = true;
        this.#forget(run);
        return void this.#fill();
    }
  }

  #startDue(
    run: ActiveRun<Tx>,
    { due, wakeAtMs }: RunOutcome & { readonly type: 'runnable' },
  ): RunOutcome | undefined {
    const { suspectLimit } = run;
    if (suspectLimit === undefined) this.#quarantine.leave(run);
    if (due.length === 0 || !this.#admit(run)) return run.suspend(wakeAtMs);
    // The next heartbeat drives all runs again.
    if (!this.#ownership.holdsLease()) return run.suspend(wakeAtMs, true);
    if (suspectLimit !== undefined) {
      if (!this.#quarantine.enter(run, suspectLimit)) {
        this.#release(run);
        this.#fill();
        return run.suspend(wakeAtMs, true);
      }
      if (run.recordQuarantine()) return run.advance();
    }
    if (run.recordAdmission()) return run.advance();
    for (const effect of due) if (!this.#isClosing) run.start(effect);
    return run.suspend(wakeAtMs);
  }

  #driveAll(): void {
    for (const run of this.#runs.values()) this.#drive(run);
  }

  /** Resolves when the events are durable. Rejects if `produce` throws or they cannot be applied. */
  #submitTo(run: ActiveRun<Tx>, produce: EventProducer): Promise<void> {
    return new Promise((resolve, reject) => {
      run.enqueue({ produce, resolve, reject });
      this.#drive(run);
    });
  }

  /** Whether the run may start a step. If `maxRunning` is reached, it is resumed later. */
  #admit(run: ActiveRun<Tx>, name: string = run.definition!.name): boolean {
    if (this.#isClosing) return false;
    if (this.#admitted.get(run) !== undefined) return true;
    if (this.#admitted.size >= this.#maxRunning) {
      this.#scanner.missed();
      this.#fairShare?.waits(name, run.id);
      return false;
    }
    this.#admitted.set(run, name);
    this.#fairShare?.admitted(name, run.id);
    return true;
  }

  #release(run: ActiveRun<Tx>): void {
    const name = this.#admitted.get(run);
    if (name === undefined) return;
    this.#admitted.delete(run);
    this.#fairShare?.released(name);
  }

  #isWorkedOn(run: ActiveRun<Tx>): boolean {
    return this.#admitted.get(run) !== undefined || this.#quarantine.has(run);
  }

  /** Gives the free slots to the definitions that are owed one, and the others to the scan. */
  #fill(): void {
    while (this.#fairShare && !this.#isClosing && this.#admitted.size < this.#maxRunning) {
      const next = this.#fairShare.next();
      if (next === undefined) break;
      // A saga in memory asks for a slot itself, and is queued again if it gets none.
      if (this.find(next.id)) continue;
      const run = this.#load(next.id);
      this.#admit(run, next.name);
      this.#submitTo(run, (core) => this.#takingOver(core)).catch(() => {
        // The scan meets the same error, and reports it or parks the saga.
        this.#scanner.missed();
        this.#scanner.fill();
      });
    }
    this.#scanner.fill();
  }

  /** A saga that never waits would keep its slot, so it offers that between two rounds. */
  #shareSlot(run: ActiveRun<Tx>): void {
    const name = this.#admitted.get(run);
    if (name === undefined || !this.#fairShare?.isOwed(name)) return;
    this.#release(run);
    this.#fill();
  }

  #forget(run: ActiveRun<Tx>): void {
    this.#runs.delete(run.id);
    this.#release(run);
    this.#quarantine.leave(run);
    this.#waiters.follow(run.id);
    if (this.#runs.size === 0) this.#emptied?.();
  }

  /** @param blank the core of a possibly new saga; without it, the history is read first */
  #load(id: string, blank?: RunCore): ActiveRun<Tx> {
    const run: ActiveRun<Tx> = new ActiveRun(
      this.#deps,
      id,
      (next) => this.#drive(run, next),
      blank,
    );
    this.#runs.set(id, run);
    return run;
  }

  /** Another worker has appended to the history of a saga that this one is responsible for. */
  #reload(id: string): void {
    this.find(id)?.invalidate();
    const run = this.find(id) ?? this.#load(id);
    // The worker that appended has already received any error about this saga.
    this.#submitTo(run, (core) => this.#takingOver(core)).catch(() => {});
  }

  /** The journal position sets it apart from earlier workers, the random part from concurrent ones. */
  async #newName(): Promise<string> {
    const { position = 0 } = (await this.histories.last()) ?? {};
    return `${position}.${Math.floor(this.#deps.random() * 2 ** 32)}`;
  }

  async #ownsSagas(name: string): Promise<boolean> {
    for (const state of STATES) {
      if ((await this.#deps.index.list({ state, owners: [name], limit: 1 })).length > 0)
        return true;
    }
    return false;
  }

  /**
   * Adds the takeover, if needed, to an external event. A takeover and a cancellation both mark the
   * due steps as possibly executed. A stranded saga has no due steps, so `retried` must come first.
   */
  #withTakeover(core: RunCore, event: SagaEvent): readonly SagaEvent[] {
    const takeover = this.#takingOver(core);
    if (!core.stranded) return [...takeover, event];
    if (event.type === 'retried') return [event, ...takeover];
    // With the pivot in doubt, the operator asserts that it had no effect.
    const isReversible = core.direction === 'forward' && !core.isPastPivot && !isPivotInDoubt(core);
    const isUnparked = event.type === 'cancelled' && isReversible;
    return isUnparked ? [{ type: 'retried' }, ...takeover, event] : [...takeover, event];
  }

  /** Returns the takeover event, if needed. It fences off the previous owner. */
  #takingOver(core: RunCore): readonly SagaEvent[] {
    const { owner, ending, stranded, definition } = core;
    if (owner === this.name || ending !== undefined || definition.isOutline) return [];
    // Any worker may take over a stranded saga, even from a live owner.
    if (!stranded && this.#ownership.currentOwnerOf(core)) return [];
    // Workers of 0.3.0 ignore `queued`, but read from -1 that no step was interrupted.
    const mayHaveRun = core.nextUnlessStranded().some((action) => {
      return action.do === 'compensate' || (action.do === 'run' && !core.queued.has(action.step));
    });
    const atMs = mayHaveRun || core.queued.size === 0 ? this.#ownership.ranUntilMs(owner) : -1;
    return [{ type: 'resumed', atMs, by: this.name }];
  }

  /**
   * Returns the event that parks a due saga whose version no worker has. With a shared journal, the
   * sagas of other services are left alone, and a restarting worker gets time to return.
   */
  #stranding({ id, definition, owner, ending, stranded }: RunCore): readonly SagaEvent[] {
    const { name, version, isOutline } = definition;
    if (!isOutline || ending || stranded || this.canRun(definition)) return [];
    if (this.isShared && !this.#definitions.hasName(name)) return [];
    if (!this.#ownership.isLongGone(owner)) return [];
    return [{ type: 'stranded', reason: this.#definitions.unknown(name, version, id).message }];
  }

  async #resume(entry: Entry): Promise<void> {
    const run = this.find(entry.id) ?? this.#load(entry.id);
    try {
      await this.#submitTo(run, (core) => [...this.#takingOver(core), ...this.#stranding(core)]);
    } catch (error) {
      if (this.#isClosing) return;
      if (!(error instanceof SagaError)) throw error;
      await this.#parkUnrunnable(entry, error);
    }
  }

  /** Parks a saga that this worker cannot run, with the reason for the operator. */
  async #parkUnrunnable(entry: Entry, { message, code }: SagaError): Promise<void> {
    const { id } = entry;
    // It has ended and expired since the index was read.
    if (code === 'SAGA_NOT_FOUND') return;
    const version = await this.histories.version(id);
    const move = { from: entry, to: { ...STRANDED, owner: this.name } };
    await this.histories.appendUnreplayed(id, version, { type: 'stranded', reason: message }, move);
  }

  /**
   * Abandons a saga whose history cannot be replayed.
   * @returns false if the saga is not stranded
   */
  async abandonStranded(
    id: string,
    event: SagaEvent & { readonly atMs: number },
  ): Promise<boolean> {
    let last: RecordedEvent | undefined;
    for await (const each of this.histories.read(id)) last = each;
    if (last?.event.type !== 'stranded') return false;
    const ended: IndexState = { state: 'ended', atMs: event.atMs, owner: this.name };
    const move = { from: STRANDED, to: ended };
    await this.histories.appendUnreplayed(id, last.record.version, event, move);
    return true;
  }
}
