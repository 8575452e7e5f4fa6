/** What commands do to the keys of a coordination machine: the one place where that is written. */
import { textOf, type WriteSet } from '../state-machine/write-set.ts';
import type { Batch, Condition, DecodedCommand, DecodedOperation } from './command-codec.ts';
import { type LeaseLimits, LeaseTable } from './lease-table.ts';
import { type CoordinationRecord, decodeRecord, encodeRecord, recordKey } from './records.ts';
import type { CoordinationResult, Found } from './results.ts';

/**
 * What has happened to a key; `'reset'`: anything may have, since a snapshot was restored. Keys and
 * values are views of the command that wrote them: copy what you keep for long.
 */
export type CoordinationEvent =
  | {
      readonly type: 'put';
      readonly key: Uint8Array;
      readonly record: CoordinationRecord;
      /** How much more all keys and values take now; only if the machine `countsBytes`. */
      readonly grownBytes: number | undefined;
    }
  | {
      readonly type: 'delete';
      readonly key: Uint8Array;
      readonly version: number;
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
  /** Of commands whose changes are not yet written. */
  #events: CoordinationEvent[] = [];
  /** The record that was looked at last, until something changes. */
  #seen: { readonly key: Uint8Array; readonly record: CoordinationRecord | undefined } | undefined;

  constructor(options: CoordinationMapOptions) {
    this.#leases = new LeaseTable(options);
    this.#maxKeyBytes = options.maxKeyBytes;
    this.#countsBytes = options.countsBytes;
  }

  /** What was computed and is not written does not count. */
  startOver(): void {
    this.#events = [];
    this.#leases.forget();
  }

  /** What has happened since the last call. */
  takeEvents(): readonly CoordinationEvent[] {
    const events = this.#events;
    if (events.length > 0) this.#events = [];
    return events;
  }

  /** Does what the command of the entry at `index` says. What throws has changed nothing. */
  take(
    changes: WriteSet,
    index: number,
    command: Exclude<DecodedCommand, { kind: 'apply' }> | undefined,
  ): CoordinationResult {
    const told = this.#events.length;
    this.#seen = undefined;
    try {
      return command === undefined ? MALFORMED : this.#take(changes, index, command);
    } catch (error) {
      this.#events.length = told;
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

  /** Why `operations` cannot be done, if so; else `found` gets what there was for each. */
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
      if (type === 'put')
        this.#put(changes, key, { value: operation.value, version: index, lease });
      else if (type === 'delete') this.#delete(changes, key, index);
    }
    this.#seen = undefined;
    return { status: 'ok', number: index, found };
  }

  /** Whether what is put can hang on a lease: at the limit, only what does so already. */
  #hasRoom(changes: WriteSet, operations: readonly DecodedOperation[]): boolean {
    const room = this.#leases.room(changes);
    if (operations.length <= room) return true;
    const added = operations.filter(
      ({ type, key }) => type === 'put' && this.#record(changes, key)?.lease === undefined,
    );
    // Several puts of one key take the room of one.
    return new Set(added.map(({ key }) => textOf(key))).size <= room;
  }

  #put(changes: WriteSet, key: Uint8Array, record: CoordinationRecord): void {
    const { lease } = record;
    // Only a former lease, and whoever counts bytes, make it worth looking at what was there.
    const looks = this.#countsBytes || this.#leases.tally(changes).keys > 0;
    const former = looks ? this.#record(changes, key) : undefined;
    if (former?.lease !== lease) {
      if (former?.lease !== undefined) this.#leases.detach(changes, former.lease, key);
      if (lease !== undefined) this.#leases.attach(changes, lease, key);
    }
    this.#seen = undefined;
    changes.give(recordKey(key), encodeRecord(record));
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

  /** Ends a lease, and with it its keys. Returns whether there was one. */
  #end(changes: WriteSet, index: number, lease: number): boolean {
    const keys = this.#leases.end(changes, lease);
    for (const key of keys ?? []) this.#delete(changes, key, index);
    return keys !== undefined;
  }

  /** What is there now. Who has looked at a condition need not look again to write. */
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
