/**
 * The replicated state machine: a map with versions, conditions and watches.
 *
 * Invariant: `apply` is deterministic, so members that apply the same batches hold the same entries.
 */

import { pooledBytes } from '@ds/internal';
import {
  type Entry,
  type Fence,
  MAX_PAGE_BYTES,
  type Page,
  type PageRequest,
  type Version,
  WatchHub,
} from '@ds/kv';
import { holds } from '@ds/kv/internal';
import type { Disk } from '../member/disk.ts';
import { encodeRecord, RecordReader } from '../member/records.ts';
import type { Batch, Command } from './commands.ts';

/** The effect of a command. `index` is that of the failed write or fence. */
export type Outcome =
  | readonly ['applied', slot: number, version: Version]
  | readonly ['conflict' | 'fenced', index: number, current: Version | null];

/** Identifies a command: its slot, its position in the batch, and the batch's id. */
type Stamp = readonly [slot: number, position: number, batch: number];

export class StateMachine {
  readonly watches: WatchHub = new WatchHub({ list: (page) => this.range(page) });
  /** The first byte of all keys. A snapshot is received under the other one. */
  prefix: number;
  readonly #disk: Disk;

  constructor(disk: Disk, prefix: number) {
    this.#disk = disk;
    this.prefix = prefix;
  }

  get(key: Uint8Array): Entry | undefined {
    const record = this.#disk.get(storedKey(this.prefix, key));
    return record && decodeEntry(key, record);
  }

  range({ gte, lt, limit, reverse }: PageRequest): Page {
    const end = lt ? storedKey(this.prefix, lt) : Uint8Array.of(this.prefix + 1);
    const entries: Entry[] = [];
    let bytes = 0;
    for (const stored of this.#disk.range({ gte: storedKey(this.prefix, gte), lt: end, reverse })) {
      if (entries.length === limit || bytes >= MAX_PAGE_BYTES) return { entries, more: true };
      entries.push(decodeEntry(new RecordReader(stored.key, 1).rest(), stored.value));
      bytes += stored.key.length + stored.value.length;
    }
    return { entries, more: false };
  }

  /** The first key of `fence` that has another version. */
  brokenFence(fence: readonly Fence[]): Outcome | undefined {
    for (const [index, { key, version }] of fence.entries()) {
      const current = this.get(key)?.version ?? null;
      if (current !== version) return ['fenced', index, current];
    }
    return undefined;
  }

  apply(slot: number, { id, commands }: Batch): Outcome[] {
    return commands.map(
      (command, position) => this.#refusal(command) ?? this.#write(command, [slot, position, id]),
    );
  }

  #refusal({ fence, writes }: Command): Outcome | undefined {
    const broken = fence.length > 0 ? this.brokenFence(fence) : undefined;
    if (broken) return broken;
    for (const [index, write] of writes.entries()) {
      if (write.if === undefined) continue;
      const current = this.get(write.key)?.version;
      if (!holds(write.if, current)) return ['conflict', index, current ?? null];
    }
    return undefined;
  }

  #write({ writes }: Command, stamp: Stamp): Outcome {
    const version = versionOf(stamp);
    for (const write of writes) {
      if (write.type === 'check') continue;
      const record = write.type === 'put' ? encodeRecord(stamp, write.value) : undefined;
      this.#disk.set(storedKey(this.prefix, write.key), record);
      if (this.watches.isIdle) continue;
      // Copies, so that a slow watcher does not keep whole batches in memory.
      const key = new Uint8Array(write.key);
      if (write.type === 'delete') this.watches.publish({ type: 'delete', key });
      else this.watches.publish({ type: 'put', key, value: new Uint8Array(write.value), version });
    }
    return ['applied', stamp[0], version];
  }
}

export function storedKey(prefix: number, key: Uint8Array): Uint8Array {
  const stored = pooledBytes(1 + key.length);
  stored[0] = prefix;
  stored.set(key, 1);
  return stored;
}

export function decodeEntry(key: Uint8Array, record: Uint8Array): Entry {
  const reader = new RecordReader(record);
  const version = versionOf([reader.integer(), reader.integer(), reader.integer()]);
  return { key, value: reader.rest(), version };
}

/** The slot that last wrote a stored entry. */
export function slotOfEntry(record: Uint8Array): number {
  return new RecordReader(record).integer();
}

/** The random id keeps versions from recurring even after all members are restored from backups. */
function versionOf([slot, position, batch]: Stamp): Version {
  return `${slot}-${position}-${batch}`;
}
