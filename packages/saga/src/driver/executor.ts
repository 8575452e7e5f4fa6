/**
 * The sagas that this program works on. Each has one `ActiveRun` for as long as anybody here deals
 * with it, and whoever comes meanwhile is handed the same one. The memory holds those that run, at
 * most `maxRunning`, and those that were just asked; the others are an entry in the index.
 */
import type { Clock } from '@ds/clock';
import type { StreamWrite } from '@ds/journal';
import type { SagaEvent } from '../core/history.ts';
import { type IndexState, STATES } from '../core/index-entry.ts';
import type { RunCore } from '../core/run-core.ts';
import type { Definition } from '../definition/steps.ts';
import { SagaError } from '../errors.ts';
import { ActiveRun, type Host } from './active-run.ts';
import { Deadlines } from './deadlines.ts';
import { DueSagaScanner } from './due-scanner.ts';
import { type HistoryStore, isTransient, type RecordedEvent } from './history-store.ts';
import { Membership, type MembershipOptions } from './membership.ts';
import { ResultWaiters } from './result-waiters.ts';
import { Retention } from './retention.ts';
import type { Entry, RunIndex } from './run-index.ts';

export interface SagaExecutorOptions<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly maxRunning: number;
  readonly keepEndedMs: number;
  /** Where other programs may work with the same journal. */
  readonly shared?: Pick<MembershipOptions<Tx>, 'journal' | 'leaseMs' | 'sagas'> | undefined;
}

const STRANDED: IndexState = { state: 'parked', atMs: 0 };

export class SagaExecutor<Tx> implements Host<Tx> {
  readonly histories: HistoryStore<Tx>;
  readonly index: RunIndex<Tx>;
  readonly clock: Clock;
  readonly random: () => number;
  readonly deadlines: Deadlines;
  isClosing = false;

  readonly #maxRunning: number;
  /** Every saga that this program deals with at the moment, whatever for. */
  readonly #runs = new Map<string, ActiveRun<Tx>>();
  /** Those of them that may run steps. */
  readonly #admitted = new Set<ActiveRun<Tx>>();
  readonly #waiters: ResultWaiters<Tx>;
  readonly #agenda: DueSagaScanner<Tx>;
  readonly #expiry: Retention<Tx>;
  /** Only where there may be other programs. */
  readonly #membership: Membership<Tx> | undefined;
  #name = '';
  /** When the program before this one was last heard of, in a store that belongs to one at a time. */
  #formerEndMs = 0;
  #formerIdle: string | undefined;
  /** Whether a saga has stopped before all that had happened to it was written. */
  #hasLost = false;
  #emptied: (() => void) | undefined;

  constructor(options: SagaExecutorOptions<Tx>) {
    const { histories, index, clock, random, maxRunning, shared } = options;
    this.histories = histories;
    this.index = index;
    this.clock = clock;
    this.random = random;
    this.deadlines = new Deadlines(clock);
    this.#maxRunning = maxRunning;
    this.#waiters = new ResultWaiters(histories);
    const owners = (): readonly string[] | undefined => this.#membership?.names;
    const onTrouble = (error: unknown): void => {
      histories.lastError = error;
    };
    this.#membership = shared && new Membership({ ...shared, ...this.#memberOptions(), onTrouble });
    this.#expiry = new Retention({ ...options, owners });
    this.#agenda = new DueSagaScanner({
      ...{ index, clock, owners, onTrouble },
      room: () => maxRunning - this.#admitted.size,
      isWorkedOn: (id) => this.#admitted.has(this.#runs.get(id)!),
      resume: (entry) => this.#takeUp(entry),
    });
  }

  #memberOptions() {
    const { clock, index } = this;
    const isNeeded = async (name: string): Promise<boolean> => {
      const options = { owners: [name], limit: 1 };
      for (const state of STATES) {
        if ((await index.list({ state, ...options })).length > 0) return true;
      }
      return false;
    };
    const onChange = (): void => {
      // One that has another name now goes on with nothing that it did under the old one.
      for (const run of [...this.#runs.values()]) run.go();
      void this.#agenda.wake();
    };
    const onTold = (id: string): void => {
      const run = this.#runs.get(id);
      run?.refresh();
      // What is wrong with it was told to whoever has written.
      (run ?? this.#enter(id)).tell((core) => this.#takingOver(core)).catch(() => {});
    };
    return { clock, newName: () => this.#newName(), isNeeded, onChange, onTold };
  }

  /** Where the journal ended tells it from those before, chance from one that begins with it. */
  async #newName(): Promise<string> {
    const { position = 0 } = (await this.histories.last()) ?? {};
    return `${position}.${Math.floor(this.random() * 2 ** 32)}`;
  }

  get name(): string {
    return this.#membership?.name ?? this.#name;
  }

  get running(): number {
    return this.#admitted.size;
  }

  /** Takes up what was left, and from then on whatever is due. */
  async open(): Promise<void> {
    if (this.#membership) await this.#membership.join();
    else {
      this.#formerEndMs = (await this.histories.last())?.recordedAt ?? 0;
      this.#formerIdle = await this.histories.lastIdle();
      this.#name = await this.#newName();
    }
    await this.#expiry.look();
    await this.#agenda.wake();
  }

  /** Writes the first record of a saga's history, and goes on. False when the id is taken. */
  async begin(definition: Definition, id: string, started: SagaEvent): Promise<boolean> {
    await this.#expiry.freed(id);
    for (;;) {
      const run = this.#runs.get(id) ?? this.#enter(id, this.histories.blank(definition, id));
      let isNew = false;
      try {
        await run.tell((core) => {
          isNew = !core.hasStarted;
          return isNew ? [started] : [];
        });
        return isNew;
      } catch (error) {
        if (!(error instanceof SagaError) || this.isClosing) throw error;
        // Somebody had just asked for it when there was none. All else is wrong with an old one.
        if (error.code !== 'SAGA_NOT_FOUND') return false;
      }
    }
  }

  /** Adds to a saga's history what somebody outside has decided. */
  submit(id: string, event: (core: RunCore) => SagaEvent): Promise<void> {
    const run = this.#runs.get(id) ?? this.#enter(id);
    return run.tell((core) => [...this.#takingOver(core), event(core)]);
  }

  /** What its steps have returned, wherever it is worked on. */
  result(id: string, signal: AbortSignal | undefined): Promise<unknown> {
    const result = this.#waiters.wait(id, signal);
    const run = this.#runs.get(id);
    if (run === undefined) this.#waiters.follow(id);
    else if (run.settled) this.#waiters.notify(run.settled.core, run.settled.place);
    return result;
  }

  /** Begins no step, lets those that run end for so long, and stops the others as a crash would. */
  async close(graceMs: number): Promise<void> {
    this.isClosing = true;
    const filled = this.#agenda.close();
    for (const run of [...this.#runs.values()]) run.go();
    if (this.#runs.size > 0) {
      await new Promise<void>((resolve) => {
        const timer = this.clock.setTimer(graceMs, resolve);
        this.#emptied = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    this.histories.isClosed = true;
    const closed = new SagaError('SAGA_CLOSED', 'these sagas are closed; open them again');
    const isCutOff = this.#hasLost || this.#runs.size > 0;
    for (const run of this.#runs.values()) run.halt(closed);
    this.#runs.clear();
    this.#waiters.failAll(closed);
    await filled;
    if (this.#membership) await this.#membership.close(isCutOff);
    // Where this fails, the next program takes for cut off what was about to run.
    else if (!isCutOff && this.#name !== '')
      await this.histories.leaveIdle(this.#name).catch(() => {});
  }

  admit(run: ActiveRun<Tx>): boolean {
    if (this.#admitted.size >= this.#maxRunning && !this.#admitted.has(run)) {
      this.#agenda.missed();
      return false;
    }
    this.#admitted.add(run);
    return true;
  }

  wrote(core: RunCore, place: IndexState): void {
    this.#waiters.notify(core, place);
  }

  released(run: ActiveRun<Tx>, wakeAtMs: number): void {
    this.#forget(run);
    this.#agenda.wakeBy(wakeAtMs);
    this.#agenda.fill();
    void this.#expiry.look();
  }

  stopped(run: ActiveRun<Tx>, error: unknown): void {
    if (!isTransient(error)) this.#waiters.fail(run.id, error);
    if (run.mayHaveRun) this.#hasLost = true;
    this.#forget(run);
  }

  #forget(run: ActiveRun<Tx>): void {
    this.#runs.delete(run.id);
    this.#admitted.delete(run);
    this.#waiters.follow(run.id);
    if (this.#runs.size === 0) this.#emptied?.();
  }

  /** @param blank of a saga that may be new; else its history is read first */
  #enter(id: string, blank?: RunCore): ActiveRun<Tx> {
    const run = new ActiveRun<Tx>(this, id, blank);
    this.#runs.set(id, run);
    return run;
  }

  letterAbout({ id, owner }: RunCore): StreamWrite | undefined {
    const keeper = this.#membership?.currentOwnerOf(owner);
    return keeper === undefined ? undefined : this.#membership!.notificationFor(keeper, id);
  }

  /** Before anything else: from here on the appends of the former owner are refused. */
  #takingOver({ owner, ending, stranded }: RunCore): readonly SagaEvent[] {
    if (owner === this.name || ending !== undefined) return [];
    // Where its owner cannot go on with it, whoever can is welcome.
    if (!stranded && this.#membership?.currentOwnerOf(owner)) return [];
    return [{ type: 'resumed', atMs: this.#ranUntilMs(owner), by: this.name }];
  }

  /** A step that was due later has not begun: its attempt is still to come. */
  #ranUntilMs(owner: string | undefined): number {
    if (this.#membership) return this.#membership.ranUntilMs(owner);
    return owner === this.#formerIdle ? -1 : this.#formerEndMs;
  }

  async #takeUp(entry: Entry): Promise<void> {
    const run = this.#runs.get(entry.id) ?? this.#enter(entry.id);
    try {
      await run.tell((core) => this.#takingOver(core));
    } catch (error) {
      if (this.isClosing) return;
      if (!(error instanceof SagaError)) throw error;
      await this.#strand(entry, error);
    }
  }

  /** Nobody here can go on with it: leaves it to an operator, with a sentence. */
  async #strand(entry: Entry, { message, code }: SagaError): Promise<void> {
    const { id } = entry;
    // It has ended and was forgotten since the index was read.
    if (code === 'SAGA_NOT_FOUND') return;
    const version = await this.histories.version(id);
    await this.histories.append(id, version, [{ type: 'stranded', reason: message }], {
      with: (tx) => this.index.move(tx, id, entry, { ...STRANDED, owner: this.name }),
    });
  }

  /**
   * Gives up a saga of which nobody knows the steps any more.
   * @returns false when it was not left for that reason
   */
  async giveUpStranded(id: string, event: SagaEvent & { readonly atMs: number }): Promise<boolean> {
    let last: RecordedEvent | undefined;
    for await (const each of this.histories.read(id)) last = each;
    if (last?.event.type !== 'stranded') return false;
    const ended: IndexState = { state: 'ended', atMs: event.atMs, owner: this.name };
    await this.histories.append(id, last.record.version, [event], {
      with: (tx) => this.index.move(tx, id, STRANDED, ended),
    });
    return true;
  }
}
