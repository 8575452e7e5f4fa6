/**
 * The demo's node processes, with fault injection and membership changes.
 *
 * A node is observed only through its process state and by polling `GET /status` every
 * `POLL_EVERY_MS`, as any user could. So the demo also notices a user who kills or pauses a process
 * from a terminal.
 *
 * Invariants: a node's state follows `starting -> running <-> cut off -> killed -> starting`, and
 * its commands are serialized. At most one membership change is in progress. It may wait for a
 * majority without limit, so no command waits for it: the command may be the restart that it needs.
 * `close()` leaves no process running.
 */
import { rmSync } from 'node:fs';
import { DemoError, freePorts } from '@ds/demo';
import { eitherSignal } from '@ds/internal';
import { KvClient, KvError } from '../client/http-client.ts';
import type { EventLog } from './event-log.ts';
import { createMember, type Member, type MemberOptions, recordPoll, stateOf } from './member.ts';
import { readNodeList, writeNodeList } from './node-list.ts';
import { leaderOf, quorumOf } from './quorum.ts';
import {
  MAX_NODES,
  type MembershipChange,
  MIN_NODES,
  type NodeState,
  type NodeStatus,
  type NodeView,
  TOO_FEW_NODES,
} from './state.ts';
import type { Syncs } from './sync-count.ts';
import { wait } from './wait.ts';

const POLL_EVERY_MS = 200;
const STATUS_WITHIN_MS = 1_000;
const START_WITHIN_MS = 20_000;
const CATCH_UP_WITHIN_MS = 120_000;
const CHANGE_AGAIN_MS = 1_000;
/** How long a paused node can hold up a membership change, after the client has probed it. */
const SILENT_AFTER_MS = 2_000;
/** The states in which a node is polled. */
const POLLED: ReadonlySet<NodeState> = new Set(['running', 'cut off']);
/** How a process ends after `kill -9`, and after a plain `kill`. */
const KILLED_EXITS: readonly string[] = ['SIGKILL', 'exit code 0'];

export interface ClusterOptions extends Omit<MemberOptions, 'onExit'> {
  /** The number of nodes in a new cluster. */
  readonly size: number;
  /** The number of records that this run imports. */
  readonly records: number;
  /** Whether a user can restart a node. If not, a node that is killed from outside fails the run. */
  readonly isAttended: boolean;
  readonly events: EventLog;
  /** Time since the demo started. */
  readonly elapsedMs: () => number;
  /** Called when a running node exits unexpectedly. */
  readonly onFailure: (error: DemoError) => void;
}

export interface Kill {
  readonly id: string;
  /** Whether it was the leader when it was killed. */
  readonly led: boolean;
  readonly killedAtMs: number;
  readonly goneAtMs: number;
}

/** A running node that can be read. */
export interface Replica {
  readonly httpUrl: string;
  /** Aborts when the node's process exits or falls silent. */
  readonly lifetime: AbortSignal;
}

interface PendingChange {
  readonly id: string;
  view: MembershipChange;
  readonly cancel: AbortController;
}

export class Cluster {
  readonly #options: ClusterOptions;
  #members: readonly Member[] = [];
  #nextNumber = 1;
  readonly #events: EventLog;
  readonly #elapsedMs: () => number;
  readonly #closing = new AbortController();
  #polls: Promise<unknown> = Promise.resolve();
  #announcedTerm = 0;
  #change: PendingChange | undefined;
  /** Settles when all membership changes so far have ended, including cancelled ones. */
  #changesEnded: Promise<unknown> = Promise.resolve();
  readonly #awaited = new Set<string>();

  constructor(options: ClusterOptions) {
    this.#options = options;
    this.#events = options.events;
    this.#elapsedMs = options.elapsedMs;
  }

  get ids(): readonly string[] {
    return this.#members.map((member) => member.id);
  }

  get isChanging(): boolean {
    return this.#change !== undefined;
  }

  /** Whether a node is killed, cut off or paused, and may stay so for as long as the user likes. */
  get isDisturbed(): boolean {
    const states = this.#members.map(stateOf);
    const isPaused = this.#options.isAttended && states.includes('silent');
    return isPaused || states.includes('killed') || states.includes('cut off');
  }

  /** Starts every node and resolves when a leader is elected. */
  async start(): Promise<void> {
    const { directory, size, records } = this.#options;
    const { ids, next, isNew } = readNodeList(directory, size, records);
    this.#nextNumber = next;
    const ports = await freePorts(ids.length * 2);
    const addresses = ids.map((id, index) => {
      const [httpPort, peerPort] = ports.slice(index * 2);
      return { id, httpPort: httpPort!, peerPort: peerPort! };
    });
    const peers = addresses.map(({ id, peerPort }) => ({
      id,
      peerUrl: `ws://127.0.0.1:${peerPort}`,
    }));
    this.#members = addresses.map((address) => {
      const others = peers.filter(({ id }) => id !== address.id);
      return createMember(address, others, !isNew, this.#memberOptions());
    });
    writeNodeList(directory, { ids, next, records });
    // The page offers Restart only once the cluster has started.
    const canRestart = false;
    await Promise.all(this.#members.map((member) => this.#startProcess(member, canRestart)));
    this.#polls = this.#poll();
    await this.waitUntil(
      () => this.leader() !== undefined,
      'no leader was elected',
      START_WITHIN_MS,
    );
    // An earlier run may have ended before a node that it started had joined.
    if (!isNew) for (const id of ids) await this.#changeMember(id, 'voter', this.#closing.signal);
  }

  views(): NodeView[] {
    return this.#members.map((member) => {
      const { id, httpUrl, status, process } = member;
      return {
        id,
        httpUrl,
        state: stateOf(member),
        ...(process.pid === undefined ? {} : { pid: process.pid }),
        ...(status === undefined ? {} : { status }),
        ...(this.#change?.id === id ? { change: this.#change.view } : {}),
        isAwaited: this.#awaited.has(id),
      };
    });
  }

  /** The URLs of all nodes, including dead ones, which will be restarted. */
  urls(): readonly string[] {
    return this.#members.map((member) => member.httpUrl);
  }

  /** The reachable leader with the highest term, according to the last poll. */
  leader(): NodeView | undefined {
    return leaderOf(this.views());
  }

  /** Sends SIGKILL and resolves after the exit; `undefined` if the node was not running. */
  async kill(id: string): Promise<Kill | undefined> {
    return this.#serializeForNode(id, async (member) => {
      // Query again, because leadership may have moved since the last poll.
      const led = member.process.alive && (await this.#fetchStatus(member))?.role === 'leader';
      return this.#kill(member, led);
    });
  }

  /** Kills the leader; `undefined` if there is none. */
  async killLeader(): Promise<Kill | undefined> {
    const id = this.leader()?.id;
    return id === undefined ? undefined : this.kill(id);
  }

  async #kill(member: Member, led: boolean): Promise<Kill | undefined> {
    const { id, process: server } = member;
    if (!server.alive) return undefined;
    member.state = 'killed';
    member.catchUp = undefined;
    const killedAtMs = this.#elapsedMs();
    await server.kill();
    const role = led ? 'the leader' : 'a follower';
    this.#events.add('kill', `${id}, ${role}, was killed (SIGKILL)`, id);
    return { id, led, killedAtMs, goneAtMs: this.#elapsedMs() };
  }

  async restart(id: string): Promise<void> {
    await this.#serializeForNode(id, async (member) => {
      if (member.process.alive) return;
      this.#events.add('restart', `${id} is restarting with its data`, id);
      const sinceMs = this.#elapsedMs();
      await this.#startProcess(member);
      const from = member.status?.appliedIndex ?? 0;
      member.catchUp = { to: this.commitIndex(), from, sinceMs };
    });
  }

  /** Partitions this node from the others. Clients can still reach it. */
  async cut(id: string): Promise<void> {
    await this.#serializeForNode(id, async (member) => {
      if (member.state !== 'running') return;
      member.process.sendLine('isolate');
      member.state = 'cut off';
      this.#events.add('cut', `${id} was partitioned from the other nodes`, id);
    });
  }

  async rejoin(id: string): Promise<void> {
    await this.#serializeForNode(id, async (member) => {
      if (member.state !== 'cut off') return;
      member.process.sendLine('rejoin');
      member.state = 'running';
      this.#events.add('rejoin', `${id} can reach the other nodes again`, id);
      const from = member.status?.appliedIndex ?? 0;
      member.catchUp = { to: this.commitIndex(), from, sinceMs: this.#elapsedMs() };
    });
  }

  /**
   * Starts a node with an empty disk and adds it. Resolves with its name when it is a voter, or
   * with `undefined` if it is removed first.
   */
  async add(): Promise<string | undefined> {
    if (this.#members.length >= MAX_NODES) {
      throw new DemoError(`The demo runs ${MAX_NODES} nodes at most.`);
    }
    const id = `n${this.#nextNumber}`;
    return this.#runChange(id, 'joining', async (signal) => {
      const [httpPort, peerPort] = await freePorts(2);
      const address = { id, httpPort: httpPort!, peerPort: peerPort! };
      const member = createMember(address, this.#members, true, this.#memberOptions());
      this.#nextNumber += 1;
      this.#setMembers([...this.#members, member]);
      const sinceMs = this.#elapsedMs();
      this.#events.add('join', `${id}, a new node with an empty disk, is joining`, id);
      await this.#serializeForNode(id, () => this.#startProcess(member));
      await this.#changeMember(id, 'voter', signal);

      await this.#pollOne(member);
      const seconds = ((this.#elapsedMs() - sinceMs) / 1_000).toFixed(1);
      const { lastIndex = 0, snapshotsInstalled = 0 } = member.status ?? {};
      const how = snapshotsInstalled > 0 ? ', most of it as a snapshot' : '';
      const entries = lastIndex.toLocaleString('en');
      const text = `${id} is a member after ${seconds} s: it holds ${entries} log entries${how}`;
      this.#events.add('joined', text, id);
      return id;
    });
  }

  /**
   * Removes the node from the cluster, then stops its process and deletes its data. If the node is
   * still joining, this cancels its addition.
   */
  async remove(id: string): Promise<void> {
    if (this.#members.length <= MIN_NODES) {
      throw new DemoError(
        `The demo needs at least ${MIN_NODES} nodes: add one before you remove one.`,
      );
    }
    if (this.#change?.id === id && this.#change.view.kind === 'joining') {
      this.#change.cancel.abort();
      this.#change = undefined;
    }
    await this.#runChange(id, 'leaving', async (signal) => {
      await this.#changeMember(id, 'removed', signal);
      await this.#serializeForNode(id, async (member) => {
        await member.process.stop();
        this.#setMembers(this.#members.filter((other) => other !== member));
        rmSync(member.directory, { recursive: true, force: true });
        this.#events.add('left', `${id} was removed from the cluster and has stopped`, id);
      });
    });
  }

  /** The highest commit index any node has reported. */
  commitIndex(): number {
    return Math.max(0, ...this.#members.map((member) => member.status?.commitIndex ?? 0));
  }

  /**
   * Waits until the node is running and has applied its log up to `index`. Resolves with its URL and
   * a signal that aborts when it no longer answers, or with `undefined` if it is removed first.
   */
  async untilApplied(id: string, index: number, signal: AbortSignal): Promise<Replica | undefined> {
    const hasApplied = (): boolean => {
      const member = this.#memberOf(id);
      if (member === undefined) return true;
      const { process, status } = member;
      return stateOf(member) === 'running' && process.alive && (status?.appliedIndex ?? 0) >= index;
    };
    this.#awaited.add(id);
    try {
      await this.waitUntil(hasApplied, `${id} did not catch up`, CATCH_UP_WITHIN_MS, signal);
    } finally {
      this.#awaited.delete(id);
    }
    const member = this.#memberOf(id);
    if (member === undefined) return undefined;
    const lifetime = eitherSignal(member.process.lifetime, member.answering.signal);
    return { httpUrl: member.httpUrl, lifetime };
  }

  /** Sync counts by node, available after all processes exit; `undefined` without strace. */
  async syncs(): Promise<Record<string, Syncs> | undefined> {
    const counts: Record<string, Syncs> = {};
    for (const { id, syncs } of this.#members) {
      if (syncs !== undefined) counts[id] = await syncs.total();
    }
    return Object.keys(counts).length === 0 ? undefined : counts;
  }

  /**
   * Waits for the polled view to satisfy `condition`. The timeout detects a cluster that is stuck by
   * itself, so it runs only while the user has disturbed no node.
   */
  async waitUntil(
    condition: () => boolean,
    otherwise: string,
    withinMs: number,
    signal?: AbortSignal,
  ): Promise<void> {
    let deadline = performance.now() + withinMs;
    while (!condition()) {
      if (this.isDisturbed) deadline = performance.now() + withinMs;
      if (performance.now() > deadline) {
        throw new DemoError(`Within ${withinMs / 1_000} s ${otherwise}.`);
      }
      await wait(POLL_EVERY_MS / 4, signal ?? this.#closing.signal);
    }
  }

  /** Stops every process, with SIGTERM first. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort(new DemoError('The demo is shutting down.'));
    await this.#changesEnded;
    await Promise.all(this.#members.map((member) => member.process.stop()));
    await this.#polls;
  }

  #memberOptions(): MemberOptions {
    const { onFailure } = this.#options;
    return { ...this.#options, onExit: (member, how) => this.#exited(member, how, onFailure) };
  }

  #setMembers(members: readonly Member[]): void {
    this.#members = members;
    const ids = members.map(({ id }) => id);
    const { directory, records } = this.#options;
    writeNodeList(directory, { ids, next: this.#nextNumber, records });
  }

  /** Retries until the change succeeds, which is safe because it is idempotent. */
  async #changeMember(id: string, as: 'voter' | 'removed', signal: AbortSignal): Promise<void> {
    await using client = new KvClient({
      endpoints: this.urls(),
      attemptTimeoutMs: SILENT_AFTER_MS,
    });
    for (;;) {
      try {
        await client.changeMember(id, as, { signal });
        return;
      } catch (error) {
        signal.throwIfAborted();
        if (!(error instanceof KvError)) throw error;
        // The server's advice may be another change, which the demo refuses while this one is pending.
        const isBlocked = error.code === 'KV_UNSAFE_CHANGE' || !quorumOf(this.views()).hasMajority;
        const problem = isBlocked && this.isDisturbed ? TOO_FEW_NODES : error.message;
        const change = this.#change;
        if (change?.view.problem !== problem) {
          this.#events.add('trouble', `the membership change will be retried: ${problem}`, id);
        }
        if (change !== undefined) change.view = { ...change.view, problem };
        await wait(CHANGE_AGAIN_MS, signal);
      }
    }
  }

  /** @param canRestart whether the user can restart a node that hangs. If not, that fails the run. */
  async #startProcess(member: Member, canRestart = this.#options.isAttended): Promise<void> {
    const { id, process: server } = member;
    this.#closing.signal.throwIfAborted();
    member.state = 'starting';
    server.start();
    const deadline = performance.now() + START_WITHIN_MS;
    for (;;) {
      const pid = server.pid;
      if (pid === undefined) {
        await server.outputClosed;
        if (this.#hasLeft(member) || stateOf(member) === 'killed') return;
        throw new DemoError(`Node ${id} did not start (${server.exit}).`, {
          output: server.lastLines,
        });
      }
      const status = await this.#fetchStatus(member);
      // Check the pid: another program could be listening on this port.
      if (status?.pid === pid) {
        member.status = status;
        member.state = 'running';
        recordPoll(member, true);
        return;
      }
      if (performance.now() > deadline) {
        await server.kill();
        member.state = 'killed';
        const text = `${id} did not respond within ${START_WITHIN_MS / 1_000} s of starting`;
        if (!canRestart) throw new DemoError(`Node ${text}.`, { output: server.lastLines });
        this.#events.add('kill', `${text}, and was killed`, id);
        return;
      }
      await wait(50, this.#closing.signal);
    }
  }

  /** Polls all nodes concurrently, so that their log positions are comparable. */
  async #poll(): Promise<void> {
    const asking = new Map<Member, Promise<void>>();
    while (!this.#closing.signal.aborted) {
      for (const member of this.#members) {
        // Skip a node whose previous poll is still pending.
        if (!POLLED.has(member.state) || asking.has(member)) continue;
        asking.set(
          member,
          this.#pollOne(member).finally(() => asking.delete(member)),
        );
      }
      await wait(POLL_EVERY_MS);
    }
    await Promise.all(asking.values());
  }

  async #pollOne(member: Member): Promise<void> {
    const { id, process: server } = member;
    const { pid } = server;
    const status = await this.#fetchStatus(member);
    if (pid === undefined || pid !== server.pid) return;
    const hasAnswered = status?.pid === pid;
    if (recordPoll(member, hasAnswered)) {
      if (hasAnswered) this.#events.add('rejoin', `${id} answers again`, id);
      else this.#events.add('trouble', `${id} has stopped answering`, id);
    }
    if (hasAnswered) this.#onStatus(member, status);
  }

  #onStatus(member: Member, status: NodeStatus): void {
    member.status = status;
    const { id, catchUp } = member;
    if (
      status.role === 'leader' &&
      status.term > this.#announcedTerm &&
      member.state === 'running'
    ) {
      const hasSkipped = this.#announcedTerm > 0 && status.term > this.#announcedTerm + 1;
      const remark = hasSkipped ? ' (terms may skip numbers)' : '';
      this.#announcedTerm = status.term;
      this.#events.add('leader', `${id} is the leader in term ${status.term}${remark}`, id);
    }
    if (catchUp === undefined || status.appliedIndex < catchUp.to) return;
    member.catchUp = undefined;
    const entries = (catchUp.to - catchUp.from).toLocaleString('en');
    const seconds = ((this.#elapsedMs() - catchUp.sinceMs) / 1_000).toFixed(1);
    this.#events.add(
      'caught-up',
      `${id} is back after ${seconds} s and has caught up on ${entries} log entries`,
      id,
    );
  }

  async #fetchStatus(member: Member): Promise<NodeStatus | undefined> {
    try {
      const signal = AbortSignal.timeout(STATUS_WITHIN_MS);
      const response = await fetch(`${member.httpUrl}/status`, { signal });
      return response.ok ? ((await response.json()) as NodeStatus) : undefined;
    } catch {
      // The node is dead, starting or busy; the next poll retries.
      return undefined;
    }
  }

  #exited(member: Member, how: string, onFailure: ClusterOptions['onFailure']): void {
    const starting = member.state === 'starting';
    member.state = 'stopped';
    member.catchUp = undefined;
    if (this.#hasLeft(member)) return;
    if (this.#options.isAttended && KILLED_EXITS.includes(how)) {
      member.state = 'killed';
      this.#events.add('kill', `${member.id} was killed from outside the demo`, member.id);
      return;
    }
    if (starting) return; // `#startProcess` reports the failure.
    const last = member.process.lastLines.at(-1);
    const said = last === undefined ? '' : `: ${last.slice(0, 200)}`;
    this.#events.add('trouble', `${member.id} exited unexpectedly (${how})${said}`, member.id);
    const output = member.process.lastLines;
    onFailure(new DemoError(`Node ${member.id} exited unexpectedly (${how}).`, { output }));
  }

  /** A removed node exits by itself, possibly before the leader's confirmation arrives here. */
  #hasLeft(member: Member): boolean {
    const isLeaving = this.#change?.id === member.id && this.#change.view.kind === 'leaving';
    const isRemoved = isLeaving || !this.#members.includes(member);
    return isRemoved && member.process.exit === 'exit code 0';
  }

  /** Refuses a second change instead of queueing it. Resolves with `undefined` if cancelled. */
  async #runChange<T>(
    id: string,
    kind: MembershipChange['kind'],
    run: (signal: AbortSignal) => Promise<T>,
  ): Promise<T | undefined> {
    if (this.#change !== undefined) {
      const { id: other, view } = this.#change;
      throw new DemoError(`${other} is still ${view.kind}: the members change one at a time.`);
    }
    const change = { id, view: { kind }, cancel: new AbortController() };
    this.#change = change;
    const result = run(eitherSignal(this.#closing.signal, change.cancel.signal));
    this.#changesEnded = Promise.allSettled([this.#changesEnded, result]);
    try {
      return await result;
    } catch (error) {
      if (error === change.cancel.signal.reason) return undefined;
      throw error;
    } finally {
      if (this.#change === change) this.#change = undefined;
    }
  }

  /** A command has no effect if its node is removed before its turn. */
  async #serializeForNode<T>(
    id: string,
    run: (member: Member) => Promise<T>,
  ): Promise<T | undefined> {
    const member = this.#memberOf(id);
    if (member === undefined) return undefined;
    const result = member.commandQueue.then(() =>
      this.#members.includes(member) ? run(member) : undefined,
    );
    member.commandQueue = result.catch(() => {});
    return result;
  }

  #memberOf(id: string): Member | undefined {
    return this.#members.find((candidate) => candidate.id === id);
  }
}
