/**
 * Receives a snapshot chunk by chunk into the log's staging area (paper section 7, figure 13).
 *
 * Chunks are accepted only in order. Each response carries the number of bytes received, from which
 * the leader continues. A chunk with another leader, term or transfer id restarts the transfer, as
 * does the leader's retry after a disk-full error.
 */
import { isResourceExhausted } from '@ds/storage/internal';
import type { NodeId } from '@ds/transport';
import type { RaftMessage, SnapshotMessage } from '../../core/message.ts';
import type { LogBase, LogPosition, RaftLog, SnapshotStage } from '../../log/raft-log.ts';

export interface SnapshotReceiverOptions {
  readonly log: RaftLog;
  readonly send: (to: NodeId, message: RaftMessage) => boolean;
  readonly term: () => number;
  /** Whether a snapshot at this position is still ahead of this node. */
  readonly isWanted: (position: LogPosition) => boolean;
  readonly staged: (base: LogBase) => void;
  /** Called when the disk is full. */
  readonly full: (error: Error) => void;
  readonly fail: (error: unknown) => void;
}

interface IncomingSnapshot {
  readonly name: string;
  readonly stage: SnapshotStage;
  finishing: boolean;
}

export class SnapshotReceiver {
  readonly #context: SnapshotReceiverOptions;
  #incoming: IncomingSnapshot | undefined;

  constructor(context: SnapshotReceiverOptions) {
    this.#context = context;
  }

  /** A chunk that hits a full disk gets no response, so the leader resends it. */
  receive(from: NodeId, message: SnapshotMessage): void {
    try {
      this.#take(from, message);
    } catch (error) {
      if (!isResourceExhausted(error)) throw error;
      this.#context.full(error);
    }
  }

  #take(from: NodeId, message: SnapshotMessage): void {
    const { id, term, index, indexTerm, configuration, offset, data, last } = message;
    const name = JSON.stringify([from, term, id, index, indexTerm]);
    if (this.#incoming?.finishing) return;
    if (this.#incoming?.name !== name) {
      // A middle chunk of an unknown transfer: ask the leader to restart from offset 0.
      // The sender's probes rely on this response too.
      if (offset > 0) {
        this.#answer(from, id, 0);
        return;
      }
      this.#incoming?.stage.abort();
      const stage = this.#context.log.stageSnapshot({ index, term: indexTerm, configuration });
      this.#incoming = { name, stage, finishing: false };
    }
    const { stage } = this.#incoming!;
    if (offset === stage.bytes) {
      if (data.length > 0) stage.append(data);
      if (last) {
        this.#finish(this.#incoming!, from, message);
        return;
      }
    }
    this.#answer(from, id, stage.bytes);
  }

  stop(): void {
    if (this.#incoming?.finishing === false) this.#incoming.stage.abort();
    this.#incoming = undefined;
  }

  #finish(incoming: IncomingSnapshot, from: NodeId, message: SnapshotMessage): void {
    const { id, index, indexTerm, configuration } = message;
    const base = { index, term: indexTerm, configuration };
    if (!this.#context.isWanted(base)) {
      incoming.stage.abort();
      this.#incoming = undefined;
      return;
    }
    incoming.finishing = true;
    incoming.stage.finish().then(
      () => {
        if (this.#incoming !== incoming) return;
        this.#incoming = undefined;
        this.#answer(from, id, incoming.stage.bytes);
        this.#context.staged(base);
      },
      (error) => {
        if (!isResourceExhausted(error)) return this.#context.fail(error);
        // Drop the transfer. The response to the next chunk makes the leader restart it.
        this.#context.full(error);
        incoming.stage.abort();
        if (this.#incoming === incoming) this.#incoming = undefined;
      },
    );
  }

  #answer(to: NodeId, id: number, offset: number): void {
    this.#context.send(to, { kind: 'snapshot-response', term: this.#context.term(), id, offset });
  }
}
