/**
 * Fetches one group's snapshot from a member part by part, as a repair does (peers/snapshot-source.ts).
 * The member repeats its latest part on request, and releases the snapshot after ten seconds without one.
 *
 * A failure ends the backup, because the caller already has a part of it.
 *
 * Cost: two parts in memory, and one round trip for each.
 */
import { sleep } from '@ds/clock';
import type { NodeId } from '@ds/transport';
import { messageLimit } from '../clients/serve-clients.ts';
import { randomId } from '../configuration/configuration.ts';
import { MESSAGE_OVERHEAD_BYTES } from '../core/message.ts';
import { RaftError } from '../errors.ts';
import type { BackupPorts } from '../member/service/backup-source.ts';
import type {
  BackupReady,
  PeerResponse,
  SnapshotPart,
  SnapshotRequest,
} from '../peers/peer-protocol.ts';
import type { BackupHeader } from './backup-format.ts';

/** One group of a backup, and the way to its members. */
export interface BackedUpGroup extends BackupPorts {
  /** The members to ask, in this order. */
  readonly members: readonly NodeId[];
  /** Further nodes that are asked for the id of their group. */
  readonly foreign?: readonly NodeId[];
  /** Aborted when the backup ends, for whatever reason. */
  readonly signal: AbortSignal;
}

/** A member that has answered a linearizable read. */
export interface Source {
  readonly group: BackedUpGroup;
  /** Undefined if no member has told it. */
  readonly groupId: number | undefined;
  readonly member: NodeId;
  readonly ready: BackupReady;
}

type Request = Required<SnapshotRequest>;

/** Lets a request be repeated twice before the member releases its snapshot. */
export const REQUEST_TIMEOUT_MS = 4_000;
export const RETRY_DELAY_MS = 100;
/** For the first part, a member serializes the whole of an object. */
const FIRST_PART_TIMEOUT_MS = 15_000;
/** Writes may be waiting for the first part, so it must arrive quickly on a slow link too. */
const FIRST_PART_BYTES = 256;
const PART_TIMEOUT_MS = 15_000;
const KEEP_ALIVE_INTERVAL_MS = 2_000;

export class Transfer {
  readonly header: BackupHeader;
  readonly #source: Source;
  readonly #firstPart: Uint8Array;
  /** The latest request, and its time. */
  #request: Request;
  #askedAtMs: number;
  #isComplete = false;

  private constructor(source: Source, request: Request, { index, term, data }: SnapshotPart) {
    const { state, clusterId } = source.ready;
    this.header = { state, clusterId, index, term, group: source.groupId };
    this.#source = source;
    this.#firstPart = data;
    this.#request = request;
    this.#askedAtMs = source.group.clock.monotonic();
  }

  /** Asks for a snapshot that includes the source's read. Resolves with undefined if it gives none. */
  static async begin(source: Source): Promise<Transfer | undefined> {
    const { group, member, ready } = source;
    const { peers, signal, random = Math.random } = group;
    const backup = { id: randomId(random), maxBytes: FIRST_PART_BYTES };
    const request: Request = { kind: 'snapshot', index: ready.index, offset: 0, backup };
    const first = await peers.ask(member, request, signal, FIRST_PART_TIMEOUT_MS);
    return first?.kind === 'part' ? new Transfer(source, request, first) : undefined;
  }

  get group(): BackedUpGroup {
    return this.#source.group;
  }

  /** Yields the snapshot's bytes. No part is empty. */
  async *parts(): AsyncGenerator<Uint8Array, void> {
    let data = this.#firstPart;
    for (let offset = data.length; data.length > 0; offset += data.length) {
      // The next part travels while the caller stores this one. A failure surfaces when it is awaited.
      const next = this.#fetch(offset);
      void Promise.allSettled([next]);
      yield data;
      data = await next;
    }
    this.#isComplete = true;
  }

  /**
   * Makes the member keep its snapshot while the caller pauses, or reads the groups before this one.
   * Rejects only when the backup has ended.
   */
  async keepAlive(isWanted: () => boolean): Promise<void> {
    const { clock, signal } = this.#source.group;
    while (!this.#isComplete && isWanted()) {
      if (clock.monotonic() >= this.#askedAtMs + KEEP_ALIVE_INTERVAL_MS) {
        await this.#ask(this.#request);
      }
      await sleep(clock, KEEP_ALIVE_INTERVAL_MS / 2, signal);
    }
  }

  /** Resolves with no bytes at the end. */
  async #fetch(offset: number): Promise<Uint8Array> {
    const { group, member } = this.#source;
    const { name, transport, clock, signal } = group;
    const maxBytes = messageLimit(transport) - MESSAGE_OVERHEAD_BYTES;
    const request = { ...this.#request, offset, backup: { ...this.#request.backup, maxBytes } };

    const endMs = clock.monotonic() + PART_TIMEOUT_MS;
    for (let delayMs = 0; clock.monotonic() < endMs; delayMs = RETRY_DELAY_MS) {
      // Within one process, no request waits for I/O, and a backup would starve the heartbeats.
      await sleep(clock, delayMs, signal);
      const part = await this.#ask(request);
      if (part?.kind === 'part' && part.index === this.header.index) return part.data;
      if (part !== undefined) break;
    }

    const text = `the backup is incomplete: '${member}' has stopped sending the group '${name}' after ${offset} bytes; discard it, and take another`;
    throw new RaftError('RAFT_TRANSFER_FAILED', text);
  }

  #ask(request: Request): Promise<PeerResponse | undefined> {
    const { group, member } = this.#source;
    this.#request = request;
    this.#askedAtMs = group.clock.monotonic();
    return group.peers.ask(member, request, group.signal, REQUEST_TIMEOUT_MS);
  }
}
