/** Applies coordination commands to the keys and leases, and collects the watch events. */

import { byteString } from '@ds/internal';
import type { WriteSet } from '../state-machine/write-set.ts';
import type { Batch, Condition, DecodedCommand, DecodedOperation } from './command-codec.ts';
import { type LeaseLimits, LeaseTable } from './lease-table.ts';
import { type CoordinationRecord, decodeRecord, encodeRecord, recordKey } from './records.ts';
import type { CoordinationResult, Found } from './results.ts';

/**
 * A change of one key, or `'reset'` after a snapshot restore, when any key may have changed. Keys
 * and values are views of the command's bytes: copy them before retaining them.
 */
export type CoordinationEvent =
  | {
      readonly type: 'put';
      /** The key that changed. */
      readonly key: Uint8Array;
      /** Its new value and version. */
      readonly record: CoordinationRecord;
      /** Change in the total size of keys and values. Set only with `countsBytes`. */
      readonly grownBytes: number | undefined;
    }
  | {
      readonly type: 'delete';
      /** The key that changed. */
      readonly key: Uint8Array;
      /** The log index of the entry that deleted it. */
      readonly version: number;
      /** Change in the total size of keys and values. Set only with `countsBytes`. */
      readonly grownBytes: number | undefined;
    }
  | { readonly type: 'reset' };

export interface CoordinationMapOptions extends LeaseLimits {
  readonly maxKeyBytes: number;
  readonly countsBytes: boolean;
}

const MALFORMED: CoordinationResult = { status: 'malformed', number: 0 };
const NO_LEASE: CoordinationResult = { status: 'no-lease', number: 0 };
const TOO_MANY: CoordinationResult = { status: 'too-many-leases', number: 0 };

export class CoordinationMap {
  readonly #leases: LeaseTable;
  readonly #maxKeyBytes: number;
  readonly #countsBytes: boolean;
  /** Events of commands whose changes are not yet written to the store. */
  #events: CoordinationEvent[] = [];
  /** One-entry cache of the last record read; cleared by every write. */
  #seen: { readonly key: Uint8Array; readonly record: CoordinationRecord | undefined } | undefined;

  constructor(options: CoordinationMapOptions) {
    this.#leases = new LeaseTable(options);
    this.#maxKeyBytes = options.maxKeyBytes;
    this.#countsBytes = options.countsBytes;
  }

  /** Discards the events and cached totals of a batch that was not written. */
  startOver(): void {
    this.#events = [];
    this.#leases.forget();
  }

  /** Returns and clears the events collected since the last call. */
  takeEvents(): readonly CoordinationEvent[] {
    const events = this.#events;
    if (events.length > 0) this.#events = [];
    return events;
  }

  /** Applies the command of the entry at `index`. If it throws, its events are discarded. */
  take(
    changes: WriteSet,
    index: number,
    command: Exclude<DecodedCommand, { kind: 'apply' }> | undefined,
  ): CoordinationResult {
    const eventCount = this.#events.length;
    this.#seen = undefined;
    try {
      return command === undefined ? MALFORMED : this.#take(changes, index, command);
    } catch (error) {
      this.#events.length = eventCount;
      this.#leases.forget();
      throw error;
    }
  }

  #take(
    changes: WriteSet,
    index: number,
    command: Exclude<DecodedCommand, { kind: 'apply' }>,
  ): CoordinationResult {
    const leases = this.#leases;
    switch (command.kind) {
      case 'batch':
        return this.#write(changes, index, command);
      case 'grant':
        return leases.grant(changes, index, command.ttlMs) ? done(index) : TOO_MANY;
      case 'keep-alive': {
        const ttlMs = leases.keepAlive(changes, command.lease);
        return ttlMs === undefined ? NO_LEASE : done(ttlMs);
      }
      case 'revoke':
        return this.#end(changes, index, command.lease) ? done(index) : NO_LEASE;
      case 'advance':
        for (const lease of leases.advance(changes, command.elapsedMs)) {
          this.#end(changes, index, lease);
        }
        return done(index);
    }
  }

  /** Checks the conditions. Returns the failure, or else fills `found` for each operation. */
  refusal(
    changes: WriteSet,
    operations: readonly DecodedOperation[],
    found: Found[] = [],
  ): CoordinationResult | undefined {
    for (const operation of operations) {
      const { type, key, condition } = operation;
      if (key.length > this.#maxKeyBytes) return MALFORMED;
      if (type === 'put' && condition === undefined && operation.look !== true) {
        found.push('unknown');
        continue;
      }
      const version = this.#record(changes, key)?.version ?? 0;
      if (!holds(condition, version)) {
        return { status: 'conflict', number: version, operation: found.length };
      }
      found.push(version === 0 ? 'absent' : 'present');
    }
    return undefined;
  }

  #write(changes: WriteSet, index: number, { operations, lease }: Batch): CoordinationResult {
    if (lease !== undefined && !this.#leases.has(changes, lease)) return NO_LEASE;
    const found: Found[] = [];
    const refusal = this.refusal(changes, operations, found);
    if (refusal) return refusal;
    if (lease !== undefined && !this.#hasRoom(changes, operations)) return TOO_MANY;
    for (const operation of operations) {
      const { type, key } = operation;
      if (type === 'put') {
        this.#put(changes, key, { value: operation.value, version: index, lease });
      } else if (type === 'delete') this.#delete(changes, key, index);
    }
    this.#seen = undefined;
    return { status: 'ok', number: index, found };
  }

  /** Whether the puts fit in `maxLeasedKeys`. Keys that already have a lease do not count. */
  #hasRoom(changes: WriteSet, operations: readonly DecodedOperation[]): boolean {
    if (operations.length <= this.#leases.room(changes)) return true;
    const added = operations.filter(
      ({ type, key }) => type === 'put' && this.#record(changes, key)?.lease === undefined,
    );
    // Several puts of one key count once.
    const distinct = new Map(added.map(({ key }) => [byteString(key), key]));
    return this.#leases.canAttach(changes, [...distinct.values()]);
  }

  #put(changes: WriteSet, key: Uint8Array, record: CoordinationRecord): void {
    const { lease } = record;
    // Read the old record only if it may have a lease to detach, or if bytes are counted.
    const looks = this.#countsBytes || this.#leases.tally(changes).keys > 0;
    const former = looks ? this.#record(changes, key) : undefined;
    if (former?.lease !== lease) {
      if (former?.lease !== undefined) this.#leases.detach(changes, former.lease, key);
      if (lease !== undefined) this.#leases.attach(changes, lease, key);
    }
    this.#seen = undefined;
    changes.putOwned(recordKey(key), encodeRecord(record));
    const grownBytes = this.#growth(key, former, record);
    this.#events.push({ type: 'put', key, record, grownBytes });
  }

  #delete(changes: WriteSet, key: Uint8Array, version: number): void {
    const former = this.#record(changes, key);
    if (former === undefined) return;
    if (former.lease !== undefined) this.#leases.detach(changes, former.lease, key);
    this.#seen = undefined;
    changes.delete(recordKey(key));
    const grownBytes = this.#growth(key, former, undefined);
    this.#events.push({ type: 'delete', key, version, grownBytes });
  }

  #growth(
    key: Uint8Array,
    former: CoordinationRecord | undefined,
    record: CoordinationRecord | undefined,
  ): number | undefined {
    return this.#countsBytes ? sizeOf(key, record) - sizeOf(key, former) : undefined;
  }

  /** Ends a lease and deletes its keys. Returns whether it existed. */
  #end(changes: WriteSet, index: number, lease: number): boolean {
    const keys = this.#leases.end(changes, lease);
    for (const key of keys ?? []) this.#delete(changes, key, index);
    return keys !== undefined;
  }

  /** Reads a record. The cache saves a second read between a condition check and its write. */
  #record(changes: WriteSet, key: Uint8Array): CoordinationRecord | undefined {
    if (this.#seen?.key === key) return this.#seen.record;
    const stored = changes.get(recordKey(key));
    const record = stored && decodeRecord(stored);
    this.#seen = { key, record };
    return record;
  }
}

function done(number: number): CoordinationResult {
  return { status: 'ok', number };
}

function holds(condition: Condition | undefined, version: number): boolean {
  switch (condition?.type) {
    case undefined:
      return true;
    case 'version':
      return version === condition.version && version !== 0;
    case 'exists':
      return version !== 0;
    case 'absent':
      return version === 0;
  }
}

function sizeOf(key: Uint8Array, record: CoordinationRecord | undefined): number {
  return record === undefined ? 0 : key.length + record.value.length;
}
