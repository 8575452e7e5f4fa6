/**
 * Takes a snapshot in, piece by piece, into the log's stage (paper section 7, figure 13).
 *
 * Pieces are taken in order only; each is answered with how many bytes are here, which tells the
 * leader what to send. A transfer of another leader, term or id starts over; so does one for which
 * there was no room, when the leader asks again.
 */
import { isShortage } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import type { RaftMessage, SnapshotMessage } from '../core/message.ts';
import type { LogBase, LogPosition, RaftLog, SnapshotStage } from '../log/raft-log.ts';

export interface SnapshotReceiverOptions {
  readonly log: RaftLog;
  readonly send: (to: NodeId, message: RaftMessage) => boolean;
  readonly term: () => number;
  /** Whether a snapshot of this position would still be of use. */
  readonly isWanted: (position: LogPosition) => boolean;
  readonly staged: (base: LogBase) => void;
  /** There was no room for a piece. */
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

  /** A piece without room gets no answer: the leader sends it again. */
  receive(from: NodeId, message: SnapshotMessage): void {
    try {
      this.#take(from, message);
    } catch (error) {
      if (!isShortage(error)) throw error;
      this.#context.full(error);
    }
  }

  #take(from: NodeId, message: SnapshotMessage): void {
    const { id, term, index, indexTerm, configuration, offset, data, last } = message;
    const name = JSON.stringify([from, term, id, index, indexTerm]);
    if (this.#incoming?.finishing) return;
    if (this.#incoming?.name !== name) {
      // The middle of something unknown: the leader is told to start over.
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
        if (!isShortage(error)) return this.#context.fail(error);
        // The next piece has the leader start over.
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
