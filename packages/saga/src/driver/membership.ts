/**
 * This program among those that share the journal: it says that it is alive, hears of the others,
 * and inherits the sagas of those that are not. See `core/worker-liveness.ts`.
 */
import type { Clock, Timer } from '@ds/clock';
import type { Journal, Recorded, StreamWrite } from '@ds/journal';
import { type MemberEvent, WorkerLiveness } from '../core/worker-liveness.ts';
import { RETRY_MS } from './constants.ts';
import { isConflict } from './history-store.ts';

export interface MembershipOptions<Tx> {
  readonly journal: Journal<Tx>;
  readonly clock: Clock;
  /** After so long without a word a program is taken for dead. */
  readonly leaseMs: number;
  /** The definitions that this program works with. */
  readonly sagas: readonly string[];
  /** A name that no program has had. */
  readonly newName: () => Promise<string>;
  /** It looks after the sagas of other programs than before, or has another name. */
  readonly onChange: () => void;
  /** Somebody else has added to the history of a saga that this program looks after. */
  readonly onTold: (id: string) => void;
  /** Whether any saga still belongs to the program of this name. */
  readonly isNeeded: (name: string) => Promise<boolean>;
  readonly onTrouble: (error: unknown) => void;
}

const CATEGORY = 'saga-program';
/** How many leases long it is kept what programs have said. */
const KEPT_LEASES = 20;
/** After how many words it introduces itself again, and clears away what is old. */
const CLEAR_EVERY = 30;

export class Membership<Tx> {
  readonly #options: MembershipOptions<Tx>;
  readonly #closing = new AbortController();
  #members: WorkerLiveness;
  /** When each program has last said that it is alive. */
  readonly #heardAtMs = new Map<string, number>();
  #names = '';
  #following: Promise<void> | undefined;
  #timer: Timer | undefined;
  #spoken = 0;

  constructor(options: MembershipOptions<Tx>) {
    this.#options = options;
    this.#members = new WorkerLiveness('', options.sagas);
  }

  get name(): string {
    return this.#members.self;
  }

  /** Those whose sagas this program looks after. */
  get names(): readonly string[] {
    return this.#members.names;
  }

  /** Resolves when it is known who else is there. */
  async join(): Promise<void> {
    await this.#enrol();
    await new Promise<void>((resolve) => {
      this.#following = this.#follow(resolve);
    });
    this.#speakLater();
  }

  /** Another program that looks after the sagas of this one; undefined when there is none. */
  currentOwnerOf(owner: string | undefined): string | undefined {
    const keeper = owner === undefined ? undefined : this.#members.currentOwnerOf(owner);
    return keeper === this.name ? undefined : keeper;
  }

  /** To be appended together with what was added to the saga. */
  notificationFor(keeper: string, id: string): StreamWrite {
    const records = [{ type: 'told', data: { id } }];
    return { stream: streamOf(keeper), expectedVersion: 'exists', records };
  }

  /** Until when another program may have run steps; -1 when it has let them all end. */
  ranUntilMs(owner: string | undefined): number {
    if (owner !== undefined && this.#members.isIdle(owner)) return -1;
    return this.#heardAtMs.get(owner!) ?? Math.floor(this.#options.clock.now());
  }

  /**
   * Leaves its sagas to the others, or to the next program that joins.
   * @param isCutOff whether steps are still running
   */
  async close(isCutOff: boolean): Promise<void> {
    this.#closing.abort();
    this.#timer?.cancel();
    await this.#following;
    // Who does not hear it finds out later, so this waits for no database that is away.
    const { clock, onTrouble } = this.#options;
    const patience = new AbortController();
    const timer = clock.setTimer(RETRY_MS, () => patience.abort());
    await this.#say({ type: 'left', isCutOff }, 'exists', patience.signal).catch(onTrouble);
    timer.cancel();
  }

  async #enrol(): Promise<void> {
    const { newName, sagas } = this.#options;
    this.#members = new WorkerLiveness(await newName(), sagas);
    await this.#say({ type: 'joined', sagas }, 0);
  }

  async #say(
    { type, ...data }: MemberEvent,
    expectedVersion: number | 'exists' = 'exists',
    signal?: AbortSignal,
  ): Promise<void> {
    const write = { stream: streamOf(this.name), expectedVersion, records: [{ type, data }] };
    await this.#options.journal.append([write], { signal });
  }

  #speakLater(): void {
    const { clock, leaseMs, onTrouble, sagas } = this.#options;
    this.#timer = clock.setTimer(leaseMs / 3, async () => {
      try {
        this.#spoken += 1;
        const isLong = this.#spoken % CLEAR_EVERY === 0;
        await this.#say(isLong ? { type: 'joined', sagas } : { type: 'alive' });
        if (isLong) await this.#clearAway();
        // One that is not dead after all may have left new ones, before it heard of that.
        if (this.names.length > 1) this.#options.onChange();
      } catch (error) {
        // A conflict says that this program was buried: it will hear of that.
        if (!isConflict(error)) onTrouble(error);
      }
      if (!this.#closing.signal.aborted) this.#speakLater();
    });
  }

  async #clearAway(): Promise<void> {
    const { journal, leaseMs, isNeeded } = this.#options;
    await journal.retain(streamOf(this.name), { maxAgeMs: KEPT_LEASES * leaseMs });
    for (const name of this.names) {
      if (name !== this.name && !(await isNeeded(name))) await journal.deleteStream(streamOf(name));
    }
  }

  async #follow(onJoined: () => void): Promise<void> {
    const { journal, clock, onTrouble, sagas } = this.#options;
    const { signal } = this.#closing;
    while (!signal.aborted) {
      try {
        if (this.#members.isDisplaced) await this.#enrol();
        // From the beginning: there is little, and what is known may have a gap.
        else this.#members = new WorkerLiveness(this.name, sagas);
        for await (const page of journal.read({ category: CATEGORY, follow: true, signal })) {
          for (const record of page) this.#hear(record);
          if (!this.#members.hasJoined) continue;
          onJoined();
          if (this.#members.isDisplaced) break;
          this.#tellOfChange();
          await this.#inherit();
        }
      } catch (error) {
        if (signal.aborted) return;
        onTrouble(error);
        await new Promise<void>((resolve) => clock.setTimer(RETRY_MS, resolve));
      }
    }
  }

  #hear({ stream, type, data, version, recordedAt }: Recorded): void {
    const name = stream.slice(CATEGORY.length + 1);
    const event = { type, ...(data as object) } as MemberEvent;
    this.#members.apply(name, event, version);
    if (type === 'alive' || type === 'joined') this.#heardAtMs.set(name, recordedAt);
    else if (type === '$deleted') this.#heardAtMs.delete(name);
    if (event.type === 'told' && name === this.name) this.#options.onTold(event.id);
  }

  #tellOfChange(): void {
    const names = this.names.join();
    if (names === this.#names) return;
    this.#names = names;
    this.#options.onChange();
  }

  async #inherit(): Promise<void> {
    const records = [{ type: 'inherited', data: { by: this.name } }];
    for (const { name, version } of this.#members.orphans()) {
      const write = { stream: streamOf(name), expectedVersion: version, records };
      try {
        await this.#options.journal.append([write]);
      } catch (error) {
        // Another program was quicker, or this one lives after all.
        if (!isConflict(error)) throw error;
      }
    }
  }
}

function streamOf(name: string): string {
  return `${CATEGORY}/${name}`;
}
