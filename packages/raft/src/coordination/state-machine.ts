/**
 * Coordination state machine: versioned keys, leases and watchers, for building locks, elections,
 * registries and key-value stores.
 *
 * A key's version is the log index of the entry that wrote it. Versions therefore increase across
 * all keys and serve as fencing tokens. A batch of operations is atomic, and each operation may
 * have a condition.
 *
 * A lease that is not renewed within its TTL expires, and its keys are deleted. Time advances
 * through the log, by the leader's clock (lease-clock.ts). So clocks need not be synchronized, all
 * members expire a lease at the same entry, and a leader change can only extend leases.
 *
 * Invariant: a command's effect depends only on the state, the command and its index. A malformed
 * command gets the same result on every member and stops none of them.
 *
 * Cost: an unconditional put copies its value once, and reads nothing while no key has a lease.
 * Conditions, deletes and other puts read the old record. Expiry costs one delete per key.
 */

import type { Clock } from '@ds/clock';
import {
  argument,
  byteStore,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  number,
  object,
  required,
} from '@ds/internal';
import type { KeyValueStore, Transaction, WithTypedView } from '@ds/storage';
import type { Unsubscribe } from '@ds/transport';
import { Listeners } from '@ds/transport/internal';
import type { Configuration } from '../configuration/configuration.ts';
import { decodeConfiguration } from '../configuration/configuration-codec.ts';
import type { RaftNode } from '../interfaces/node.ts';
import type { ApplyResult } from '../interfaces/state-machine.ts';
import type { CommittedEntry } from '../log/entry.ts';
import {
  KeyValueMachine,
  type KvStateMachine,
  type KvStateMachineSnapshot,
} from '../state-machine/kv-state-machine.ts';
import type { WriteSet } from '../state-machine/write-set.ts';
import { store as storeKind } from '../validators.ts';
import {
  APPLY_HEADER,
  type DecodedCommand,
  decodeCommand,
  MAX_KEY_BYTES,
} from './command-codec.ts';
import { LeaseClock } from './lease-clock.ts';
import { decodeLeaseTotals, type SecondAllowance } from './lease-table.ts';
import { type CoordinationEvent, CoordinationMap } from './map.ts';
import { type CoordinationReader, entriesIn, lookupIn, prefixOf } from './reader.ts';
import {
  attachedTo,
  type CoordinationRecord,
  decodeNumbers,
  EXPIRY_KEY_BYTES,
  KEY_OVERHEAD_BYTES,
  LEASE_TOTALS_KEY,
  numbered,
  SPACE,
} from './records.ts';
import { type CoordinationResult, encodeResult } from './results.ts';
import { bytesOf, type Text } from './text.ts';
import { WatchIndex } from './watch-index.ts';

/** Options of {@link openCoordinationMachine}. */
export interface CoordinationMachineOptions {
  /** Must be used by this state machine only. */
  readonly store: KeyValueStore;
  /** Maximum client sessions. Must be equal on all members. @default 10000 */
  readonly maxSessions?: number;
  /** Maximum live leases. Must be equal on all members. @default 10000 */
  readonly maxLeases?: number;
  /**
   * Maximum keys attached to all leases together. Must be equal on all members. A lease's keys are
   * deleted in one step, at about 10 us each. @default 10000
   */
  readonly maxLeasedKeys?: number;
  /**
   * Separate limits for the leased keys under a prefix. To add it to a running group, restart every
   * member with it, and only then write its `enabledBy` key. @default none
   */
  readonly secondAllowance?: SecondAllowance<Text>;
  /**
   * Maximum key length. Must be equal on all members. The store must accept keys that are 10 bytes
   * longer.
   * @default 1024, the upper limit
   */
  readonly maxKeyBytes?: number;
  /** Adds `grownBytes` to events, at the cost of one read per put. @default false */
  readonly countsBytes?: boolean;
  /** As in `openKvStateMachine`. @default 0 */
  readonly writeBackMs?: number;
  /**
   * Handles commands of kind `'apply'`, to keep other state (such as a journal) beside the keys.
   * Same contract as in `openKvStateMachine`. Keys that it writes must start with a zero byte.
   */
  readonly apply?: (transaction: Transaction, command: Uint8Array) => Uint8Array;
  /** Whether a command for `apply` does so much work that it should end its batch. @default none does */
  readonly isCostly?: (command: Uint8Array) => boolean;
  /**
   * Whether a command is admitted while the disks are full, as deletions of keys are. Such commands
   * use up a small reserve, so they must be rare or free space.
   * @default no other command is
   */
  readonly isDeletion?: (command: Uint8Array) => boolean;
}

/** Reads return this member's local state. For a linearizable read, await `readIndex` first. */
export interface CoordinationMachine extends KvStateMachine, CoordinationReader {
  /** Calls `listener` once, in order, for every change of a key that starts with `prefix`. */
  watch(listener: (event: CoordinationEvent) => void, ...prefix: [] | [prefix: Text]): Unsubscribe;
  /**
   * Calls `listener` for every applied change of the membership, with the index of its entry.
   * @private
   */
  watchConfiguration(listener: (index: number, configuration: Configuration) => void): Unsubscribe;
  /** Number of live leases. */
  readonly leases: number;
  /** The TTL with which a live lease was granted. */
  ttlOf(lease: number): number | undefined;
  /** The keys that are attached to a lease. */
  keysOf(lease: number): Uint8Array[];
  /** Takes a consistent snapshot of the keys. Call its `release()` when done. */
  snapshot(): CoordinationSnapshot;
}

/** A read-only view of the keys as of `index`, valid until released. */
export interface CoordinationSnapshot extends KvStateMachineSnapshot, CoordinationReader {}

const NOTHING = new Uint8Array(0);

/**
 * Opens a state machine of versioned keys, with leases and watchers, in `store`. A key's version is
 * the log index of its last write. Closing the machine leaves the store open.
 */
export async function openCoordinationMachine(
  options: WithTypedView<CoordinationMachineOptions>,
): Promise<CoordinationMachine> {
  checkOptions('openCoordinationMachine', options, FIELDS);
  const machine = new Coordinator(options);
  await machine.recover();
  return machine;
}

const FIELDS: Fields<CoordinationMachineOptions> = {
  store: required(storeKind),
  maxSessions: integer(1),
  maxLeases: integer(1),
  maxLeasedKeys: integer(1),
  secondAllowance: object('{ prefix, enabledBy }'),
  maxKeyBytes: integer(1, MAX_KEY_BYTES),
  countsBytes: flag,
  writeBackMs: number(0),
  isCostly: callable,
  isDeletion: callable,
  apply: callable,
};

class Coordinator extends KeyValueMachine implements CoordinationMachine {
  readonly #watchers = new WatchIndex();
  readonly #configurationWatchers = new Listeners<[index: number, configuration: Configuration]>();
  readonly #map: CoordinationMap;
  readonly #hasApply: boolean;
  readonly #isCostly: CoordinationMachineOptions['isCostly'];
  #leaseClock: LeaseClock | undefined;

  constructor(options: WithTypedView<CoordinationMachineOptions>) {
    const { store, maxSessions = 10_000, maxKeyBytes = MAX_KEY_BYTES, apply } = options;
    const { maxLeases = 10_000, maxLeasedKeys = 10_000, countsBytes = false } = options;
    super({
      store: byteStore(store),
      maxSessions,
      maxKeyBytes: Math.max(maxKeyBytes + KEY_OVERHEAD_BYTES, EXPIRY_KEY_BYTES),
      writeBackMs: options.writeBackMs ?? 0,
      apply: apply ?? (() => NOTHING),
      ...(options.isDeletion && { isDeletion: options.isDeletion }),
    });
    const secondAllowance = options.secondAllowance && {
      prefix: new Uint8Array(bytesOf('secondAllowance.prefix', options.secondAllowance.prefix)),
      enabledBy: new Uint8Array(
        bytesOf('secondAllowance.enabledBy', options.secondAllowance.enabledBy),
      ),
    };
    this.#map = new CoordinationMap({
      maxLeases,
      maxLeasedKeys,
      secondAllowance,
      maxKeyBytes,
      countsBytes,
    });
    this.#isCostly = options.isCostly;
    this.#hasApply = apply !== undefined;
  }

  override opened(node: RaftNode, clock: Clock): void {
    super.opened(node, clock);
    this.#leaseClock = new LeaseClock({ node, clock, leases: () => this.leases });
  }

  get leases(): number {
    return decodeLeaseTotals(this.get(LEASE_TOTALS_KEY)).leases;
  }

  ttlOf(lease: number): number | undefined {
    argument('ttlOf: the lease', lease, integer(0));
    const stored = this.get(numbered(SPACE.lease, lease));
    return stored && decodeNumbers(stored)[0];
  }

  keysOf(lease: number): Uint8Array[] {
    argument('keysOf: the lease', lease, integer(0));
    return Array.from(this.range(attachedTo(lease)), ({ key }) => key.slice(KEY_OVERHEAD_BYTES));
  }

  lookup(key: Text): CoordinationRecord | undefined {
    return lookupIn(this, key);
  }

  entries(
    ...selection: Parameters<CoordinationReader['entries']>
  ): ReturnType<CoordinationReader['entries']> {
    return entriesIn(this, selection);
  }

  watch(listener: (event: CoordinationEvent) => void, ...prefix: [] | [Text]): Unsubscribe {
    argument('watch: the listener', listener, callable);
    return this.#watchers.add(prefixOf('watch', prefix), listener);
  }

  watchConfiguration(listener: (index: number, configuration: Configuration) => void): Unsubscribe {
    return this.#configurationWatchers.add(listener);
  }

  override snapshot(): CoordinationSnapshot {
    const snapshot = super.snapshot();
    return {
      ...snapshot,
      lookup: (key) => lookupIn(snapshot, key),
      entries: (...selection) => entriesIn(snapshot, selection),
    };
  }

  override async apply(
    entries: readonly CommittedEntry[],
    areOwn?: boolean,
  ): Promise<readonly ApplyResult[]> {
    const results = await super.apply(entries, areOwn);
    // Emit only after the write, so that a listener's reads reflect the events.
    const events = this.#map.takeEvents();
    for (const event of events) this.#watchers.emit(event);
    if (this.#configurationWatchers.size === 0) return results;
    for (const { kind, index, command } of entries) {
      if (kind !== 'configuration') continue;
      this.#configurationWatchers.emit(index, decodeConfiguration(command));
    }
    return results;
  }

  isCostly(bytes: Uint8Array): boolean {
    if (this.#isCostly === undefined || bytes[0] !== APPLY_HEADER) return false;
    const command = decodeCommand(bytes);
    return command?.kind === 'apply' && this.#isCostly(command.command);
  }

  override isDeletion(bytes: Uint8Array): boolean {
    if (super.isDeletion(bytes)) return true;
    const command = decodeCommand(bytes);
    if (command?.kind !== 'batch') return command?.kind === 'revoke';
    return command.operations.every(({ type }) => type !== 'put');
  }

  protected override perform(entry: CommittedEntry, changes: WriteSet): Uint8Array {
    const command = decodeCommand(entry.command);
    return encodeResult(
      command?.kind === 'apply'
        ? this.#applyOwn(entry, command, changes)
        : this.#map.take(changes, entry.index, command),
    );
  }

  #applyOwn(
    entry: CommittedEntry,
    { command, check }: DecodedCommand & { kind: 'apply' },
    changes: WriteSet,
  ): CoordinationResult {
    if (!this.#hasApply) return { status: 'malformed', number: 0 };
    const refusal = check && this.#map.refusal(changes, [check]);
    if (refusal) return refusal;
    const result = this.callApply({ ...entry, command }, guardReservedKeys(changes));
    return { status: 'ok', number: entry.index, result };
  }

  protected override startOver(): void {
    super.startOver();
    this.#map.startOver();
  }

  override async restore(...snapshot: Parameters<KeyValueMachine['restore']>): Promise<void> {
    await super.restore(...snapshot);
    this.#watchers.emit({ type: 'reset' });
  }

  override close(): Promise<void> {
    this.#leaseClock?.close();
    return super.close();
  }
}

/** Wraps a transaction so that the user's `apply` cannot write to the coordination keys. */
function guardReservedKeys(transaction: Transaction): Transaction {
  const own = (key: Uint8Array): Uint8Array => {
    if (key[0] === 0) return key;
    throw new RangeError('apply: keys that it writes must begin with a zero byte');
  };
  return {
    get: (key) => transaction.get(key),
    range: (bounds) => transaction.range(bounds),
    put: (key, value) => transaction.put(own(key), value),
    delete: (key) => transaction.delete(own(key)),
  };
}
