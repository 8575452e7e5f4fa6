/** Serves snapshots of this member's state in parts, for repairs (apply/repair.ts) and for backups. */
import type { Clock } from '@ds/clock';
import { concat } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { MachineSnapshot, StateMachine } from '../interfaces/state-machine.ts';
import type { RaftNodeHandle } from '../node/open-node.ts';
import type { PeerResponse, SnapshotRequest } from './peer-protocol.ts';

export interface SourceParts {
  readonly node: RaftNodeHandle;
  readonly machine: StateMachine;
  readonly clock: Clock;
}

interface Outgoing {
  readonly snapshot: MachineSnapshot;
  readonly chunks: Iterator<Uint8Array>;
  /** The bytes that have been read from `chunks` and not sent. They begin at `offset`. */
  rest: Uint8Array;
  offset: number;
  /** The part that ends at `offset`, in case it is lost. */
  sent?: Uint8Array;
  usedAtMs: number;
}

const MAX_PART_BYTES = 2 ** 18;
/** A snapshot that is not asked for any more is released after this long. */
export const IDLE_MS = 10_000;
const UNABLE: PeerResponse = { kind: 'unable' };

/** The snapshots that other members and backups are fetching. */
export class SnapshotSource {
  readonly #parts: SourceParts;
  readonly #outgoing = new Map<string, Outgoing>();

  constructor(parts: SourceParts) {
    this.#parts = parts;
  }

  part(
    peer: NodeId,
    minIndex: number,
    offset: number,
    backup?: SnapshotRequest['backup'],
  ): PeerResponse {
    const { machine, clock, node } = this.#parts;
    const key = `${backup?.id ?? 'repair'} ${peer}`;
    // A repair starts again at offset 0. A backup takes a new id for that, so this request is a duplicate.
    if (offset === 0 && !(backup && this.#outgoing.has(key))) {
      this.#release(key);
      if (machine.appliedIndex < minIndex) return UNABLE;
      const snapshot = machine.snapshot();
      const chunks = snapshot.chunks()[Symbol.iterator]();
      this.#outgoing.set(key, { snapshot, chunks, rest: new Uint8Array(0), offset, usedAtMs: 0 });
    }

    const outgoing = this.#outgoing.get(key);
    if (outgoing === undefined) return UNABLE;
    if (outgoing.offset === offset) {
      const maxBytes = Math.min(
        MAX_PART_BYTES,
        node.maxCommandBytes,
        backup?.maxBytes ?? MAX_PART_BYTES,
      );
      // A repair has a shorter timeout, so its parts do not grow beyond one chunk.
      try {
        readAhead(outgoing, backup ? maxBytes : 1);
      } catch (error) {
        // A generator that has thrown is done, which a repeated request would take for the end.
        this.#release(key);
        throw error;
      }
      outgoing.sent = outgoing.rest.subarray(0, maxBytes);
      outgoing.rest = outgoing.rest.subarray(outgoing.sent.length);
      outgoing.offset += outgoing.sent.length;
    }

    const { sent: data, snapshot } = outgoing;
    if (data === undefined || offset + data.length !== outgoing.offset) return UNABLE;
    outgoing.usedAtMs = clock.monotonic();
    return { kind: 'part', index: snapshot.index, term: snapshot.term, data };
  }

  /** Releases the snapshots that are no longer being fetched, or all. */
  release(isAll = false): void {
    for (const [key, { usedAtMs }] of this.#outgoing) {
      if (isAll || this.#parts.clock.monotonic() > usedAtMs + IDLE_MS) this.#release(key);
    }
  }

  #release(key: string): void {
    this.#outgoing.get(key)?.chunks.return?.();
    this.#outgoing.get(key)?.snapshot.release();
    this.#outgoing.delete(key);
  }
}

/** Reads chunks until `rest` has `minBytes`, or all that is left. */
function readAhead(outgoing: Outgoing, minBytes: number): void {
  const chunks = [outgoing.rest];
  for (let bytes = outgoing.rest.length; bytes < minBytes;) {
    const next = outgoing.chunks.next();
    if (next.done) break;
    chunks.push(next.value);
    bytes += next.value.length;
  }
  if (chunks.length > 1) outgoing.rest = concat(...chunks);
}
