/**
 * Keys with versions, leases and watchers: what locks, elections, registries and whole key-value
 * stores are made of.
 *
 * A key's version is the log index of the entry that wrote it, so versions of all keys grow with
 * time: a version serves as a fencing token. Several operations take effect together or not at all,
 * each under a condition if it has one.
 *
 * A lease is kept alive by its holder and goes, with its keys, when that has not happened for its
 * time. Time is part of the log: whoever leads says how much has passed by its own clock
 * (lease-clock.ts), so clocks need not agree, every member lets a lease go at the same entry, and a
 * change of leaders only makes leases longer.
 *
 * Invariant: what a command does depends on the keys, the command and its index alone, and a
 * command that cannot be read is answered, alike by every member: none of them stops for it.
 *
 * Cost: a put without a condition reads nothing as long as no key hangs on a lease, and copies its
 * value once; conditions, deletes, and puts while keys hang on leases look at the former record.
 * Letting a lease go costs a deletion for each of its keys.
 */

import type { Clock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  flag,
  integer,
  required,
} from '@ds/internal';
import type { KeyValueStore, Transaction } from '@ds/storage';
import { Listeners, type Unsubscribe } from '@ds/transport';
import type { CommittedEntry } from '../log/entry.ts';
import type { RaftNode } from '../node/node.ts';
import {
  KeyValueMachine,
  type KvStateMachine,
  type KvStateMachineSnapshot,
} from '../state-machine/kv-state-machine.ts';
import type { ApplyResult } from '../state-machine/state-machine.ts';
import type { WriteSet } from '../state-machine/write-set.ts';
import { store as storeKind } from '../validators.ts';
import { type DecodedCommand, decodeCommand, MAX_KEY_BYTES } from './command-codec.ts';
import { LeaseClock } from './lease-clock.ts';
import { decodeLeaseTotals } from './lease-table.ts';
import { type CoordinationEvent, CoordinationMap } from './map.ts';
import { type CoordinationReader, type EntriesOptions, entriesIn, lookupIn } from './reader.ts';
import {
  type CoordinationRecord,
  EXPIRY_KEY_BYTES,
  KEY_OVERHEAD_BYTES,
  LEASE_TOTALS_KEY,
} from './records.ts';
import { type CoordinationResult, encodeResult } from './results.ts';
import { bytesOf, type Text } from './text.ts';

export interface CoordinationMachineOptions {
  /** Belongs to the machine. */
  readonly store: KeyValueStore;
  /** The same on every member. @default 10000 */
  readonly maxSessions?: number;
  /** The same on every member. @default 10000 */
  readonly maxLeases?: number;
  /**
   * Of all leases together; the same on every member. A lease goes with all its keys in one step,
   * which takes some 10 us for each. @default 10000
   */
  readonly maxLeasedKeys?: number;
  /**
   * Longer keys are refused; the same on every member. The store has to take 10 bytes more.
   * @default 1024, the most that is possible
   */
  readonly maxKeyBytes?: number;
  /** Whether events have `grownBytes`; every put then looks at what was there. @default false */
  readonly countsBytes?: boolean;
  /**
   * Keeps something else beside the keys, such as a journal: it gets the commands of the kind
   * `'apply'`. As that of `openKvStateMachine`; the keys that it writes begin with a zero byte.
   */
  readonly apply?: (transaction: Transaction, command: Uint8Array) => Uint8Array;
}

/** Reads the keys as this member has them; for what is newest call `readIndex` first. */
export interface CoordinationMachine extends KvStateMachine, CoordinationReader {
  /** Calls `listener` for every change of a key that begins with `prefix`, in order, once. */
  watch(listener: (event: CoordinationEvent) => void, prefix?: Text): Unsubscribe;
  /** Leases that there are. */
  readonly leases: number;
  snapshot(): CoordinationSnapshot;
}

/** All keys as they were after `index`, until released. */
export interface CoordinationSnapshot extends KvStateMachineSnapshot, CoordinationReader {}

const NOTHING = new Uint8Array(0);

/** Opens the machine that `store` holds, or an empty one. The store stays open when it closes. */
export async function openCoordinationMachine(
  options: CoordinationMachineOptions,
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
  maxKeyBytes: integer(1, MAX_KEY_BYTES),
  countsBytes: flag,
  apply: callable,
};

class Coordinator extends KeyValueMachine implements CoordinationMachine {
  readonly #watchers = new Listeners<[event: CoordinationEvent]>();
  readonly #map: CoordinationMap;
  readonly #hasApply: boolean;
  #leaseClock: LeaseClock | undefined;

  constructor(options: CoordinationMachineOptions) {
    const { store, maxSessions = 10_000, maxKeyBytes = MAX_KEY_BYTES, apply } = options;
    const { maxLeases = 10_000, maxLeasedKeys = 10_000, countsBytes = false } = options;
    super({
      store,
      maxSessions,
      maxKeyBytes: Math.max(maxKeyBytes + KEY_OVERHEAD_BYTES, EXPIRY_KEY_BYTES),
      apply: apply ?? (() => NOTHING),
    });
    this.#map = new CoordinationMap({ maxLeases, maxLeasedKeys, maxKeyBytes, countsBytes });
    this.#hasApply = apply !== undefined;
  }

  opened(node: RaftNode, clock: Clock): void {
    this.#leaseClock = new LeaseClock({ node, clock, leases: () => this.leases });
  }

  get leases(): number {
    return decodeLeaseTotals(this.get(LEASE_TOTALS_KEY)).leases;
  }

  lookup(key: Text): CoordinationRecord | undefined {
    return lookupIn(this, key);
  }

  entries(prefix?: Text, options?: EntriesOptions): ReturnType<CoordinationReader['entries']> {
    return entriesIn(this, prefix, options);
  }

  watch(listener: (event: CoordinationEvent) => void, begin: Text = NOTHING): Unsubscribe {
    argument('watch: the listener', listener, callable);
    const prefix = bytesOf('watch: the prefix', begin);
    return this.#watchers.add((event) => {
      if (event.type === 'reset' || startsWith(event.key, prefix)) listener(event);
    });
  }

  override snapshot(): CoordinationSnapshot {
    const snapshot = super.snapshot();
    return {
      ...snapshot,
      lookup: (key) => lookupIn(snapshot, key),
      entries: (prefix, options) => entriesIn(snapshot, prefix, options),
    };
  }

  override async apply(
    entries: readonly CommittedEntry[],
    areOwn?: boolean,
  ): Promise<readonly ApplyResult[]> {
    const results = await super.apply(entries, areOwn);
    // Only now do reads show what the events tell.
    const events = this.#map.takeEvents();
    if (this.#watchers.size > 0) for (const event of events) this.#watchers.emit(event);
    return results;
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

/** The same for the machine's own `apply`, which cannot write to the keys above. */
function guardReservedKeys(transaction: Transaction): Transaction {
  const own = (key: Uint8Array): Uint8Array => {
    if (key[0] === 0) return key;
    throw new RangeError('apply: the keys that it writes have to begin with a zero byte');
  };
  return {
    get: (key) => transaction.get(key),
    range: (bounds) => transaction.range(bounds),
    put: (key, value) => transaction.put(own(key), value),
    delete: (key) => transaction.delete(own(key)),
  };
}

function startsWith(key: Uint8Array, prefix: Uint8Array): boolean {
  return prefix.every((byte, i) => key[i] === byte);
}
