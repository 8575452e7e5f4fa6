/**
 * Owns and drives the sagas that this worker has in memory: one `ActiveRun` per saga, shared by all
 * concurrent requests. At most `maxRunning` of them execute steps; sagas that are neither running
 * nor being addressed exist only as a history and an index entry.
 *
 * Every step passes through `#drive`, which calls the run and acts on its outcome.
 */
import type { Clock } from '@ds/clock';
import type { SagaEvent } from '../core/history.ts';
import { type IndexState, STATES } from '../core/index-entry.ts';
import type { RunCore } from '../core/run-core.ts';
import type { Definition } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import {
  ActiveRun,
  type EventProducer,
  type RunDependencies,
  type RunOutcome,
} from './active-run.ts';
import { Deadlines } from './deadlines.ts';
import { DueSagaScanner } from './due-scanner.ts';
import { type HistoryStore, isTransient, type RecordedEvent } from './history-store.ts';
import { Membership, type MembershipOptions, type Ownership, SoleOwnership } from './membership.ts';
import { ResultWaiters } from './result-waiters.ts';
import { Retention } from './retention.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface SagaExecutorOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly maxRunning: number;
  readonly retentionMs: number;
  /** Set if other workers may share the journal. */
  readonly shared?: Pick<MembershipOptions<Tx>, 'journal' | 'leaseMs' | 'sagas'> | undefined;
}

const STRANDED: IndexState = { state: 'parked', atMs: 0 };

export class SagaExecutor<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly clock: Clock;
  readonly #deps: RunDependencies<Tx>;
  readonly #maxRunning: number;
  /** Every saga in memory. */
  readonly #runs = new Map<string, ActiveRun<Tx>>();
  /** The runs that may execute steps. */
  readonly #admitted = new Set<ActiveRun<Tx>>();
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
    this.#maxRunning = maxRunning;
    this.#waiters = new ResultWaiters(histories);
    const onError = histories.recordError;
    const newName = (): Promise<string> => this.#newName();
    const ownership: Ownership = shared
      ? new Membership({
          ...{ ...shared, clock, newName, onError },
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
    this.#deps = { histories, index, clock, random, ownership, deadlines: new Deadlines(clock) };
    const owners = (): readonly string[] | undefined => ownership.names;
    this.#retention = new Retention({ ...options, owners });
    this.#scanner = new DueSagaScanner({
      ...{ index, clock, owners, onError },
      freeSlots: () => maxRunning - this.#admitted.size,
      isWorkedOn: (id) => this.#admitted.has(this.#runs.get(id)!),
      resume: (entry) => this.#resume(entry),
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
    await this.#scanner.wake();
  }

  /** Writes the first event of a saga and starts it. Returns false if the id is taken. */
  async begin(definition: Definition, id: string, started: SagaEvent): Promise<boolean> {
    await this.#retention.freed(id);
    for (;;) {
      const run = this.find(id) ?? this.#load(id, this.histories.blank(definition, id));
      let isNew = false;
      try {
        await this.#submitTo(run, (core) => {
          isNew = !core.hasStarted;
          return isNew ? [started] : [];
        });
        return isNew;
      } catch (error) {
        if (!(error instanceof SagaError) || this.#isClosing) throw error;
        // NOT_FOUND comes from a concurrent lookup, so retry. Other errors imply an existing saga.
        if (error.code !== 'SAGA_NOT_FOUND') return false;
      }
    }
  }

  /** Appends an external event, such as a signal, to a saga's history. */
  submit(id: string, event: (core: RunCore) => SagaEvent): Promise<void> {
    const run = this.find(id) ?? this.#load(id);
    return this.#submitTo(run, (core) => [...this.#takingOver(core), event(core)]);
  }

  /** Waits for the results of a saga, on whichever worker it runs. */
  result(id: string, signal: AbortSignal | undefined): Promise<unknown> {
    const result = this.#waiters.wait(id, signal);
    const run = this.find(id);
    if (run === undefined) this.#waiters.follow(id);
    else if (run.committed) this.#waiters.notify(run.committed.core, run.committed.indexState);
    return result;
  }

  /**
   * Starts no more steps, waits `graceMs` for running ones, and stops the rest as a crash would.
   */
  async close(graceMs: number): Promise<void> {
    this.#isClosing = true;
    const filled = this.#scanner.close();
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
  #drive(run: ActiveRun<Tx>, first = run.advance()): void {
    let outcome = first;
    while (outcome !== undefined) outcome = this.#handle(run, outcome);
  }

  #handle(run: ActiveRun<Tx>, outcome: RunOutcome): RunOutcome | undefined {
    switch (outcome.type) {
      case 'ready':
        return run.advance();
      case 'committed':
        this.#waiters.notify(outcome.core, outcome.indexState);
        return outcome.isNewRound ? run.yield(this.#isClosing) : run.advance();
      case 'runnable':
        for (const effect of outcome.due) if (this.#admit(run)) run.start(effect);
        return run.suspend(outcome.wakeAtMs);
      case 'unloaded':
        this.#forget(run);
        this.#scanner.wakeBy(outcome.wakeAtMs);
        this.#scanner.fill();
        return void this.#retention.sweep();
      case 'failed':
        if (!isTransient(outcome.error)) this.#waiters.fail(run.id, outcome.error);
        if (run.mayHaveRun) this.#hasLost = true;
        return void this.#forget(run);
    }
  }

  #driveAll(): void {
    for (const run of [...this.#runs.values()]) this.#drive(run);
  }

  /** Resolves when the events are durable. Rejects if `produce` throws or they cannot be applied. */
  #submitTo(run: ActiveRun<Tx>, produce: EventProducer): Promise<void> {
    return new Promise((resolve, reject) => {
      run.enqueue({ produce, resolve, reject });
      this.#drive(run);
    });
  }

  /** Whether the run may start a step. If `maxRunning` is reached, the scanner resumes it later. */
  #admit(run: ActiveRun<Tx>): boolean {
    if (this.#isClosing) return false;
    if (this.#admitted.size >= this.#maxRunning && !this.#admitted.has(run)) {
      this.#scanner.missed();
      return false;
    }
    this.#admitted.add(run);
    return true;
  }

  #forget(run: ActiveRun<Tx>): void {
    this.#runs.delete(run.id);
    this.#admitted.delete(run);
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

  /** Returns the takeover event, if needed. It comes first and fences off the previous owner. */
  #takingOver({ owner, ending, stranded }: RunCore): readonly SagaEvent[] {
    if (owner === this.name || ending !== undefined) return [];
    // Any worker may take over a stranded saga, even from a live owner.
    if (!stranded && this.#ownership.currentOwnerOf(owner)) return [];
    return [{ type: 'resumed', atMs: this.#ownership.ranUntilMs(owner), by: this.name }];
  }

  async #resume(entry: Entry): Promise<void> {
    const run = this.find(entry.id) ?? this.#load(entry.id);
    try {
      await this.#submitTo(run, (core) => this.#takingOver(core));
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
    await this.histories.append(id, version, [{ type: 'stranded', reason: message }], {
      with: (tx) => this.#deps.index.move(tx, id, entry, { ...STRANDED, owner: this.name }),
    });
  }

  /**
   * Abandons a saga whose definition is no longer available.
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
    await this.histories.append(id, last.record.version, [event], {
      with: (tx) => this.#deps.index.move(tx, id, STRANDED, ended),
    });
    return true;
  }
}
