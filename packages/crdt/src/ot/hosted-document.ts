/**
 * Connects the sequencer of one document to its log and its sessions.
 *
 * Requests are handled in batches, one batch at a time, so the operations that arrive during one
 * append share the next (group commit). A batch has three steps:
 * 1. Load the document, or read what another server has appended.
 * 2. Answer the requests that only read.
 * 3. Order the submissions, append them to the journal, and only then broadcast them.
 *
 * Invariant: a client sees only durable commits. After a failed append the sequencer may be ahead
 * of the journal, so it is discarded; the clients retransmit, and the next batch loads it again.
 */
import { measureWireData, show } from '@ds/internal';
import { CrdtError } from '../errors.ts';
import type { DocumentLog } from './document-log.ts';
import { type Commit, diverged, type Position, type Submission } from './history.ts';
import { type Request, type Response, rejection, tooLarge } from './messages.ts';
import type { OtType } from './ot-type.ts';
import { Sequencer } from './sequencer.ts';

/** A snapshot is written after this many commits, or this many characters of operations. */
const SNAPSHOT_COMMITS = 1_000;
const SNAPSHOT_LENGTH = 4 * 2 ** 20;
/** Bounds the time for which a client is busy with one message. */
const MAX_PAGE_COMMITS = 1_000;
const MAX_QUEUED_REQUESTS = 4_096;

export const UNAVAILABLE: Response = {
  kind: 'rejected',
  code: 'CRDT_UNAVAILABLE',
  reason: "the server is overloaded or cannot use its journal; see the server's onError",
};

type Reply = (response: Response) => void;
type AnySequencer = Sequencer<unknown, unknown>;

/** What a document needs from its server. */
export interface Host {
  readonly type: OtType<unknown, unknown>;
  readonly log: DocumentLog;
  readonly maxBytes: number;
  broadcast(response: Response): void;
  onCommitted(count: number): void;
  onError(error: unknown): void;
  onIdle(): void;
}

interface Queued {
  readonly request: Exclude<Request, { kind: 'leave' }>;
  readonly reply: Reply;
}

export class HostedDocument {
  /** Settles when the queue is empty; undefined while it is. */
  working: Promise<void> | undefined;
  readonly #host: Host;
  readonly #queue: Queued[] = [];
  /** The requests that are being handled. */
  #batch: readonly Queued[] = [];
  #sequencer: AnySequencer | undefined;
  #snapshotRevision = 0;
  #lengthSinceSnapshot = 0;

  constructor(host: Host) {
    this.#host = host;
  }

  /** The number of submitted operations that wait for the journal. Clients repeat theirs. */
  get unconfirmed(): number {
    const requests = [...this.#batch, ...this.#queue].map(({ request }) => request);
    return new Set(requests.flatMap((each) => (each.kind === 'submit' ? [each.id] : []))).size;
  }

  enqueue(request: Queued['request'], reply: Reply): void {
    if (this.#queue.length >= MAX_QUEUED_REQUESTS) reply(UNAVAILABLE);
    else this.#queue.push({ request, reply });
    this.working ??= this.#work();
  }

  async #work(): Promise<void> {
    // Lets the other requests of this tick join the first batch.
    await Promise.resolve();
    while (this.#queue.length > 0) {
      const batch = this.#queue.splice(0);
      this.#batch = batch;
      try {
        await this.#handle(batch);
      } catch (error) {
        this.#sequencer = undefined;
        this.#host.onError(error);
        for (const { reply } of batch) reply(UNAVAILABLE);
      }
    }
    this.#batch = [];
    this.working = undefined;
    this.#host.onIdle();
  }

  async #handle(batch: readonly Queued[]): Promise<void> {
    // Submissions need not read the journal: if the sequencer is behind, their append fails.
    const known = this.#sequencer;
    const canSkipRead =
      known !== undefined &&
      batch.every(
        ({ request }) => request.kind === 'submit' && request.revision <= known.head.revision,
      );
    const sequencer = canSkipRead ? known : await this.#load();

    const submissions: [Submission, Reply][] = [];
    for (const { request, reply } of batch) {
      if (request.kind === 'open') reply(this.#open(sequencer, request.type));
      else if (request.kind === 'submit' && sequencer.remembers(request.revision)) {
        submissions.push([request, reply]);
      }
      // A client that is far behind catches up first, and transforms its operation itself.
      else reply(await this.#catchUp(sequencer, request));
    }
    await this.#commit(sequencer, submissions);
  }

  async #load(): Promise<AnySequencer> {
    const { log, type, maxBytes } = this.#host;
    if (this.#sequencer === undefined) {
      this.#sequencer = new Sequencer(type, await log.readSnapshot(), maxBytes);
      this.#snapshotRevision = this.#sequencer.head.revision;
      this.#lengthSinceSnapshot = 0;
    }
    const sequencer = this.#sequencer;
    for await (const commit of log.readCommits(sequencer.head.revision)) {
      sequencer.replay(commit);
      this.#lengthSinceSnapshot += commit.operation.length;
    }
    // A server that only follows another writes no snapshots, which would otherwise free these.
    sequencer.forget(sequencer.head.revision - 2 * SNAPSHOT_COMMITS);
    return sequencer;
  }

  #open(sequencer: AnySequencer, typeName: string): Response {
    const { type, maxBytes } = this.#host;
    if (typeName !== type.name) {
      const reason = `the server has the type ${show(type.name)}, not ${show(typeName)}; pass the same type to both`;
      return rejection(new CrdtError('CRDT_FORMAT', reason));
    }
    const snapshot = sequencer.snapshot();
    const bytes = measureWireData(snapshot.value);
    return bytes > maxBytes
      ? rejection(tooLarge(bytes, maxBytes))
      : { kind: 'snapshot', ...snapshot };
  }

  async #catchUp(sequencer: AnySequencer, from: Position): Promise<Response> {
    try {
      const commits = sequencer.remembers(from.revision)
        ? sequencer.commitsAfter(from)
        : await this.#readPage(from.revision);
      return this.#page(from.revision, commits, sequencer.head);
    } catch (error) {
      const { code } = error as { code?: unknown };
      if (code !== 'CRDT_DIVERGED' && code !== 'JOURNAL_REMOVED') throw error;
      return rejection(diverged(from.revision));
    }
  }

  async #readPage(after: number): Promise<Commit[]> {
    const commits: Commit[] = [];
    let length = 0;
    for await (const commit of this.#host.log.readCommits(after)) {
      commits.push(commit);
      length += commit.operation.length;
      if (commits.length === MAX_PAGE_COMMITS || length > this.#host.maxBytes) break;
    }
    return commits;
  }

  async #commit(
    sequencer: AnySequencer,
    submissions: readonly [Submission, Reply][],
  ): Promise<void> {
    const after = sequencer.head.revision;
    const commits: Commit[] = [];
    for (const [submission, reply] of submissions) {
      try {
        const commit = sequencer.commit(submission);
        if (commit !== undefined) commits.push(commit);
      } catch (error) {
        reply(rejection(error));
      }
    }
    if (commits.length === 0) return;

    await this.#host.log.append(after, commits);
    this.#host.onCommitted(commits.length);
    this.#host.broadcast(this.#page(after, commits, sequencer.head));

    for (const { operation } of commits) this.#lengthSinceSnapshot += operation.length;
    // The first commit has a snapshot too, which records the document's type.
    const isSnapshotDue =
      this.#snapshotRevision === 0 ||
      sequencer.head.revision - this.#snapshotRevision >= SNAPSHOT_COMMITS ||
      this.#lengthSinceSnapshot >= SNAPSHOT_LENGTH;
    if (isSnapshotDue) await this.#writeSnapshot(sequencer);
  }

  /** A snapshot only shortens loading, so one that the journal rejects must not block the edits. */
  async #writeSnapshot(sequencer: AnySequencer): Promise<void> {
    // The commits since the previous snapshot stay, for clients that are slightly behind.
    sequencer.forget(this.#snapshotRevision);
    this.#snapshotRevision = sequencer.head.revision;
    this.#lengthSinceSnapshot = 0;
    try {
      await this.#host.log.writeSnapshot(sequencer.snapshot());
    } catch (error) {
      this.#host.onError(error);
    }
  }

  /** As many commits as fit in a message. A client asks for the rest when it sees `head`. */
  #page(after: number, all: readonly Commit[], head: Position): Response {
    // The sequencer has checked that each individual commit fits.
    if (all.length <= 1) return { kind: 'commits', after, commits: all, head: head.revision };
    const commits: Commit[] = [];
    let bytes = 0;
    for (const commit of all.slice(0, MAX_PAGE_COMMITS)) {
      bytes += measureWireData(commit);
      if (commits.length > 0 && bytes > this.#host.maxBytes) break;
      commits.push(commit);
    }
    return { kind: 'commits', after, commits, head: head.revision };
  }
}
