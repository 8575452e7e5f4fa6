/**
 * Commits the writes of a single-node store in groups, with one durable engine batch per group.
 *
 * 1. Take the queued writes, and evaluate each on the state that its predecessors leave.
 * 2. Take a snapshot. Reads use it until step 4, because an engine shows a batch before syncing it.
 * 3. Write and sync the group, together with the last sequence number.
 * 4. Release the snapshot, publish the changes, and answer the callers. Conflicts are also reported
 *    only now, since they may reveal a version from the same group.
 *
 * On a full disk, deletions form groups of their own, which may use the engine's reserve.
 *
 * The shared `CommitQueue` does not fit, because a write here leaves the queue on an abort or a
 * timeout, and a rejected group is split by its claim to the reserve instead of in halves.
 *
 * Invariant: no caller observes a write that a power loss could undo.
 */
import type { Clock, Timer } from '@ds/clock';
import { byteString, offAbort, onAbort } from '@ds/internal';
import type { KeyValueStore, Operation, Reader, Snapshot } from '@ds/storage';
import { isResourceExhausted } from '@ds/storage/internal';
import type { CheckedWrite, WriteCall } from '../backend.ts';
import { commitFailed } from '../diagnostics.ts';
import type { DiskSpace } from '../disk-space.ts';
import { conflict, fenced, holds, KvError } from '../errors.ts';
import type { Version } from '../kv.ts';
import type { WatchHub } from '../watch-hub.ts';
import {
  dataKey,
  encodeHeader,
  encodeRecord,
  HEADER_KEY,
  type Header,
  versionOf,
} from './format.ts';
import { engineError, readEntry } from './reads.ts';

/** A group closes at either limit, so that building it does not block the event loop for long. */
const MAX_GROUP_OPERATIONS = 2048;
const MAX_GROUP_BYTES = 4 * 1024 * 1024;
const MAX_CACHED_FENCES = 1024;

interface Request {
  readonly writes: readonly CheckedWrite[];
  readonly call: WriteCall;
  readonly usesReserve: boolean;
  readonly resolve: (sequence: number) => void;
  readonly reject: (error: unknown) => void;
  /** Set when the request joins a group: its sequence number, or the reason it has no effect. */
  outcome: number | KvError | undefined;
}

export interface GroupCommitOptions {
  readonly store: KeyValueStore;
  readonly space: DiskSpace;
  readonly header: Header;
  readonly incarnation: number;
  readonly hub: WatchHub;
  readonly clock: Clock;
  readonly timeoutMs: number;
}

export class GroupCommit {
  /** The sequence number of the last durable write. */
  sequence: number;
  commits = 0;
  /** Set when the outcome of a group is unknown. Later writes reject with it. */
  failure: KvError | undefined;
  readonly #options: GroupCommitOptions;
  #queue = new Set<Request>();
  /** The durable versions of keys recently used as fences, by `byteString`. */
  readonly #fences = new Map<string, Version>();
  /** The {@link lengthBit} of every key that has been in `#fences`. */
  #fenceLengths = 0;
  #snapshot: Snapshot | undefined;
  #draining: Promise<void> | undefined;

  constructor(options: GroupCommitOptions) {
    this.#options = options;
    this.sequence = options.header.sequence;
  }

  /** The durable state. Valid until the caller yields. */
  get reader(): Reader {
    return this.#snapshot ?? this.#options.store;
  }

  /**
   * The version on disk of a key that a call uses as a fence. It is cached, because a shard router
   * sends the same fence with every call.
   */
  fenceVersion(key: Uint8Array): Version | undefined {
    const id = byteString(key);
    const cached = this.#fences.get(id);
    if (cached !== undefined) return cached;
    const version = readEntry(this.reader, key)?.version;
    if (this.#fences.size >= MAX_CACHED_FENCES) this.#fences.clear();
    if (version !== undefined) this.#fences.set(id, version);
    this.#fenceLengths |= lengthBit(key);
    return version;
  }

  get queued(): number {
    return this.#queue.size;
  }

  /** Resolves with the sequence number of the write when it is durable. */
  submit(writes: readonly CheckedWrite[], call: WriteCall): Promise<number> {
    const { signal } = call;
    const usesReserve = call.useReserve || writes.every(({ type }) => type !== 'put');
    let abort!: () => void;
    const result = new Promise<number>((resolve, reject) => {
      const request: Request = { writes, call, usesReserve, resolve, reject, outcome: undefined };
      abort = () =>
        reject(
          this.#queue.delete(request) ? signal?.reason : uncertain('was aborted', signal?.reason),
        );
      onAbort(signal, abort);
      this.#queue.add(request);
      this.#draining ??= this.#drain();
    });
    return signal ? result.finally(() => offAbort(signal, abort)) : result;
  }

  /** Waits for the submitted writes. */
  async close(): Promise<void> {
    await this.#draining;
    this.#snapshot?.release();
  }

  async #drain(): Promise<void> {
    while (this.#queue.size > 0) {
      // Lets the callers that the last group answered join the next one.
      await undefined;
      await this.#commit();
    }
    this.#draining = undefined;
  }

  async #commit(): Promise<void> {
    const { store, space, header } = this.#options;
    const { group, operations, sequence } = this.#takeGroup();
    if (sequence === this.sequence) return this.#answer(group);
    operations.push({
      type: 'put',
      key: HEADER_KEY,
      value: encodeHeader({ id: header.id, sequence }),
    });
    const stopWatchdog = this.#startWatchdog(group);
    try {
      const useReserve = group.every(({ usesReserve }) => usesReserve);
      // Lets the engine reclaim deleted entries before the snapshot pins them.
      if (space.isFull && !useReserve) await space.probe();
      this.#snapshot = store.snapshot();
      await space.write(operations, { durable: true, useReserve });
    } catch (cause) {
      return this.#fail(group, cause);
    } finally {
      stopWatchdog();
    }
    this.#release();
    for (const { writes } of this.#fences.size > 0 ? group : []) {
      for (const { key } of writes) {
        if (this.#fenceLengths & lengthBit(key)) this.#fences.delete(byteString(key));
      }
    }
    this.sequence = sequence;
    this.commits += 1;
    this.#answer(group);
  }

  #takeGroup(): { group: Request[]; operations: Operation[]; sequence: number } {
    const { incarnation, space } = this.#options;
    const group: Request[] = [];
    const operations: Operation[] = [];
    const versions = new GroupVersions(this, group, incarnation);
    let { sequence } = this;
    let bytes = 0;
    for (const request of this.#queue) {
      if (
        Math.max(operations.length, group.length) >= MAX_GROUP_OPERATIONS ||
        bytes >= MAX_GROUP_BYTES
      )
        break;
      if (space.isFull && group.length > 0 && request.usesReserve !== group[0]!.usesReserve) break;
      this.#queue.delete(request);
      request.outcome = this.failure ?? versions.check(request) ?? ++sequence;
      group.push(request);
      if (typeof request.outcome !== 'number') continue;
      for (const write of request.writes) {
        if (write.type === 'delete') operations.push({ type: 'delete', key: dataKey(write.key) });
        if (write.type !== 'put') continue;
        const value = encodeRecord(sequence, incarnation, write.value);
        operations.push({ type: 'put', key: dataKey(write.key), value });
        bytes += write.key.length + value.length;
      }
    }
    return { group, operations, sequence };
  }

  #answer(group: readonly Request[]): void {
    const { hub, incarnation } = this.#options;
    for (const { writes, outcome, resolve, reject } of group) {
      if (typeof outcome !== 'number') {
        reject(outcome);
        continue;
      }
      resolve(outcome);
      if (hub.isIdle) continue;
      const version = versionOf(outcome, incarnation);
      for (const write of writes) {
        const { type, key } = write;
        if (type === 'put') hub.publish({ type, key, value: write.value, version });
        else if (type === 'delete') hub.publish({ type, key });
      }
    }
  }

  #fail(group: readonly Request[], cause: unknown): void {
    if (commitFailed.hasSubscribers) commitFailed.publish({ error: cause });
    if (isResourceExhausted(cause)) {
      this.#release();
      this.#refuse(group, this.#options.space.refusal(cause));
      return;
    }
    // The snapshot stays, because the engine may now show writes that are not durable.
    this.failure = engineError(cause);
    for (const { outcome, reject } of group) {
      const wasWritten = this.#snapshot !== undefined && typeof outcome === 'number';
      reject(wasWritten ? uncertain('failed in the engine', cause) : this.failure);
    }
  }

  /**
   * Rejects the writes of a group that the engine refused without effect. If the disk is full and
   * the group included puts, its deletes are queued again, because alone they may use the reserved
   * space.
   */
  #refuse(group: readonly Request[], error: KvError): void {
    const mayRetry = this.#options.space.isFull && group.some(({ usesReserve }) => !usesReserve);
    const retried: Request[] = [];
    for (const request of group) {
      if (mayRetry && request.usesReserve && typeof request.outcome === 'number') {
        request.outcome = undefined;
        retried.push(request);
      } else request.reject(error);
    }
    this.#queue = new Set([...retried, ...this.#queue]);
  }

  /** While the engine is stalled, rejects all waiting writes once per `timeoutMs`. */
  #startWatchdog(group: readonly Request[]): () => void {
    const { clock, timeoutMs } = this.#options;
    const expire = (): void => {
      const cause = new DOMException(`no sync within ${timeoutMs} ms`, 'TimeoutError');
      const message = `the write had no effect (${cause.message}); check the disk and retry`;
      const unavailable = new KvError('KV_UNAVAILABLE', message, { cause });
      for (const { outcome, reject } of [...group, ...this.#queue]) {
        reject(typeof outcome === 'number' ? uncertain('timed out', cause) : unavailable);
      }
      this.#queue.clear();
      timer = clock.setTimer(timeoutMs, expire);
    };
    let timer: Timer = clock.setTimer(timeoutMs, expire);
    return () => timer.cancel();
  }

  #release(): void {
    this.#snapshot?.release();
    this.#snapshot = undefined;
  }
}

/** The versions of keys after the requests in a growing group. Unconditional writes cost nothing. */
class GroupVersions {
  readonly #log: GroupCommit;
  readonly #group: readonly Request[];
  readonly #incarnation: number;
  /** The sequence number of each key's last put; undefined after a delete. */
  readonly #written = new Map<string, number | undefined>();
  #indexed = 0;
  /** The {@link lengthBit} of every key in the first `#measured` requests. */
  #lengths = 0;
  #measured = 0;

  constructor(log: GroupCommit, group: readonly Request[], incarnation: number) {
    this.#log = log;
    this.#group = group;
    this.#incarnation = incarnation;
  }

  /** Returns the reason why `request` must not apply, if there is one. */
  check({ writes, call }: Request): KvError | undefined {
    try {
      for (let at = 0; at < call.fence.length; at += 1) {
        const { key, version } = call.fence[at]!;
        const current = this.#version(key, true);
        if (current !== version) return fenced(key, current);
      }
      for (const [index, { key, if: condition }] of writes.entries()) {
        if (condition === undefined) continue;
        const current = this.#version(key);
        if (!holds(condition, current)) return conflict(key, current, index);
      }
      return undefined;
    } catch (error) {
      return engineError(error);
    }
  }

  #version(key: Uint8Array, isFence = false): Version | undefined {
    for (; this.#measured < this.#group.length; this.#measured += 1) {
      for (const write of this.#group[this.#measured]!.writes)
        this.#lengths |= lengthBit(write.key);
    }
    if (isFence && !(this.#lengths & lengthBit(key))) return this.#log.fenceVersion(key);
    for (; this.#indexed < this.#group.length; this.#indexed += 1) {
      const { writes, outcome } = this.#group[this.#indexed]!;
      if (typeof outcome !== 'number') continue;
      for (const write of writes) {
        if (write.type === 'check') continue;
        this.#written.set(byteString(write.key), write.type === 'put' ? outcome : undefined);
      }
    }
    const id = byteString(key);
    if (!this.#written.has(id)) {
      return isFence ? this.#log.fenceVersion(key) : readEntry(this.#log.reader, key)?.version;
    }
    const sequence = this.#written.get(id);
    return sequence === undefined ? undefined : versionOf(sequence, this.#incarnation);
  }
}

/**
 * One bit for each key length, used as a cheap filter. A written key and a fence's key usually
 * differ in length, which shows that they are different keys without hashing either.
 */
function lengthBit(key: Uint8Array): number {
  return 1 << Math.min(key.length, 30);
}

function uncertain(what: string, cause: unknown): KvError {
  const message = `the write ${what} and may still take effect; read the key before retrying`;
  return new KvError('KV_UNCERTAIN', message, { cause });
}
