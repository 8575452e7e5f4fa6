/**
 * What both Paxos protocols need from their surroundings: stable storage, a channel to the other
 * members, ballots, and a way to wait.
 *
 * Invariants: a message is delivered only within one installation, and only to the run of the
 * process that it was meant for. A member whose engine fails stops, as if it had crashed.
 */
import type { Clock, Timer } from '@ds/clock';
import { recoveringClock } from '@ds/clock/internal';
import { invokeSafely, Waiters } from '@ds/internal';
import { among, checked, positive, record, type Shape } from '@ds/internal/calls';
import type { KvProblem } from '@ds/kv';
import { engineProblems } from '@ds/kv/internal';
import type { Channel, NodeId, Transport } from '@ds/transport';
import { PaxosError } from '../errors.ts';
import { type PaxosOptions, sortedMembers } from '../options.ts';
import { type Ballot, ballotAbove } from '../synod.ts';
import { Disk } from './disk.ts';
import { decodeHello, Identity } from './identity.ts';
import { claimIdentity, enginesInUse, type Kind, randomId } from './identity-record.ts';

/** The state of one member. */
export interface PaxosStatus {
  /** This member's id. */
  readonly self: NodeId;
  /** `'joining'` while it may not vote, and `'failed'` after an error of its engine. */
  readonly state: 'joining' | 'open' | 'failed' | 'closed';
  /** Random, and created when the group is founded. */
  readonly installationId: string | undefined;
  /** Foreign, erased, restored and full disks, each with its remedy. */
  readonly problems: readonly KvProblem[];
}

export interface Limit {
  /** In monotonic time. */
  readonly deadline?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export type Deadline = Limit & { readonly deadline: number };

export interface Protocol {
  /** The public function, for error messages. */
  readonly who: string;
  readonly kind: Kind;
  readonly defaultName: string;
  /** The fields of each type of message. */
  readonly messages: Readonly<Record<string, Record<string, Shape>>>;
}

export const MAX_KEY_BYTES = 1024;
const HELLO_INTERVAL_MS = 500;
const MIN_MESSAGE_BYTES = 16_384;
/** The part of a message that is not its value: the fields, and the name of a register. */
const HEADER_BYTES = 2048;

export class Member<Message extends { readonly type: string }> {
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  readonly others: readonly NodeId[];
  readonly name: string;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly random: () => number;
  readonly timeoutMs: number;
  /** The largest value that a message and the engine can hold. */
  readonly maxValueBytes: number;
  readonly disk: Disk;
  readonly identity: Identity;
  /** Called when a peer, this member's right to vote, or the state of its disk has changed. */
  onChange: () => void = () => {};
  readonly #waiters: Waiters;
  readonly #protocol: Protocol;
  readonly #mayFound: boolean;
  readonly #onProblem: (problem: string) => void;
  readonly #cleanups: (() => void)[] = [];
  #channel: Channel<Message & { boot: number }> | undefined;
  #hellos: Channel<ReturnType<typeof decodeHello>> | undefined;
  #timer: Timer | undefined;
  #stopped: PaxosError | undefined;
  #closing: Promise<void> | undefined;

  constructor(protocol: Protocol, options: PaxosOptions) {
    const { transport, store, clock = recoveringClock(), random = Math.random } = options;
    const { self } = transport;
    const members = sortedMembers(protocol.who, options);
    this.#protocol = protocol;
    this.#mayFound = options.bootstrap === true;
    this.#onProblem = options.onProblem ?? ((problem) => console.warn(`@ds/paxos: ${problem}`));
    this.self = self;
    this.members = members;
    this.others = members.filter((id) => id !== self);
    this.name = options.name ?? protocol.defaultName;
    this.transport = transport;
    this.clock = clock;
    this.random = random;
    this.timeoutMs = options.timeoutMs ?? 5_000;
    this.maxValueBytes = valueLimit(protocol.who, options);
    this.#waiters = new Waiters(clock);
    const record = claimIdentity(store, { kind: protocol.kind, self, members, random });
    this.disk = new Disk({
      store,
      clock,
      onChange: () => {
        this.identity.greet();
        this.#changed();
      },
      onFailure: (error) => this.fail(error),
    });
    this.identity = new Identity({
      self,
      record,
      disk: this.disk,
      boot: randomId(random),
      mayFound: this.#mayFound,
      send: (to, hello) => this.#hellos?.isClosed() === false && this.#hellos.send(to, hello),
      onChange: () => this.#changed(),
    });
  }

  /** The reason why this member has stopped, if it has. */
  get stopped(): PaxosError | undefined {
    return this.#stopped;
  }

  /** Opens the channels, builds the protocol with `create`, and stores the identity. */
  async start<P extends { receive(from: NodeId, message: Message): void }>(
    create: () => P,
  ): Promise<P> {
    enginesInUse.add(this.disk.store);
    try {
      const channel = this.#open(this.name, decoderOf<Message>(this.#protocol.messages));
      this.#channel = channel;
      this.#hellos = this.#open(`${this.name}/identity`, decodeHello);
      const protocol = create();
      this.#hellos.onMessage((from, hello) => this.guard(() => this.identity.receive(from, hello)));
      channel.onMessage((from, message) => {
        if (!this.admits(from, message.boot)) return;
        this.guard(() => protocol.receive(from, message));
        this.wake();
      });
      this.onStop(
        this.transport.onPeer(({ kind, peer }) =>
          kind === 'up' ? this.identity.greet([peer]) : this.identity.disconnect(peer),
        ),
      );
      if (!(await this.identity.start())) this.fail(this.disk.space.refusal());
      if (this.#stopped) throw this.#stopped;
      this.#timer = this.clock.setTimer(HELLO_INTERVAL_MS, this.#tick);
      const wait = this.#waitForGroup();
      if (wait !== undefined) invokeSafely('@ds/paxos: onProblem', this.#onProblem, wait);
      return protocol;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** Whether to process a message that `from` has addressed to the run `boot` of this member. */
  admits(from: NodeId, boot: number): boolean {
    return boot === this.identity.bootOf(this.self) && this.identity.bootOf(from) !== undefined;
  }

  /** Best effort: proposers repeat what gets no answer. */
  send(to: NodeId, message: Message): void {
    const boot = this.identity.bootOf(to);
    if (boot === undefined || this.#channel!.isClosed()) return;
    this.#channel!.send(to, { ...message, boot });
  }

  /** Sends an acceptor's reply once the state behind it is durable, and otherwise never. */
  replyDurably(to: NodeId, reply: Message, useReserve = false): void {
    this.identity.noteVote();
    this.spawn(this.disk.sync(useReserve).then((isDurable) => isDurable && this.send(to, reply)));
  }

  isMajority(count: number): boolean {
    return this.identity.isMajority(count);
  }

  /** Whether this member votes, and is connected to enough others that do. */
  hasQuorum(): boolean {
    return this.identity.isVoter() && this.isMajority(this.identity.voters().length);
  }

  /** Whether full disks leave no majority that can store new values. */
  isOutOfSpace(): boolean {
    const voters = this.identity.voters();
    const { length } = voters.filter(({ isFull }) => !isFull);
    return length < voters.length && !this.isMajority(length);
  }

  ballotAbove(known: Ballot): Ballot {
    return ballotAbove(known, this.members.indexOf(this.self), this.members.length);
  }

  /** A limit that ends `ms` from now, or with `outer` if that is earlier. */
  within(ms: number, outer: Limit = {}): Deadline {
    const deadline = Math.min(this.clock.monotonic() + ms, outer.deadline ?? Infinity);
    return { deadline, signal: outer.signal };
  }

  isOver({ deadline = Infinity }: Limit): boolean {
    return this.clock.monotonic() >= deadline - 0.001;
  }

  /** Resolves with true once `holds`, or with false at the deadline. Rejects on abort or stop. */
  until(holds: () => boolean, limit?: Limit): Promise<boolean> {
    return this.#waiters.until(holds, limit);
  }

  async sleep(ms: number, outer?: Limit): Promise<void> {
    await this.until(() => false, this.within(ms, outer));
  }

  /** Has the conditions of `until` evaluated again. Every message does so. */
  wake(): void {
    this.#waiters.wake();
  }

  /** Runs a step of the protocol. After an error its state is unknown, so the member stops. */
  guard(step: () => void): void {
    try {
      if (!this.#stopped) step();
    } catch (error) {
      this.fail(error);
    }
  }

  /** Like `guard`, for a task in the background. */
  spawn(task: Promise<unknown>): void {
    task.catch((error: unknown) => this.fail(error));
  }

  fail(cause: unknown): void {
    if (this.#stopped) return;
    this.disk.abandon();
    const detail = cause instanceof Error ? cause.message : String(cause);
    const message = `this member has stopped (${detail}); reopen the engine and the member`;
    this.#stop(new PaxosError('PAXOS_FAILED', message, { cause }));
  }

  onStop(cleanup: () => void): void {
    this.#cleanups.push(cleanup);
  }

  status(): PaxosStatus {
    const running = this.identity.isVoter() ? 'open' : 'joining';
    const stopped = this.#closing || this.#stopped?.code === 'PAXOS_CLOSED' ? 'closed' : 'failed';
    const failure = stopped === 'failed' ? this.#stopped : undefined;
    return {
      self: this.self,
      state: this.#stopped ? stopped : running,
      installationId: this.identity.installation ?? undefined,
      problems: [...this.identity.problems(), ...engineProblems(failure), ...this.#diskProblems()],
    };
  }

  /** The likely reason for a timeout, with its remedy. */
  obstacle(): string {
    const [problem] = this.status().problems;
    if (problem) return `${problem.message}; ${problem.remedy}`;
    const absent = this.identity.absent();
    if (this.identity.installation === null) {
      const waitForAll = `a new installation needs all its members once; start [${absent}]`;
      return this.#waitForGroup() ?? waitForAll;
    }
    if (this.isOutOfSpace()) {
      const full = this.identity.voters().flatMap(({ id, isFull }) => (isFull ? [id] : []));
      return `the disks of [${full.sort()}] are full, so no majority has space; free some`;
    }
    const detail =
      absent.length > 0 ? `[${absent}] cannot be reached` : 'all members are connected';
    return `no majority has answered, and ${detail}; check the members and retry`;
  }

  /** What to tell the user of an empty member that founds no group. Undefined for any other. */
  #waitForGroup(): string | undefined {
    if (this.#mayFound || this.identity.installation !== null) return undefined;
    return `'${this.self}' has no data, and waits to join its group. If this is the group's first start, pass bootstrap: true`;
  }

  close(): Promise<void> {
    this.#stop(new PaxosError('PAXOS_CLOSED', 'this member is closed'));
    // Nothing depends on this write succeeding: what it holds can be learned again.
    this.#closing ??= this.disk.sync().then(() => void enginesInUse.delete(this.disk.store));
    return this.#closing;
  }

  readonly #tick = (): void => {
    if (this.#channel!.isClosed()) {
      this.#stop(new PaxosError('PAXOS_CLOSED', "this member's transport is closed"));
      return;
    }
    this.#timer = this.clock.setTimer(HELLO_INTERVAL_MS, this.#tick);
    this.identity.tick();
    // Stores what was learned since the last vote.
    void this.disk.sync();
  };

  #diskProblems(): KvProblem[] {
    const { problems } = this.disk.space;
    if (this.#protocol.kind !== 'registers') return problems;
    // Registers cannot be deleted.
    const message = 'the disk is full, so this member neither votes nor proposes';
    const remedy = 'free disk space; it then resumes without a restart';
    return problems.map((problem) => ({ ...problem, message, remedy }));
  }

  #changed(): void {
    this.guard(this.onChange);
    this.wake();
  }

  #open<M>(name: string, decode: (plain: unknown) => M): Channel<M> {
    const channel = this.transport.channel(name, decode);
    this.onStop(() => channel.close());
    return channel;
  }

  #stop(reason: PaxosError): void {
    if (this.#stopped) return;
    this.#stopped = reason;
    this.#timer?.cancel();
    this.#waiters.close(reason);
    this.disk.space.close();
    for (const cleanup of this.#cleanups) cleanup();
  }
}

function valueLimit(who: string, { transport, store }: PaxosOptions): number {
  const bytes = Math.min(Math.floor(transport.maxMessageBytes), store.maxValueBytes, 2 ** 20);
  if (bytes >= MIN_MESSAGE_BYTES && store.maxKeyBytes >= MAX_KEY_BYTES + 2) {
    return bytes - HEADER_BYTES;
  }
  throw new RangeError(
    `${who}: messages and stored values must hold ${MIN_MESSAGE_BYTES} bytes, and keys ${MAX_KEY_BYTES + 2}; ` +
      `got limits of ${transport.maxMessageBytes}, ${store.maxValueBytes} and ${store.maxKeyBytes}`,
  );
}

function decoderOf<M>(messages: Protocol['messages']): (plain: unknown) => M & { boot: number } {
  const shapes = Object.entries(messages).map(([type, fields]) =>
    record({ type: among(type), boot: positive, ...fields }),
  );
  return (plain) =>
    checked('Paxos message', plain, (value) => shapes.some((shape) => shape(value)));
}
