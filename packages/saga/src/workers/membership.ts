/**
 * Membership of the workers that share a journal: sends heartbeats, reads those of other workers,
 * and takes over the sagas of dead ones. See worker-liveness.ts.
 *
 * Each worker has a stream, and all workers follow all of these. The worker that takes over from a dead
 * one is its *heir*: it appends `inherited` to the dead worker's stream, at the expected version, so that
 * a late heartbeat or another heir makes it fail. A worker that finds itself inherited is *displaced*,
 * and joins again under a new name.
 */

import { type Clock, sleep, type Timer } from '@ds/clock';
import { type Shutdown, waitUnless } from '@ds/internal';
import type { Appended, JournalRecord, StreamWrite } from '@ds/journal';
import { NOTHING_INTERRUPTED } from '../core/history.ts';
import { titleOf } from '../definition/outline.ts';
import type { Owned, Ownership } from '../run/ownership.ts';
import { DEFAULT_RETENTION_MS, RETRY_MS } from '../store/constants.ts';
import { isConflict, isRemoved } from '../store/journal-errors.ts';
import { WORKERS, workerStreamOf } from '../store/stream-names.ts';
import { type OwnerRecords, restoreDeletedOwners } from './deleted-owners.ts';
import { PastWorkers, QUEUE } from './past-workers.ts';
import { type MemberEvent, WorkerLiveness } from './worker-liveness.ts';

export interface MembershipOptions<Tx> extends OwnerRecords<Tx> {
  readonly clock: Clock;
  /** A worker is considered dead after this long without a heartbeat. */
  readonly leaseMs: number;
  readonly retentionMs: number;
  /** The saga definitions that this worker has registered. A heartbeat announces further ones. */
  readonly sagas: () => readonly string[];
  /** Returns a worker name that has never been used. */
  readonly newName: () => Promise<string>;
  /** Called when this worker's name or its inherited workers change, and after each heartbeat. */
  readonly onChange: () => void;
  /** Called when another worker has appended to the history, or only the inbox, of a saga that this one owns. */
  readonly onNotified: (id: string, isForInbox: boolean) => void;
  readonly onError: (error: unknown) => void;
  readonly report: (problem: string) => void;
}

/** What this release does, and some earlier ones do not. */
const ABILITIES = { admits: true, inboxes: true } as const;
/** Retention of worker records, in lease periods. */
const KEPT_LEASES = 20;
/** After this many heartbeats, a worker repeats its join record and prunes old records. */
const PRUNE_EVERY = 30;
/** A takeover names at most this many workers, which keeps its append small. */
const MAX_TAKEOVERS = 100;
/** This many of them are the oldest, whose expired sagas a short-lived worker would otherwise never reach. */
const OLDEST_TAKEOVERS = 20;
/** How long a worker that closes before its first heartbeat may prune. */
const PRUNE_AT_CLOSE_MS = 1_000;
/** The pause before a read that a compaction has interrupted starts again. */
const REREAD_MS = 50;
/**
 * For this many heartbeats after it was wrongly declared dead, a worker takes over only from those
 * that are long gone. The step that blocked it may now be blocking its heir, and taking the saga
 * back would discard every attempt.
 */
const PATIENT_HEARTBEATS = 30;
/** A worker is stuck once this many of its heartbeats are unread, and it has read none for this long. */
const STUCK_HEARTBEATS = 4;
const STUCK_MS = 5_000;

export class Membership<Tx> implements Ownership {
  readonly #options: MembershipOptions<Tx>;
  readonly #closing = new AbortController();
  readonly #closed = new AbortController();
  #members: WorkerLiveness;
  /** The position of the last record that `#members` reflects. */
  #position = 0;
  /** The position of this worker's last takeover. */
  #takeoverPosition = 0;
  readonly #past: PastWorkers<Tx>;
  /** The outdated workers that this one has warned of. */
  readonly #reported = new Set<string>();
  /** The workers that this one scanned for or saw alive, when it last reported a change. */
  #lastView = '';
  #following: Promise<void> | undefined;
  /** Whether a check for deleted owners is in progress. */
  #isRestoring = false;
  #timer: Timer | undefined;
  #heartbeats = 0;
  /** The number of definitions in this worker's last join record. */
  #announced = 0;
  /** The heartbeat count up to which this worker is slow to suspect others. */
  #patientUntil = 0;
  /** When this worker last read its own heartbeat, by the monotonic clock. */
  #renewedAtMs = 0;
  /** The heartbeats that it has appended since. */
  #unreadHeartbeats = 0;
  /** Whether a step is waiting for the next heartbeat. */
  #isStalled = false;

  constructor(options: MembershipOptions<Tx>) {
    this.#options = options;
    this.#past = new PastWorkers(options);
    this.#members = new WorkerLiveness('', options.sagas(), options.leaseMs / 3);
  }

  get name(): string {
    return this.#members.self;
  }

  get names(): readonly string[] {
    return this.#members.names;
  }

  get scanned(): readonly string[] {
    return this.#members.scanned;
  }

  get peers(): WorkerLiveness['peers'] {
    return this.#members.peers;
  }

  /**
   * After a blocked event loop or a partition, another worker may have taken over. The margin also
   * lets a heartbeat through when many steps each block briefly.
   */
  holdsLease(): boolean {
    const { clock, leaseMs } = this.#options;
    if (clock.monotonic() - this.#renewedAtMs > (leaseMs * 2) / 3) this.#isStalled = true;
    return !this.#isStalled;
  }

  workersWith(saga: string): readonly string[] {
    return this.#members.workersWith(saga);
  }

  isLongGone(owner: string | undefined): boolean {
    return this.#members.isLongGone(owner ?? '');
  }

  admits(owner: string): boolean {
    // A deleted worker starts no step at all, so its heir must not count one as interrupted.
    const isUnknown = !owner.startsWith(QUEUE) && this.#members.isUnknown(owner);
    return isUnknown || this.#members.admits(owner);
  }

  isOutdated(name: string): boolean {
    return this.#members.isOutdated(name);
  }

  minRetentionMs(owner: string): number {
    const others = this.#members.otherRetentionsFor(owner);
    return Math.max(0, ...others.map((each) => each ?? DEFAULT_RETENTION_MS));
  }

  /** The queue is recorded as a worker that had this one definition and has left. */
  async queueFor(saga: string): Promise<string> {
    const name = QUEUE + saga;
    const records = [
      { type: 'joined', id: 'joined', data: { sagas: [saga] } },
      { type: 'left', id: 'left', data: {} },
    ];
    await this.#options.journal.append([{ stream: workerStreamOf(name), records }]);
    return name;
  }

  async join(): Promise<void> {
    await this.#enrol();
    await new Promise<void>((resolve) => {
      this.#following = this.#follow(resolve);
    });
    this.#scheduleHeartbeat();
  }

  currentOwnerOf({ owner, definition }: Owned): string | undefined {
    // After a rejoin the view is empty until it has caught up, which proves nobody dead.
    const current = this.#members.hasJoined
      ? owner && this.#members.currentOwnerOf(owner, titleOf(definition))
      : owner;
    return current === this.name ? undefined : current;
  }

  notificationFor(id: string, saga: Owned, isForInbox = false): StreamWrite | undefined {
    const current = this.currentOwnerOf(saga);
    // Without a view, the owner's stream may be gone. Its scan finds the saga instead.
    if (current === undefined || !this.#members.hasJoined) return undefined;
    const records = [{ type: 'told', data: isForInbox ? { id, inbox: true } : { id } }];
    return { stream: workerStreamOf(current), expectedVersion: 'exists', records };
  }

  ranUntilMs(owner: string | undefined): number {
    if (owner !== undefined && this.#members.isIdle(owner)) return NOTHING_INTERRUPTED;
    return this.#members.heardAtMs(owner!) ?? Math.floor(this.#options.clock.now());
  }

  async close(isCutOff: boolean, shutdown: Shutdown): Promise<void> {
    this.#closing.abort();
    this.#timer?.cancel();
    await shutdown.wait(this.#following);
    if (!shutdown.aborted.aborted) await this.#leave(isCutOff, shutdown);
    if (this.#heartbeats === 0 && this.#takeoverPosition > 0 && !shutdown.givenUp.aborted) {
      await shutdown.wait(this.#pruneAtClose().catch(this.#options.onError));
    }
    this.#closed.abort();
  }

  /** A worker prunes at its heartbeats, and a cron job ends before the first. */
  async #pruneAtClose(): Promise<void> {
    const { journal, onChange } = this.#options;
    const { signal } = this.#closed;
    // The journal has not even taken the record that this worker has left.
    if (signal.aborted) return;
    if (this.#position < this.#takeoverPosition) {
      for await (const page of journal.read({ category: WORKERS, after: this.#position, signal })) {
        for (const record of page) this.#applyRecord(this.#members, record);
      }
      onChange();
    }
    await this.#past.prune(this.#members, { withinMs: PRUNE_AT_CLOSE_MS, signal });
  }

  async #leave(isCutOff: boolean, shutdown: Shutdown): Promise<void> {
    // Best effort, with a timeout: without this record the others wait for the lease to expire.
    const { clock, onError } = this.#options;
    const timer = clock.setTimer(RETRY_MS, () => this.#closed.abort());
    await shutdown.waitUnlessAborted(this.#publish({ type: 'left', isCutOff }).catch(onError));
    timer.cancel();
  }

  /** Joins under a new name. After a failure the old name stays, so that the caller tries again. */
  async #enrol(): Promise<void> {
    const { newName, leaseMs } = this.#options;
    const name = await newName();
    const sagas = this.#options.sagas();
    const records = [{ type: 'joined', data: { sagas, ...this.#settings } }];
    await this.#append([{ stream: workerStreamOf(name), expectedVersion: 0, records }]);
    this.#members = new WorkerLiveness(name, sagas, leaseMs / 3);
    this.#announced = sagas.length;
  }

  /** What a join record tells the others, besides the definitions. */
  get #settings(): typeof ABILITIES & { readonly leaseMs: number; readonly retentionMs: number } {
    const { leaseMs, retentionMs } = this.#options;
    // JSON has no infinity.
    return { ...ABILITIES, leaseMs, retentionMs: Math.min(retentionMs, Number.MAX_SAFE_INTEGER) };
  }

  async #publish({ type, ...data }: MemberEvent): Promise<void> {
    const stream = workerStreamOf(this.name);
    const write = { stream, expectedVersion: 'exists', records: [{ type, data }] } as const;
    await this.#append([write]);
  }

  /** Without the signal, the journal's own `close` would wait for a heartbeat as for a user's write. */
  #append(writes: readonly StreamWrite[]): Promise<Appended> {
    return this.#options.journal.append(writes, { signal: this.#closed.signal });
  }

  /**
   * Whether this worker can append but not read, as on a Raft member that was removed. It can run no
   * step, so it sends no heartbeat until it reads again, and the others take its sagas over.
   */
  get #isStuck(): boolean {
    const unreadMs = this.#options.clock.monotonic() - this.#renewedAtMs;
    return this.#unreadHeartbeats >= STUCK_HEARTBEATS && unreadMs >= STUCK_MS;
  }

  #scheduleHeartbeat(): void {
    const { clock, leaseMs, onError } = this.#options;
    // Three heartbeats per lease, which `MISSED` in worker-liveness.ts relies on.
    this.#timer = clock.setTimer(leaseMs / 3, async () => {
      if (this.#isStuck) return this.#scheduleHeartbeat();
      try {
        this.#heartbeats += 1;
        const endsPeriod = this.#heartbeats % PRUNE_EVERY === 0;
        const sagas = this.#options.sagas();
        const joins = endsPeriod || sagas.length > this.#announced;
        await this.#publish(
          joins ? { type: 'joined', sagas, ...this.#settings } : { type: 'alive' },
        );
        this.#announced = sagas.length;
        this.#unreadHeartbeats += 1;

        // Notifications are not enough to find every due saga. A worker with an outdated view
        // notifies a former owner or none, and one that was wrongly declared dead may have started
        // sagas before it noticed.
        if (sagas.length > 0 || this.scanned.length > 1) this.#options.onChange();
        // Once per lease. Short-lived workers check too, so this begins with the first heartbeat.
        if (sagas.length > 0 && this.#heartbeats % 3 === 1) void this.#restoreOwners();
        await this.#prune(endsPeriod);
      } catch (error) {
        // After a conflict, the consumer loop reads what has changed, such as this stream's deletion.
        if (!isConflict(error) && !this.#closing.signal.aborted) onError(error);
      }
      if (!this.#closing.signal.aborted) this.#scheduleHeartbeat();
    });
  }

  /** @param isFull whether a period of `PRUNE_EVERY` heartbeats has ended */
  async #prune(isFull: boolean): Promise<void> {
    const { journal, leaseMs } = this.#options;
    const { signal } = this.#closing;
    if (isFull)
      await journal.retain(workerStreamOf(this.name), { maxAgeMs: KEPT_LEASES * leaseMs });
    // The next heartbeat waits for this call, so a backlog must not use up the lease.
    await this.#past.prune(this.#members, { withinMs: leaseMs / 6, signal, isFull });
  }

  /** Runs beside the heartbeats, which a slow query of the index must not delay. */
  async #restoreOwners(): Promise<void> {
    const { signal } = this.#closing;
    if (this.#isRestoring || signal.aborted) return;
    this.#isRestoring = true;
    try {
      await restoreDeletedOwners(this.#options, (name) => this.#members.has(name), signal);
    } catch (error) {
      // Closing interrupts the check, which the other workers repeat.
      if (!signal.aborted) this.#options.onError(error);
    }
    this.#isRestoring = false;
  }

  async #follow(onJoined: () => void): Promise<void> {
    const { clock, onError } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        if (this.#members.isDisplaced) {
          this.#patientUntil = this.#heartbeats + PATIENT_HEARTBEATS;
          await this.#enrol();
        }
        await this.#readUntilDisplaced(onJoined);
      } catch (error) {
        if (signal.aborted) return;
        // A stream was compacted ahead of this read, which only has to start again.
        if (!isRemoved(error)) onError(error);
        await waitUnless(signal, sleep(clock, isRemoved(error) ? REREAD_MS : RETRY_MS, signal));
      }
    }
  }

  /**
   * Reads from the beginning, because the category is small and the last view may have a gap. That
   * view stays in use until the new one has caught up: in a partial view, live workers look dead.
   */
  async #readUntilDisplaced(onJoined: () => void): Promise<void> {
    const { journal, sagas, leaseMs } = this.#options;
    const { signal } = this.#closing;
    const members = new WorkerLiveness(this.name, sagas(), leaseMs / 3);
    for await (const page of journal.read({ category: WORKERS, follow: true, signal })) {
      for (const record of page) this.#applyRecord(members, record);
      const position = page.at(-1)?.position ?? 0;
      if (position < this.#position) continue;
      this.#members = members;
      this.#position = position;

      if (members.hasJoined) onJoined();
      if (members.isDisplaced) return;
      if (!members.hasJoined) continue;
      if (page.some((record) => this.#isOwnHeartbeat(record))) this.#renew();
      this.#notifyChange();
      await this.#takeOverOrphans();
    }
  }

  #applyRecord(members: WorkerLiveness, record: JournalRecord): void {
    const { stream, type, data, version, recordedAt } = record;
    // The inverse of `workerStreamOf`.
    const name = stream.slice(WORKERS.length + 1);
    const event = { type, ...(data as object) } as MemberEvent;
    members.apply(name, event, version, recordedAt);

    if (event.type === 'told' && name === this.name && !this.#closing.signal.aborted) {
      this.#options.onNotified(event.id, !!event.inbox);
    }
    if (type === 'alive' && members.hasJoined && members.isOutdated(name)) {
      this.#reportOutdated(name);
    }
  }

  #reportOutdated(outdated: string): void {
    const message = `the saga worker '${outdated}' is older than 0.8.0, and cannot read the signals of this release; stop it, or upgrade it to 0.8.0`;
    if (!this.#reported.has(outdated)) this.#options.report(message);
    this.#reported.add(outdated);
    this.#options.onError(new Error(message));
  }

  #isOwnHeartbeat({ stream, type }: JournalRecord): boolean {
    return stream === workerStreamOf(this.name) && (type === 'alive' || type === 'joined');
  }

  #renew(): void {
    this.#unreadHeartbeats = 0;
    this.#renewedAtMs = this.#options.clock.monotonic();
    if (!this.#isStalled) return;
    this.#isStalled = false;
    this.#options.onChange();
  }

  #notifyChange(): void {
    const names = [...this.scanned, ...this.peers.map(({ name }) => name)].join();
    if (names === this.#lastView) return;
    this.#lastView = names;
    this.#options.onChange();
  }

  /**
   * A dead worker leaves behind all the workers that it had inherited, so one append takes over many.
   * Whether it succeeds or conflicts, the category then has a record that this worker has not read.
   * Reading it repeats this call for the orphans that remain.
   */
  async #takeOverOrphans(): Promise<void> {
    const records = [{ type: 'inherited', data: { by: this.name } }];
    const isPatient = this.#heartbeats < this.#patientUntil;
    const orphans = this.#members
      .orphans()
      .filter(({ name }) => !isPatient || this.#members.isIdle(name) || this.isLongGone(name))
      .sort((a, b) => this.#members.heardAtMs(a.name)! - this.#members.heardAtMs(b.name)!);
    // The latest workers most likely have unfinished sagas. Those in the middle wait for the next append.
    orphans.splice(OLDEST_TAKEOVERS, orphans.length - MAX_TAKEOVERS);
    const writes = orphans.map(({ name, version }) => ({
      stream: workerStreamOf(name),
      expectedVersion: version,
      records,
    }));
    if (writes.length === 0) return;
    try {
      this.#takeoverPosition = (await this.#append(writes)).position;
    } catch (error) {
      // Another worker took over first, or a suspected worker is alive.
      if (!isConflict(error)) throw error;
    }
  }
}
