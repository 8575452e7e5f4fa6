/**
 * A member without a driver: a core, its log writes and its state machine. Its disk holds a prefix
 * of the writes, and a crash keeps at least those reported as durable.
 */
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { initialConfiguration } from '../../src/configuration/configuration.ts';
import { type CoreOptions, RaftCore } from '../../src/core/core.ts';
import type { RaftEvent, Ready, SequencedWrite } from '../../src/core/events.ts';
import { recoverMachine } from '../../src/driver/storage/recovery.ts';
import type { KvStateMachine } from '../../src/index.ts';
import { MemoryRaftLog } from '../../src/log/memory-log.ts';
import type { LogBase, LogWrite } from '../../src/log/raft-log.ts';
import { KeyValueMachine } from '../../src/state-machine/kv-state-machine.ts';
import { applyCommand } from '../simulation/kv-service.ts';

/** A planted bug of the driver, which a simulated member emulates. */
export interface Planted {
  /** Alters each write before it reaches the log. */
  readonly alterWrite?: (write: SequencedWrite) => SequencedWrite;
  /** Reports writes as durable before they are. */
  readonly syncsTooEarly?: boolean;
  /** Does not detect a host suspend. */
  readonly sleepsUnnoticed?: boolean;
}

export type Settings = Omit<
  CoreOptions,
  'self' | 'recovered' | 'appliedIndex' | 'nowMs' | 'random' | 'incarnation'
>;

export interface MemberOptions {
  readonly id: string;
  readonly voters: readonly string[];
  readonly planted: Planted;
  readonly settings: Settings;
  /** Its clock's reading now. */
  readonly now: () => number;
}

interface Staged {
  readonly base: LogBase;
  readonly chunks: readonly Uint8Array[];
}

const MAX_SESSIONS = 3;

export class SimulatedMember {
  core!: RaftCore;
  machine!: KvStateMachine;
  /** The log including unsynced writes. */
  log!: MemoryRaftLog;
  readonly #options: MemberOptions;
  readonly #store: KeyValueStore = new MemoryStore();
  /** Durable writes, and writes in flight. */
  readonly #written: LogWrite[];
  #pending: SequencedWrite[] = [];
  #arriving: Staged | undefined;
  #staged: Staged | undefined;
  #lives = 0;

  constructor(options: MemberOptions) {
    this.#options = options;
    const configuration = initialConfiguration(options.voters);
    this.#written = [{ reset: { index: 0, term: 0, configuration }, entries: [] }];
  }

  /** Whether a write is in flight. */
  get isWriting(): boolean {
    return this.#pending.length > 0;
  }

  /** Whether a snapshot has arrived that is not durable yet. */
  get isStaging(): boolean {
    return this.#arriving !== undefined;
  }

  get leaseReads(): boolean {
    return this.#options.settings.leaseReads;
  }

  get sleepsUnnoticed(): boolean {
    return this.#options.planted.sleepsUnnoticed === true;
  }

  /** Starts a new incarnation from the disk's contents. */
  async boot(kept = 0): Promise<void> {
    const { id, settings, now } = this.#options;
    this.#written.push(...this.#pending.splice(0, kept));
    this.#pending = [];
    this.#arriving = undefined;
    this.#lives += 1;
    this.log = new MemoryRaftLog();
    for (const write of this.#written) this.log.write(write);
    await this.#stageAgain();
    const machine = new KeyValueMachine({
      store: this.#store,
      apply: applyCommand,
      maxSessions: MAX_SESSIONS,
    });
    await machine.recover();
    this.machine = machine;
    const { base } = this.log.recovered();
    await recoverMachine(this.log, machine);
    const recovered = this.log.recovered();
    if (recovered.base.index > base.index) {
      const { configuration } = recovered.configurations[0]!;
      this.#written.push({ reset: { ...recovered.base, configuration }, entries: [] });
    }
    this.#staged = undefined;
    const { appliedIndex } = machine;
    // Leave space for each incarnation's read contexts.
    const incarnation = this.#lives * 2 ** 20;
    const life = { recovered, appliedIndex, nowMs: now(), random: 0, incarnation };
    this.core = new RaftCore({ ...settings, self: id, ...life });
  }

  step(event: RaftEvent): void {
    this.core.step(event);
  }

  ready(): Ready | undefined {
    return this.core.ready();
  }

  write(write: SequencedWrite): void {
    const { alterWrite = (same) => same, syncsTooEarly } = this.#options.planted;
    const altered = alterWrite(write);
    this.log.write(altered);
    this.#pending.push(altered);
    if (!syncsTooEarly) return;
    const { sequence, term, index } = write;
    this.step({ kind: 'persisted', sequence, term, index });
  }

  /** The oldest `count` writes are on disk. */
  persist(count: number): void {
    const done = this.#pending.splice(0, count);
    this.#written.push(...done);
    const last = done.at(-1);
    if (last === undefined || this.#options.planted.syncsTooEarly) return;
    const { sequence, term, index } = last;
    this.step({ kind: 'persisted', sequence, term, index });
  }

  /** Starts staging a snapshot, unless another is being staged. */
  stage(base: LogBase, chunks: readonly Uint8Array[]): void {
    if (this.core.isWanted(base)) this.#arriving ??= { base, chunks };
  }

  /** The snapshot that has arrived is durable. */
  finishStaging(): void {
    if (this.#arriving === undefined) return;
    this.#staged = this.#arriving;
    this.#arriving = undefined;
    this.step({ kind: 'staged', base: this.#staged.base });
  }

  async restore(): Promise<void> {
    if (this.#staged === undefined) return;
    const { base, chunks } = this.#staged;
    await this.machine.restore(base, chunks);
    this.#staged = undefined;
    this.step({ kind: 'restored', position: base });
  }

  discardStaged(): void {
    this.#staged = undefined;
  }

  async #stageAgain(): Promise<void> {
    if (this.#staged === undefined) return;
    const stage = this.log.stageSnapshot(this.#staged.base);
    for (const chunk of this.#staged.chunks) stage.append(chunk);
    await stage.finish();
  }
}
