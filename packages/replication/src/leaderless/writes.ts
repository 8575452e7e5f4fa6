/**
 * Coordinates puts and deletes.
 *
 * 1. Wait until enough replicas are reachable, so that a failure up to here has no effect.
 * 2. A node that is not a home replica forwards the write, at most once.
 * 3. The home replica gives the write its dot, and sends the key's whole state to the others while
 *    it syncs its own copy. Sending a state again is harmless.
 * 4. Each replica that misses the write gets a hint.
 */
import { type Ack, KvError } from '@ds/kv';
import {
  contextOf,
  decodeState,
  EMPTY,
  encodeState,
  type KeyState,
  latestStamp,
  valuesOf,
} from '../conflicts/key-state.ts';
import { formatVersion } from '../conflicts/version.ts';
import type { Call } from './call.ts';
import type { HintedHandoff } from './hinted-handoff.ts';
import { partitionOf } from './membership.ts';
import { APPLIED, type Argument, CLOCK_AHEAD } from './messages.ts';
import type { LocalNode } from './node.ts';
import { NotExecuted, type Peers, type Reply } from './peers.ts';
import type { Reads } from './reads.ts';
import { DATA } from './replica.ts';

export interface Mutation {
  readonly key: Uint8Array;
  /** Undefined for a delete. */
  readonly value: Uint8Array | undefined;
  /** The writes that it supersedes. */
  readonly context: KeyState;
  readonly ack: Ack;
}

interface Issued {
  readonly bytes: Uint8Array;
  readonly version: string;
  readonly durable: Promise<void>;
}

export class Writes {
  readonly #node: LocalNode;
  readonly #peers: Peers;
  readonly #reads: Reads;
  readonly #hints: HintedHandoff;

  constructor(node: LocalNode, peers: Peers, reads: Reads, hints: HintedHandoff) {
    this.#node = node;
    this.#peers = peers;
    this.#reads = reads;
    this.#hints = hints;
  }

  async write(mutation: Mutation, call: Call, forwarded: boolean): Promise<string> {
    const node = this.#node;
    const { key, ack } = mutation;
    const isReady = (id: string): boolean => this.#peers.isReady(id);
    const possible = (): boolean =>
      node.usable &&
      (ack === 'one' || node.safety.hasQuorum(node.homesOf(key), this.#needed(ack), isReady));
    for (let refreshed = false; ; ) {
      if (node.replica.failure || !possible()) await call.until(possible);
      if (!node.usable) continue;
      const isVoid = mutation.value === undefined && mutation.context.vector.length === 0;
      if (isVoid && node.resolution.kind !== 'last-wins') return formatVersion(key, EMPTY);
      if (node.isHome(key)) {
        if (refreshed || !this.#mustRefresh(mutation)) return this.#coordinate(mutation, call);
        const state = await this.#reads.get(key, false, call);
        // Under last-wins, the write replaces any state whose timestamp this node has passed.
        const passed =
          node.resolution.kind === 'last-wins' && latestStamp(state) <= node.time.latest;
        if (state !== EMPTY && !passed && node.apply(key, encodeState(state)) === CLOCK_AHEAD) {
          const message =
            'a replica holds the key with a timestamp in the future; correct its clock';
          throw new KvError('KV_REJECTED', message, { key });
        }
        refreshed = true;
        continue;
      }
      if (forwarded) throw new KvError('KV_UNAVAILABLE', 'the key has moved; retry');
      const [home] = node
        .homesOf(key)
        .all.filter((id) => (ack === 'one' ? this.#peers.isReachable(id) : isReady(id)))
        .sort((a, b) => this.#peers.heardAt(b) - this.#peers.heardAt(a));
      const version =
        home === undefined
          ? ack === 'one' && node.isMember && (await this.#hintOnly(mutation))
          : await this.#forward(home, mutation, call);
      if (version) return version;
      await call.until((retry) => retry && call.remainingMs > 0);
    }
  }

  #needed(ack: Ack): number {
    return ack === 'all' ? this.#node.settings.replicas : this.#node.settings.writeQuorum;
  }

  /**
   * Whether a quorum read must precede the write. Under last-wins, the timestamp must exceed those
   * of all completed writes, whatever the clocks say. Folding siblings must know of completed
   * deletes, or it would bring their values back.
   */
  #mustRefresh({ key, value, context, ack }: Mutation): boolean {
    const { resolution, replica } = this.#node;
    if (resolution.kind === 'last-wins') return ack !== 'one';
    if (resolution.kind !== 'merge' || value === undefined) return false;
    const stored = replica.get(DATA, key);
    return !!stored && this.#isFull(resolution.join(decodeState(stored), context), value);
  }

  #isFull(state: KeyState, value: Uint8Array): boolean {
    const { maxSiblings, maxStateBytes } = this.#node.settings;
    const values = valuesOf(state);
    const overhead = 20 * (state.vector.length + state.siblings.length + 2);
    const bytes = values.reduce((sum, each) => sum + each.length, value.length + overhead);
    return values.length >= maxSiblings || bytes > maxStateBytes;
  }

  /** Returns the state after the write and the write's version. Has no effect. */
  #next(state: KeyState, mutation: Mutation, writer: number): [Uint8Array, string] {
    const { resolution, time, settings } = this.#node;
    const { key, context } = mutation;
    let { value } = mutation;
    let base = resolution.kind === 'last-wins' ? EMPTY : resolution.join(state, context);
    if (value !== undefined && resolution.kind === 'merge' && this.#isFull(base, value)) {
      value = resolution.fold(key, [...valuesOf(base), value]);
      base = contextOf(base);
    }
    if (value !== undefined && this.#isFull(base, value)) {
      throw new KvError(
        'KV_TOO_LARGE',
        `the key has ${valuesOf(base).length} concurrent values, and one more would exceed ` +
          `${settings.maxSiblings} (maxSiblings) or ${settings.maxStateBytes} bytes; ` +
          'pass the version you read as `replaces`, or use update()',
        { key },
      );
    }
    const dot = {
      writer,
      stamp: time.next(Math.max(latestStamp(state), latestStamp(base))),
    };
    const next = resolution.write(base, dot, value);
    return [encodeState(next), formatVersion(key, contextOf(next, dot))];
  }

  #issue(mutation: Mutation): Issued {
    const node = this.#node;
    const before = node.replica.get(DATA, mutation.key);
    const state = before === undefined ? EMPTY : decodeState(before);
    const [bytes, version] = this.#next(state, mutation, node.writer);
    return { bytes, version, durable: node.store(mutation.key, before, bytes) };
  }

  async #coordinate(mutation: Mutation, call: Call): Promise<string> {
    const issued = this.#issue(mutation);
    try {
      await this.#replicate(mutation, issued, call);
      return issued.version;
    } catch (cause) {
      throw uncertain(mutation.key, cause);
    }
  }

  async #replicate({ key, ack }: Mutation, issued: Issued, call: Call): Promise<void> {
    const node = this.#node;
    const { self } = node.settings;
    const { life } = node;
    const partition = partitionOf(key);
    const sent = new Map<string, 'pending' | 'failed' | 'stored' | 'counted'>();
    const pending: Promise<void>[] = [];
    const counted = (id: string): boolean => sent.get(id) === 'counted';
    const leave = node.enter();
    let durable = false;
    const send = (id: string, reply: Promise<Reply<number>>): void => {
      sent.set(id, 'pending');
      const settle = ({ result, ready }: Reply<number>): void => {
        sent.set(id, result < APPLIED ? 'failed' : ready ? 'counted' : 'stored');
        durable ||= result >= APPLIED;
        call.wake();
      };
      pending.push(reply.then(settle, () => settle({ result: CLOCK_AHEAD, ready: false })));
    };
    const wasReady = node.ready;
    send(
      self,
      issued.durable.then(() => ({ result: APPLIED, ready: wasReady })),
    );
    try {
      await call.until((retry) => {
        if (life !== node.life) throw new Error('the local replica turned out to be outdated');
        // The members refuse the states of a removed node, so waiting longer is futile.
        if (retry && !node.isMember) throw new Error('this node was removed from the view');
        const homes = node.placement.homes(partition);
        for (const id of homes.all) {
          const status = sent.get(id);
          const again = retry && (status === 'failed' || status === 'stored');
          if (!(status === undefined || again) || !this.#peers.isReachable(id)) continue;
          if (id !== self) send(id, this.#peers.apply(id, [key, issued.bytes]));
          else {
            const reply = { result: node.apply(key, issued.bytes), ready: node.ready };
            send(
              id,
              node.replica.flushed().then(() => reply),
            );
          }
        }
        return ack === 'one' ? durable : node.safety.hasQuorum(homes, this.#needed(ack), counted);
      });
    } finally {
      Promise.all(pending)
        .then(() => {
          if (life !== node.life || node.closing.signal.aborted) return;
          for (const id of node.placement.homes(partition).all) {
            const missed = (sent.get(id) ?? 'failed') === 'failed';
            if (missed && id !== self) this.#hints.add(id, key, issued.bytes);
          }
        })
        .then(leave, (error) => {
          leave();
          node.report(error);
        });
    }
  }

  /** The sloppy quorum: no home replica is reachable, so hints alone hold the write. */
  async #hintOnly(mutation: Mutation): Promise<string | undefined> {
    const node = this.#node;
    const { key } = mutation;
    const homes = node.homesOf(key).all;
    // This node does not keep the key, so it cannot vouch for earlier dots: the writer is new.
    const state = this.#hints.get(homes[0]!, key);
    const [bytes, version] = this.#next(state, mutation, node.randomId());
    if (!homes.map((id) => this.#hints.add(id, key, bytes)).includes(true)) return undefined;
    await node.replica.flushed().catch((cause) => Promise.reject(uncertain(key, cause)));
    return version;
  }

  /** Resolves with undefined if the home replica certainly did not execute the write. */
  async #forward(home: string, mutation: Mutation, call: Call): Promise<string | undefined> {
    const { key, value, context, ack } = mutation;
    const replaced = context.vector.length === 0 ? null : encodeState(context);
    const timeoutMs = Math.max(1, call.remainingMs);
    const write: Argument<'write'> = [
      key,
      value ?? null,
      replaced,
      ack,
      Math.ceil(timeoutMs * 0.9),
    ];
    let outcome: { result?: [string, string]; error?: unknown } | undefined;
    void this.#peers
      .call(home, 'write', write, timeoutMs)
      .catch((error) => ({ error }))
      .then((settled) => {
        outcome = settled;
        call.wake();
      });
    await call.until(() => !!outcome).catch((cause) => Promise.reject(uncertain(key, cause)));
    const { result, error } = outcome!;
    if (error instanceof NotExecuted) return undefined;
    if (result === undefined) throw uncertain(key, error);
    const [code, text] = result;
    if (code === '') return text;
    if (code === 'KV_UNAVAILABLE') return undefined;
    throw new KvError(code as KvError['code'], `${home}: ${text}`, { key });
  }
}

function uncertain(key: Uint8Array, cause: unknown): KvError {
  const message = `the write may or may not take effect: ${String(cause)}; read the key to find out`;
  return new KvError('KV_UNCERTAIN', message, { cause, key });
}
