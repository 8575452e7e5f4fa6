/**
 * A client's open document. It connects the client state (client-state.ts) to a transport and a
 * clock: it sends the pending operation, feeds in commits in revision order, and repeats its
 * requests on each heartbeat and reconnect until they take effect.
 */
import type { Clock, Timer } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  invokeSafely,
  MONOTONIC_CLOCK,
  measureWireData,
  name,
  positive,
  required,
  show,
  signal,
  TRANSPORT_WITH_PEERS,
  Waiters,
} from '@ds/internal';
import { CrdtError } from '../errors.ts';
import { Listeners } from '../listeners.ts';
import { openSessionChannel, type SessionChannel } from './client-channel.ts';
import { ClientState } from './client-state.ts';
import {
  DOCUMENT_ID,
  maxPayloadBytes,
  type OtTransport,
  type Request,
  type Response,
  tooLarge,
  transitHeartbeats,
} from './messages.ts';
import { decodeValue, OT_TYPE, type OtType } from './ot-type.ts';
import { type TextOperation, textType } from './text-type.ts';

/** The options of {@link openOtDocument}. */
export interface OtDocumentOptions<Value = string, Operation = TextOperation> {
  /** Reaches the server. Many documents can share it, but the server needs its own. */
  readonly transport: OtTransport;
  /** The document's name: 1 to 200 bytes. */
  readonly id: string;
  /** The server's node id. @default the first peer that answers */
  readonly server?: string | undefined;
  /** The server's type. @default textType */
  readonly type?: OtType<Value, Operation> | undefined;
  /** How often to ask for missed commits and resend the pending operation. @default 2000 */
  readonly heartbeatIntervalMs?: number | undefined;
  /** How long opening may take. An open document retries without limit. @default 10000 */
  readonly timeoutMs?: number | undefined;
  /** Aborts opening. It has no effect on the open document. */
  readonly signal?: AbortSignal | undefined;
  /** Runs the heartbeat and the timeout. @default systemClock */
  readonly clock?: Clock | undefined;
  /** Returns a number in [0, 1), for a session id that no other client has. @default Math.random */
  readonly random?: (() => number) | undefined;
  /** Gets the message of each problem of the open document. @default undefined */
  readonly onProblem?: ((problem: string) => void) | undefined;
}

/** A change to a document's `value`. */
export interface OtChange<Operation = TextOperation> {
  /** Transforms the previous `value` into the new one. It is this listener's own copy. */
  readonly operation: Operation;
  /** Whether it came from this document's `submit`. */
  readonly isLocal: boolean;
}

/** The state of an open document. */
export interface OtDocumentStatus {
  /** The number of commits that `value` includes. */
  readonly revision: number;
  /** Whether every local edit is durable on the server. */
  readonly isSaved: boolean;
  /** Whether the transport has a connection to the server. */
  readonly isConnected: boolean;
  /** Why edits are not being saved. Every code but `CRDT_UNAVAILABLE` has closed the document. */
  readonly problem: CrdtError | undefined;
}

/** A document that is kept in step with a server. */
export interface OtDocument<Value = string, Operation = TextOperation> extends AsyncDisposable {
  /** The current value, with all local edits, also after a failure. It must not be modified. */
  readonly value: Value;
  /**
   * Applies an edit to `value` immediately, also while offline, and sends it to the server.
   * @throws the type's error for an invalid operation, or `CRDT_LIMIT` for one that exceeds a
   *   message; neither changes the document. After it has closed, the error that closed it.
   */
  submit(operation: Operation): void;
  /**
   * Resolves when every edit submitted so far is durable on the server. It waits through outages.
   * @throws {CrdtError} the error that closed the document
   */
  flush(options?: {
    /** Aborts the wait. The edits are still sent. */
    readonly signal?: AbortSignal | undefined;
  }): Promise<void>;
  /** Calls `listener` after each local or remote change. Returns an unsubscribe function. */
  onChange(listener: (change: OtChange<Operation>) => void): () => void;
  /** Calls `listener` when a problem arises. Returns an unsubscribe function. */
  onProblem(listener: (problem: CrdtError) => void): () => void;
  /** Returns the current state. */
  status(): OtDocumentStatus;
  /** Stops immediately. Unsaved edits may be lost, so await `flush` first. */
  close(): Promise<void>;
}

const FIELDS: Fields<OtDocumentOptions> = {
  transport: required(TRANSPORT_WITH_PEERS),
  id: required(DOCUMENT_ID),
  server: name,
  type: OT_TYPE,
  heartbeatIntervalMs: positive,
  timeoutMs: positive,
  signal,
  clock: MONOTONIC_CLOCK,
  random: callable,
  onProblem: callable,
};

/**
 * Opens a document on a server that runs {@link serveOt}. A new id gives an empty document.
 *
 * @throws {CrdtError} `CRDT_UNAVAILABLE` after `timeoutMs`, `CRDT_REJECTED` without access,
 *   `CRDT_FORMAT` for another type than the server's, or `CRDT_LIMIT`
 * @example
 * ```ts
 * const notes = await openOtDocument({ transport, id: 'notes' });
 * notes.submit(['Hello']);
 * await notes.flush();
 * ```
 */
export async function openOtDocument<Value = string, Operation = TextOperation>(
  options: OtDocumentOptions<Value, Operation>,
): Promise<OtDocument<Value, Operation>> {
  const checked = checkOptions<typeof options>('openOtDocument', options, FIELDS);
  checked.signal?.throwIfAborted();
  const client = new Client(checked);
  try {
    await client.open();
    const { onProblem } = checked;
    if (onProblem) client.onProblem(({ message }) => onProblem(message));
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}

/** Each listener decodes its own operation, so it cannot change what is sent or what others get. */
type EncodedChange = [json: string, isLocal: boolean];

class Client<Value, Operation> implements OtDocument<Value, Operation> {
  readonly #options: OtDocumentOptions<Value, Operation>;
  readonly #type: OtType<Value, Operation>;
  readonly #clock: Clock;
  readonly #session: string;
  readonly #channel: SessionChannel;
  readonly #stopWatchingPeers: () => void;
  readonly #waiters: Waiters;
  readonly #changeListeners = new Listeners<EncodedChange>();
  readonly #problemListeners = new Listeners<[CrdtError]>();
  readonly #changes: EncodedChange[] = [];
  /** Undefined until the snapshot arrives. */
  #state: ClientState<Value, Operation> | undefined;
  #server: string | undefined;
  #heartbeat: Timer | undefined;
  /** The number of operations that have become pending. */
  #sent = 0;
  /** The revision after which the client last asked for commits. */
  #askedAfter = -1;
  /** The heartbeats that must pass before the pending operation is sent again. */
  #transitHeartbeats = 0;
  #problem: CrdtError | undefined;
  #closedBy: CrdtError | undefined;

  constructor(options: OtDocumentOptions<Value, Operation>) {
    const { transport, id, clock = recoveringClock(), random = Math.random } = options;
    const randomWord = (): string => (2 ** 32 + Math.floor(random() * 2 ** 32)).toString(36);
    this.#options = options;
    this.#type = options.type ?? (textType as OtType<unknown, unknown> as OtType<Value, Operation>);
    this.#clock = clock;
    this.#server = options.server;
    this.#session = randomWord() + randomWord();
    this.#waiters = new Waiters(clock);
    const address = { document: id, session: this.#session };
    this.#channel = openSessionChannel(transport, address, (from, response) =>
      this.#receive(from, response),
    );
    this.#stopWatchingPeers = transport.onPeer(({ kind, peer }) => {
      if (kind !== 'up' || peer !== (this.#server ?? peer)) return;
      this.#transitHeartbeats = 0;
      this.#retransmit();
    });
  }

  async open(): Promise<void> {
    const { id, timeoutMs = 10_000, signal } = this.#options;
    const deadline = this.#clock.monotonic() + timeoutMs;
    this.#beat();
    if (await this.#waiters.until(() => this.#state !== undefined, { deadline, signal })) return;
    const why = this.#problem?.message ?? 'no server answered; check that it runs serveOt';
    throw new CrdtError('CRDT_UNAVAILABLE', `${show(id)} did not open in ${timeoutMs} ms: ${why}`);
  }

  get value(): Value {
    return this.#state!.value;
  }

  submit(given: Operation): void {
    if (this.#closedBy) throw this.#closedBy;
    const json: string | undefined = JSON.stringify(
      this.#type.normalize ? this.#type.normalize(given) : given,
    );
    if (json === undefined) {
      throw new TypeError(`an operation must be JSON data, got ${show(given)}`);
    }
    const excess = this.#checkSize(json);
    if (excess) throw excess;
    // Apply what the other replicas will decode, which is also a copy that the caller cannot change.
    this.#state!.edit(JSON.parse(json) as Operation);
    this.#sendNext();
    this.#notify(() => json, true);
  }

  async flush(options?: { readonly signal?: AbortSignal | undefined }): Promise<void> {
    const limit = options === undefined ? options : checkOptions('flush', options, { signal });
    const state = this.#state!;
    if (state.isSaved) return;
    // Operations are acknowledged in order, so later edits do not prolong the wait.
    const last = this.#sent + state.buffer.length;
    await this.#waiters.until(() => this.#sent - (state.pending ? 1 : 0) >= last, limit);
  }

  onChange(listener: (change: OtChange<Operation>) => void): () => void {
    argument('onChange: the listener', listener, callable);
    return this.#changeListeners.add((json, isLocal) => {
      const operation = JSON.parse(json) as Operation;
      invokeSafely('@ds/crdt: onChange', listener, { operation, isLocal });
    });
  }

  onProblem(listener: (problem: CrdtError) => void): () => void {
    argument('onProblem: the listener', listener, callable);
    return this.#problemListeners.add((error) =>
      invokeSafely('@ds/crdt: onProblem', listener, error),
    );
  }

  status(): OtDocumentStatus {
    const { position, isSaved } = this.#state!;
    const isConnected =
      !this.#closedBy && [...this.#options.transport.peers()].includes(this.#server!);
    return { revision: position.revision, isSaved, isConnected, problem: this.#problem };
  }

  async close(): Promise<void> {
    this.#stop(new CrdtError('CRDT_CLOSED', 'the document is closed; open it again'));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #receive(from: string, response: Response): void {
    if (from !== (this.#server ??= from)) return;
    try {
      if (response.kind === 'rejected') {
        this.#transitHeartbeats = 0;
        this.#report(new CrdtError(response.code, response.reason));
      } else if (response.kind === 'commits') {
        if (this.#state !== undefined) this.#receiveCommits(this.#state, response);
      } else if (this.#state === undefined) {
        const { revision, checksum, value } = response;
        this.#state = new ClientState(
          this.#type,
          { revision, checksum },
          decodeValue(this.#type, value),
        );
        this.#problem = undefined;
      }
    } catch (cause) {
      const message = `the type cannot apply what the server sent: ${cause}`;
      this.#report(
        cause instanceof CrdtError ? cause : new CrdtError('CRDT_MALFORMED', message, { cause }),
      );
    }
    this.#waiters.check();
  }

  #receiveCommits(
    state: ClientState<Value, Operation>,
    { after, commits, head }: Extract<Response, { kind: 'commits' }>,
  ): void {
    // Skip the commits that the client has. After a gap, none of them applies.
    const known = state.position.revision - after;
    for (const commit of known < 0 ? [] : commits.slice(known)) {
      const change = state.receive(commit);
      if (change !== undefined) this.#notify(() => JSON.stringify(change.operation), false);
      // A listener may have closed the document.
      if (this.#closedBy) return;
    }
    if (state.pending === undefined) this.#problem = undefined;
    this.#waiters.check();
    this.#sendNext();
    // Ask once per revision, or every broadcast after a gap would fetch the same commits.
    const { revision } = state.position;
    if (revision < head && revision !== this.#askedAfter) this.#sync(state);
  }

  #beat(): void {
    if (this.#channel.isClosed()) {
      this.#report(new CrdtError('CRDT_CLOSED', "the document's transport is closed"));
      return;
    }
    const { heartbeatIntervalMs = 2_000 } = this.#options;
    this.#heartbeat = this.#clock.setTimer(heartbeatIntervalMs, () => this.#beat());
    this.#retransmit();
  }

  #retransmit(): void {
    if (this.#state === undefined) {
      this.#send({ kind: 'open', type: this.#type.name });
      return;
    }
    this.#sync(this.#state);
    if (this.#transitHeartbeats > 0) this.#transitHeartbeats -= 1;
    else this.#sendPending();
  }

  #sync({ position }: ClientState<Value, Operation>): void {
    this.#askedAfter = position.revision;
    this.#send({ kind: 'sync', ...position });
  }

  #sendNext(): void {
    if (!this.#state!.promote(`${this.#session}:${this.#sent + 1}`)) return;
    this.#sent += 1;
    this.#sendPending();
  }

  #sendPending(): void {
    const { position, pending } = this.#state!;
    if (pending === undefined) return;
    const { revision, checksum } = position;
    const operation = JSON.stringify(pending.operation);
    const excess = this.#checkSize(operation);
    if (excess) this.#report(excess);
    if (this.#closedBy) return;
    const request = { kind: 'submit', revision, checksum, id: pending.id, operation } as const;
    const isQueued = this.#channel.send(this.#server!, request);
    this.#transitHeartbeats = isQueued ? transitHeartbeats(operation.length) : 0;
  }

  #send(request: Request): void {
    if (this.#closedBy) return;
    if (this.#server !== undefined) this.#channel.send(this.#server, request);
    else for (const peer of this.#options.transport.peers()) this.#channel.send(peer, request);
  }

  #checkSize(operation: string): CrdtError | undefined {
    const bytes = measureWireData(operation);
    const maxBytes = maxPayloadBytes(this.#options.transport);
    return bytes > maxBytes ? tooLarge(bytes, maxBytes) : undefined;
  }

  #notify(encode: () => string, isLocal: boolean): void {
    if (this.#changeListeners.all.size === 0) return;
    this.#changes.push([encode(), isLocal]);
    this.#changeListeners.emit(this.#changes);
  }

  /** An unavailable server may recover. Any other problem would recur, so it ends the session. */
  #report(problem: CrdtError): void {
    if (this.#closedBy || problem.code === this.#problem?.code) return;
    this.#problem = problem;
    if (problem.code !== 'CRDT_UNAVAILABLE') this.#stop(problem);
    this.#problemListeners.emit([[problem]]);
  }

  #stop(reason: CrdtError): void {
    if (this.#closedBy) return;
    this.#send({ kind: 'leave' });
    this.#closedBy = reason;
    this.#heartbeat?.cancel();
    this.#stopWatchingPeers();
    this.#channel.close();
    this.#waiters.close(reason);
  }
}
