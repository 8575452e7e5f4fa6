/**
 * Repairs a member whose log is right and whose state is not, with the snapshot of another member.
 *
 * Raft's own snapshots replace a log that has fallen behind, so they cannot do this. The steps are:
 *
 * 1. The member stops compacting its log, and fetches a snapshot that is at least as new as its state.
 * 2. It stages that where the node stages its own. After a crash in step 3, the next start finds an empty
 *    state, and completes the repair from there (driver/storage/recovery.ts).
 * 3. Once its log has the snapshot's last entry, it replaces its state, and applies the entries after it.
 */
import { type Clock, sleep } from '@ds/clock';
import { concat } from '@ds/internal';
import type { NodeId } from '@ds/transport';
import type { RaftLog, SnapshotStage } from '../log/raft-log.ts';
import type { RaftNodeHandle } from '../node/open-node.ts';
import type { MemberMachine } from '../state-machine/member-machine.ts';
import type { MachineSnapshot } from '../state-machine/state-machine.ts';
import type { PeerResponse, SnapshotRequest } from './peer-protocol.ts';
import type { Peers } from './peers.ts';

export interface TransferParts {
  readonly node: RaftNodeHandle;
  readonly machine: MemberMachine;
  readonly log: RaftLog;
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
const IDLE_MS = 10_000;
const POLL_MS = 20;
const ATTEMPTS_PER_PART = 4;
const UNABLE: PeerResponse = { kind: 'unable' };

/** The snapshots that other members and backups are fetching. */
export class SnapshotSource {
  readonly #parts: TransferParts;
  readonly #outgoing = new Map<string, Outgoing>();

  constructor(parts: TransferParts) {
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
      readAhead(outgoing, backup ? maxBytes : 1);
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
  for (let bytes = outgoing.rest.length; bytes < minBytes; ) {
    const next = outgoing.chunks.next();
    if (next.done) break;
    chunks.push(next.value);
    bytes += next.value.length;
  }
  if (chunks.length > 1) outgoing.rest = concat(...chunks);
}

/**
 * Resolves with false if the state is unchanged, because the transfer has not completed.
 * @throws what the disk or `signal` does; the machine may then be left paused and without a state
 */
export async function repairFrom(
  peer: NodeId,
  peers: Peers,
  parts: TransferParts,
  signal: AbortSignal,
): Promise<boolean> {
  const { node, machine, log, clock } = parts;
  const { snapshotsInstalled } = node.status();
  /** The node may need the staging area for a snapshot of the leader, which repairs the state too. */
  const isOvertaken = (): boolean => node.status().snapshotsInstalled !== snapshotsInstalled;
  const index = machine.appliedIndex;
  machine.pinnedIndex = index;
  const fetchPart = async (offset: number): Promise<PeerResponse | undefined> => {
    let response: PeerResponse | undefined;
    for (let attempt = 0; attempt < ATTEMPTS_PER_PART && response === undefined; attempt += 1) {
      response = await peers.ask(peer, { kind: 'snapshot', index, offset }, signal);
    }
    return response;
  };
  let stage: SnapshotStage | undefined;
  try {
    let part = await fetchPart(0);
    if (part?.kind !== 'part') return false;
    const position = { index: part.index, term: part.term };
    // While this member lags, the leader may send it a snapshot.
    for (let waitedMs = 0; machine.offeredIndex < position.index; waitedMs += POLL_MS) {
      if (waitedMs >= IDLE_MS / 2) return false;
      await sleep(clock, POLL_MS, signal);
    }
    if (isOvertaken()) return false;
    stage = log.stageSnapshot({ ...position, configuration: node.status().configuration });
    while (part.data.length > 0) {
      stage.append(part.data);
      part = await fetchPart(stage.bytes);
      // A delayed request for the first part makes the peer take another snapshot.
      if (part?.kind !== 'part' || part.index !== position.index || isOvertaken()) return false;
    }
    await stage.finish();
    signal.throwIfAborted();
    const staged = log.stagedSnapshot();
    if (staged?.index !== position.index || isOvertaken()) return false;
    await machine.repair(position, staged.chunks());
    await machine.sync();
    if (log.stagedSnapshot()?.index === position.index) log.discardSnapshot();
    await machine.resume(log);
    return true;
  } finally {
    stage?.abort();
    machine.pinnedIndex = Number.POSITIVE_INFINITY;
  }
}
