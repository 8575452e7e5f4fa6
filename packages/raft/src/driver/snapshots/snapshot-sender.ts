/**
 * Streams state machine snapshots to followers (paper section 7), in chunks with a sliding window,
 * over the normal Raft channel.
 *
 * A transfer has an id within the leader's term, and the follower acknowledges a byte offset.
 * Missing chunks are resent from the window, or by rereading the snapshot if the follower has lost
 * everything. So a transfer survives message loss, reconnects and a follower restart. For an
 * unresponsive follower the snapshot is periodically replaced by a newer one, because an old
 * snapshot is of little use and pins overwritten data in the store.
 *
 * Silence does not prove a loss: on a slow link the chunks are still queued, and resending them would
 * only lengthen the queue. So a timeout sends a *probe*, an empty chunk with an unused id, which every
 * release answers without touching its transfer. The probe queues behind the chunks. They count as
 * lost only if its response arrives before any acknowledgement.
 *
 * Invariants: one transfer per follower; at most `snapshotWindowChunks` unacknowledged chunks;
 * every snapshot is released. Cost: one window of chunks in memory per transfer.
 */
import type { Timer } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import type { Configuration } from '../../configuration/configuration.ts';
import { MAX_CONFIGURATION_BYTES } from '../../configuration/configuration-codec.ts';
import type { RaftEvent } from '../../core/events.ts';
import type { RaftMessage } from '../../core/message.ts';
import type { MachineSnapshot } from '../../interfaces/state-machine.ts';
import type { ResolvedOptions } from '../options.ts';

interface Chunk {
  readonly offset: number;
  readonly data: Uint8Array;
  readonly last: boolean;
}

interface Transfer {
  readonly id: number;
  readonly term: number;
  readonly snapshot: MachineSnapshot;
  readonly configuration: Configuration;
  chunks: Iterator<Chunk>;
  /** Unacknowledged chunks, in order. */
  window: Chunk[];
  /** Number of chunks in the window that have been sent. */
  sent: number;
  /** All chunks have been read from the snapshot. */
  ended: boolean;
  acknowledged: number;
  /** Time of the follower's last acknowledgement, or of the transfer's start. */
  lastContactMs: number;
  /** The id of the probes that have been sent since the last chunk or acknowledgement. */
  probeId: number | undefined;
  timer: Timer | undefined;
}

/** How long a snapshot is kept for an unresponsive follower. */
const IDLE_TIMEOUT_MS = 60_000;
/** An offset of 0 would start a new transfer. */
const PROBE: Chunk = { offset: 1, data: /* @__PURE__ */ new Uint8Array(0), last: false };

export interface SnapshotSenderOptions {
  readonly options: ResolvedOptions;
  readonly send: (to: NodeId, message: RaftMessage) => boolean;
  readonly step: (event: RaftEvent) => void;
  readonly term: () => number;
  /** Maximum size of a chunk plus its configuration that every member accepts. */
  readonly maxPayloadBytes: () => number;
  readonly configurationAt: (index: number) => Configuration;
  /** Whether `peer` still needs a snapshot. */
  readonly isNeeded: (peer: NodeId) => boolean;
}

export class SnapshotSender {
  readonly #context: SnapshotSenderOptions;
  readonly #transfers = new Map<NodeId, Transfer>();
  #id = 0;

  constructor(context: SnapshotSenderOptions) {
    this.#context = context;
  }

  /** Starts a transfer to `peer`, replacing any in progress. */
  start(peer: NodeId): void {
    this.#end(peer);
    const { options, step, term, configurationAt } = this.#context;
    const snapshot = options.machine.snapshot();
    const transfer: Transfer = {
      id: ++this.#id,
      term: term(),
      snapshot,
      configuration: configurationAt(snapshot.index),
      chunks: this.#splitIntoChunks(snapshot),
      window: [],
      sent: 0,
      ended: false,
      acknowledged: 0,
      lastContactMs: options.clock.monotonic(),
      probeId: undefined,
      timer: undefined,
    };
    this.#transfers.set(peer, transfer);
    step({ kind: 'snapshot-sending', peer, index: snapshot.index });
    // A follower that has only just started or joined may drop the chunk, so the others wait for its response.
    this.#fill(peer, transfer, 1);
  }

  /** Handles an acknowledgement of `offset` bytes of transfer `id`, or the response to a probe. */
  receive({ from, id, offset }: { from: NodeId; id: number; offset: number }): void {
    const transfer = this.#transfers.get(from);
    if (transfer?.probeId === id) {
      // One chunk is enough to learn the follower's offset. Its acknowledgement releases the others.
      transfer.sent = 0;
      this.#fill(from, transfer, 1);
      return;
    }

    if (transfer?.id !== id) return;
    transfer.lastContactMs = this.#context.options.clock.monotonic();
    if (!this.#context.isNeeded(from)) {
      this.#end(from);
      return;
    }

    // A lower offset is a reordered response, except that 0 means the follower restarted.
    if (offset < transfer.acknowledged && offset > 0) return;
    if (offset < transfer.acknowledged) this.#rewind(transfer);
    transfer.acknowledged = offset;
    while (transfer.window.length > 0 && end(transfer.window[0]!) <= offset) {
      if (transfer.window[0]!.last) {
        this.#end(from);
        return;
      }
      transfer.window.shift();
      transfer.sent = Math.max(0, transfer.sent - 1);
    }
    this.#fill(from, transfer);
  }

  /** Ends all transfers, when this node stops leading. */
  stop(): void {
    if (this.#transfers.size === 0) return;
    for (const peer of [...this.#transfers.keys()]) this.#end(peer);
  }

  #fill(peer: NodeId, transfer: Transfer, maxSent: number = Number.POSITIVE_INFINITY): void {
    const { options } = this.#context;
    while (transfer.window.length < options.snapshotWindowChunks && !transfer.ended) {
      const next = transfer.chunks.next();
      if (next.done) transfer.ended = true;
      else transfer.window.push(next.value);
    }

    while (transfer.sent < Math.min(transfer.window.length, maxSent)) {
      if (!this.#send(peer, transfer, transfer.id, transfer.window[transfer.sent]!)) break;
      transfer.sent += 1;
    }

    // An earlier probe is ahead of these chunks, so its response says nothing about them.
    transfer.probeId = undefined;
    this.#setTimer(peer, transfer);
  }

  #send(peer: NodeId, transfer: Transfer, id: number, chunk: Chunk): boolean {
    const { term, configuration, snapshot } = transfer;
    const { index, term: indexTerm } = snapshot;
    const header = { kind: 'snapshot', term, id, index, indexTerm, configuration } as const;
    return this.#context.send(peer, { ...header, ...chunk });
  }

  /** Probes a silent follower, and finally gives the transfer up. */
  #setTimer(peer: NodeId, transfer: Transfer): void {
    const { options, isNeeded, step } = this.#context;
    transfer.timer?.cancel();
    transfer.timer = options.clock.setTimer(options.electionTimeoutMs / 2, () => {
      if (!isNeeded(peer)) return this.#end(peer);
      if (options.clock.monotonic() - transfer.lastContactMs >= IDLE_TIMEOUT_MS) {
        this.#end(peer);
        return step({ kind: 'snapshot-ended', peer });
      }
      transfer.probeId ??= ++this.#id;
      this.#send(peer, transfer, transfer.probeId, PROBE);
      this.#setTimer(peer, transfer);
    });
  }

  /** Restarts the same snapshot from offset 0, after the follower has lost its data. */
  #rewind(transfer: Transfer): void {
    transfer.chunks = this.#splitIntoChunks(transfer.snapshot);
    transfer.window = [];
    transfer.sent = 0;
    transfer.ended = false;
  }

  #splitIntoChunks(snapshot: MachineSnapshot): Iterator<Chunk> {
    const { options, maxPayloadBytes } = this.#context;
    const maxBytes = Math.min(
      options.snapshotChunkBytes,
      maxPayloadBytes() - MAX_CONFIGURATION_BYTES,
    );
    return cut(snapshot.chunks(), maxBytes);
  }

  #end(peer: NodeId): void {
    const transfer = this.#transfers.get(peer);
    if (transfer === undefined) return;
    this.#transfers.delete(peer);
    transfer.timer?.cancel();
    transfer.snapshot.release();
  }
}

function end(chunk: Chunk): number {
  return chunk.offset + chunk.data.length;
}

/** Splits buffers of any size into chunks of at most `maxBytes`, and marks the last. */
export function* cut(chunks: Iterable<Uint8Array>, maxBytes: number): Generator<Chunk, undefined> {
  let held: { offset: number; data: Uint8Array } | undefined;
  let offset = 0;
  for (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += maxBytes) {
      if (held !== undefined) yield { ...held, last: false };
      // Copy, because the state machine may reuse its buffer while the chunk is in the window.
      held = { offset, data: new Uint8Array(chunk.subarray(at, at + maxBytes)) };
      offset += held.data.length;
    }
  }
  yield { ...(held ?? { offset, data: new Uint8Array(0) }), last: true };
  return undefined;
}
