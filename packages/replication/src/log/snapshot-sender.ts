/**
 * Reads a snapshot's chunks within a window, and paces them. While the log is being written, the
 * time that both nodes spend on chunks is held to a fifth of the elapsed time.
 */
import type { Clock } from '@ds/clock';
import type { ReplicaLog, SnapshotCursor } from './replica-log.ts';

const WINDOW_CHUNKS = 4;
const DUTY_CYCLE = 0.2;
const MAX_PAUSE_MS = 250;
/** The log counts as idle after this long without an append. */
const IDLE_MS = 50;

export class SnapshotSender {
  readonly #log: ReplicaLog;
  readonly #clock: Clock;
  readonly #chunkBytes: number;
  #cursor: SnapshotCursor | undefined;
  #sent = 0;
  #installed = 0;
  #isRead = false;
  #installMs = 0;
  #resumeAt = 0;
  #lastPosition: number;
  #writtenAt = Number.NEGATIVE_INFINITY;

  constructor(
    log: ReplicaLog,
    clock: Clock,
    chunkBytes: number,
    cursor: SnapshotCursor | undefined,
  ) {
    this.#log = log;
    this.#clock = clock;
    this.#chunkBytes = chunkBytes;
    this.#cursor = cursor;
    this.#lastPosition = log.last.position;
  }

  get isComplete(): boolean {
    return this.#isRead && this.#installed === this.#sent;
  }

  /** The wait until the next chunk is due; undefined if that depends on an acknowledgement. */
  delayMs(): number | undefined {
    if (this.#isRead || this.#sent - this.#installed >= WINDOW_CHUNKS) return undefined;
    return Math.max(0, this.#resumeAt - this.#clock.monotonic());
  }

  /** Offers the next chunk to `send`, and returns whether it was taken. */
  sendNext(send: (index: number, bytes: Uint8Array) => boolean): boolean {
    const startedAt = this.#clock.monotonic();
    const chunk = this.#log.readSnapshot(this.#cursor, this.#chunkBytes);
    if (!send(this.#sent, chunk.bytes)) return false;
    this.#sent += 1;
    this.#cursor = chunk.next;
    this.#isRead = chunk.next === undefined;
    const now = this.#clock.monotonic();
    if (this.#log.last.position !== this.#lastPosition) this.#writtenAt = now;
    this.#lastPosition = this.#log.last.position;
    // A transfer that falls behind the writes would never end, so it is not slowed further.
    const isBehind = chunk.position < this.#log.committed;
    // Installing is mostly a wait for a sync, which the chunks of one window share.
    const costMs = now - startedAt + this.#installMs / WINDOW_CHUNKS;
    const isPaced = !isBehind && now - this.#writtenAt < IDLE_MS;
    this.#resumeAt = isPaced ? startedAt + Math.min(costMs / DUTY_CYCLE, MAX_PAUSE_MS) : now;
    return true;
  }

  acknowledge(index: number, busyMs: number): void {
    if (index >= this.#sent) return;
    this.#installed = Math.max(this.#installed, index + 1);
    this.#installMs = busyMs;
  }
}
