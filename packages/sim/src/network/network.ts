/**
 * Message delivery in the simulated network. Connection state is in connections.ts.
 *
 * A message queues for bandwidth, and is then lost, duplicated, delayed or reordered according to
 * the options of its direction. It is held while the direction is clogged, and lost if the
 * direction is blocked when it is sent or when it arrives.
 *
 * Invariants: a direction never holds more than `maxQueuedBytes`. Without faults, a connection
 * delivers each message exactly once and in order. With reordering, a message may arrive after its
 * connection has closed, like a datagram. Cost: one event and one copy per delivery, plus one event
 * if the message is held.
 */
import { copyPlain } from '@ds/transport';
import type { SimEvent } from '../kernel/event-queue.ts';
import { ceilToTick, type Kernel, TICK_MS } from '../kernel/kernel.ts';
import { drawChance, type Random, seededRandom } from '../kernel/random.ts';
import { Connections } from './connections.ts';
import type { Carrier, Direction, NetworkNode } from './direction.ts';
import { baseLatency, drawExponential, drawLatency } from './latency.ts';
import {
  type LinkOptions,
  type NetworkOptions,
  resolveLinkOptions,
  resolveNetworkOptions,
} from './network-options.ts';

/** Used with a schedule: decides which faults occur, and seeds one RNG stream per message. */
export interface NetworkPlan {
  readonly seed: number;
  takes(step: string): boolean;
}

/** Mean durations of the up and down phases of a flapping link. */
export interface FlapOptions {
  /** Mean time for which the link works. */
  readonly upMs: number;
  /** Mean time for which it is blocked. */
  readonly downMs: number;
}

interface InFlightMessage {
  readonly direction: Direction;
  readonly connection: number;
  readonly channel: string;
  /** The receiver's copy, or the sender's original if the message is lost. */
  readonly message: unknown;
  /** World-wide sequence number, from 1. */
  readonly id: number;
  /** Bytes counted against the direction's capacity; 0 for a duplicate. */
  readonly bytes: number;
  readonly lost: boolean;
}

/** Message counters since the world started. */
export interface NetworkCounts {
  /** Messages that the network accepted. */
  readonly sent: number;
  /** Messages that reached a receiver. */
  readonly delivered: number;
  /** All losses: random, blocked, dropped by a full queue, or without a receiver. */
  readonly lost: number;
  /** Messages that were chosen to arrive twice. */
  readonly duplicated: number;
  /** Messages that were exempted from FIFO order. */
  readonly reordered: number;
  /** Messages held back by a clogged direction. */
  readonly clogged: number;
  /** Lost because the direction was full and `whenFull` is `'drop'`. */
  readonly dropped: number;
  /** Times that a flapping link went down. */
  readonly flaps: number;
}

export class Network implements Carrier {
  readonly #kernel: Kernel;
  readonly #random: Random;
  readonly #connections: Connections;
  readonly #plan: NetworkPlan | undefined;
  /** The next state change of each flapping link, keyed by one of its directions. */
  readonly #flapping = new Map<Direction, SimEvent>();
  #options: NetworkOptions;
  #counts = {
    sent: 0,
    delivered: 0,
    lost: 0,
    duplicated: 0,
    reordered: 0,
    clogged: 0,
    dropped: 0,
    flaps: 0,
  };

  constructor(kernel: Kernel, random: Random, options: NetworkOptions, plan?: NetworkPlan) {
    this.#kernel = kernel;
    this.#random = random;
    this.#options = options;
    this.#plan = plan;
    this.#connections = new Connections(kernel, random, () => this.#options);
  }

  get maxMessageBytes(): number {
    return this.#options.maxMessageBytes;
  }

  counts(): NetworkCounts {
    return { ...this.#counts };
  }

  /** Changes the options of all directions. Overrides from {@link configureLink} still apply. */
  configure(options: Partial<NetworkOptions>): void {
    const next = resolveNetworkOptions(options, this.#options);
    for (const direction of this.#connections.directions()) {
      const { overrides } = direction;
      if (overrides !== undefined) direction.settings = resolveLinkOptions(overrides, next);
    }
    this.#options = next;
  }

  /** Merges option overrides into a direction. `undefined` removes them. */
  configureLink(
    from: NetworkNode,
    to: NetworkNode,
    options: Partial<LinkOptions> | undefined,
  ): void {
    const direction = this.#connections.direction(from, to);
    if (direction === undefined) return;
    const overrides = options && { ...direction.overrides, ...options };
    direction.settings = overrides && resolveLinkOptions(overrides, this.#options);
    direction.overrides = overrides;
  }

  add(station: NetworkNode): void {
    this.#connections.add(station);
  }

  /** Updates a node's connections after it started, stopped, paused or resumed. */
  changed(station: NetworkNode): void {
    this.#connections.changed(station);
  }

  /** Blocks exactly these directions, unblocks all others, and stops all flapping. */
  cutOnly(ways: readonly (readonly [NetworkNode, NetworkNode])[]): void {
    const cut = new Set(ways.map(([from, to]) => this.#connections.direction(from, to)));
    for (const direction of [...this.#connections.directions()]) {
      this.#setCut(direction, cut.has(direction));
    }
    for (const [direction, change] of this.#flapping) {
      change.cancel();
      this.#setDown(direction, false);
    }
    this.#flapping.clear();
  }

  /** Blocks or unblocks one direction. */
  setCut(from: NetworkNode, to: NetworkNode, cut: boolean): void {
    const direction = this.#connections.direction(from, to);
    if (direction !== undefined) this.#setCut(direction, cut);
  }

  /** Holds back all messages due in the next `forMs`, then delivers them in order. */
  clog(from: NetworkNode, to: NetworkNode, forMs: number): void {
    const direction = this.#connections.direction(from, to);
    if (direction === undefined) return;
    const until = this.#kernel.now + ceilToTick(forMs);
    direction.cloggedUntilMs = Math.max(direction.cloggedUntilMs, until);
    // Later messages arrive after those that are held back.
    direction.lastArrivalMs = Math.max(direction.lastArrivalMs, until + TICK_MS);
  }

  /**
   * Makes a link flap in both directions, going down immediately. Without options, stops the
   * flapping and brings the link up.
   */
  flap(one: NetworkNode, other: NetworkNode, options: FlapOptions | undefined): void {
    const direction = this.#connections.direction(one, other);
    if (direction === undefined) return;
    const key = this.#flapping.has(this.#back(direction)) ? this.#back(direction) : direction;
    this.#flapping.get(key)?.cancel();
    this.#flapping.delete(key);
    if (options === undefined) {
      this.#setDown(key, false);
      return;
    }
    const { upMs, downMs } = options;
    const turn = (down: boolean): void => {
      if (down) this.#counts.flaps += 1;
      this.#setDown(key, down);
      const delayMs = Math.max(TICK_MS, drawExponential(this.#random, down ? downMs : upMs));
      const next = (): void => turn(!down);
      this.#flapping.set(key, this.#kernel.schedule('network', delayMs, undefined, next));
    };
    turn(true);
  }

  submit(
    direction: Direction,
    connection: number,
    channel: string,
    message: unknown,
    bytes: number,
  ): 'queued' | 'saturated' {
    const self = direction.from === direction.to;
    const settings = direction.settings ?? this.#options;
    const full = direction.queuedBytes + bytes > settings.maxQueuedBytes;
    if (full && (self || settings.whenFull === 'saturate')) {
      direction.saturated = true;
      return 'saturated';
    }
    this.#counts.sent += 1;
    const id = this.#counts.sent;
    const { trace, now } = this.#kernel;
    trace.add(now, direction.from.index, 'send');
    trace.addValue(direction.to.index);
    trace.addValue(message);
    if (trace.keeps) this.#note('send', direction, channel, id, copyPlain(message));
    if (full) {
      this.#counts.dropped += 1;
      this.#lose({ direction, connection, channel, message, id, bytes, lost: true });
      return 'queued';
    }
    direction.queuedBytes += bytes;
    const random = this.#randomFor(direction);
    const lost = !self && (direction.blocked || this.#isLost(direction, settings, random));
    const leavesAt = self ? now : leave(direction, now, bytes, settings);
    const at = self ? now : this.#drawArrival(direction, leavesAt, settings, random);
    const copy = lost ? message : copyPlain(message);
    this.#arriveAt(at, { direction, connection, channel, message: copy, id, bytes, lost });
    if (self || lost || !drawChance(random, settings.duplicate)) return 'queued';
    const againAt = at + drawLatency(random, settings.delay);
    if (this.#takes('duplicate', direction)) {
      this.#counts.duplicated += 1;
      const again = copyPlain(message);
      this.#arriveAt(againAt, {
        direction,
        connection,
        channel,
        message: again,
        id,
        bytes: 0,
        lost,
      });
    }
    return 'queued';
  }

  /** Returns the RNG for the current message. With a schedule, each message has its own stream. */
  #randomFor(direction: Direction): Random {
    if (this.#plan === undefined) return this.#random;
    // Name the message's random stream by its send time, and not by its sequence number. The
    // message then gets the same random values when the shrinker omits earlier messages.
    const name = `${direction.from.id}>${direction.to.id} ${this.#kernel.now.toFixed(3)}`;
    direction.burst = direction.latest === name ? direction.burst + 1 : 1;
    direction.latest = name;
    return seededRandom(this.#plan.seed, `network ${nameOf(direction)}`);
  }

  #isLost(direction: Direction, { loss }: LinkOptions, random: Random): boolean {
    if (drawChance(random, loss) && this.#takes('lose', direction)) return true;
    // On a lossy link the shrinker may drop this message too.
    return loss > 0 && !this.#takes('message', direction);
  }

  #takes(fault: string, direction: Direction): boolean {
    return this.#plan?.takes(`${fault} ${nameOf(direction)}`) ?? true;
  }

  #drawArrival(
    direction: Direction,
    leavesAt: number,
    { delay, reorder }: LinkOptions,
    random: Random,
  ): number {
    const drawnMs = drawLatency(random, delay);
    const quickMs = baseLatency(delay);
    // The shrinker may replace a long delay with the base latency.
    const delayMs = drawnMs > quickMs && !this.#takes('late', direction) ? quickMs : drawnMs;
    if (drawChance(random, reorder)) {
      const longer = drawLatency(random, delay);
      // Later messages may overtake it, and it may overtake others.
      if (this.#takes('reorder', direction)) {
        this.#counts.reordered += 1;
        return leavesAt + delayMs + longer;
      }
    }
    const at = Math.max(leavesAt + delayMs, direction.lastArrivalMs);
    direction.lastArrivalMs = at;
    return at;
  }

  #arriveAt(at: number, packet: InFlightMessage): void {
    const arrive = (): void => this.#arrive(packet, true);
    this.#kernel.scheduleAt('message', ceilToTick(at), undefined, arrive, packet.direction.to);
  }

  /** Delivers a message, or holds it until its direction is no longer clogged. */
  #arrive(packet: InFlightMessage, first: boolean): void {
    const { direction } = packet;
    const waitMs = direction.cloggedUntilMs - this.#kernel.now;
    // At the instant a clog ends, held messages precede new arrivals.
    if (waitMs < 0 || (waitMs === 0 && !first)) {
      this.#release(direction, packet.bytes);
      if (packet.lost || direction.blocked) this.#lose(packet);
      else this.#deliver(packet);
      return;
    }
    if (first) this.#counts.clogged += 1;
    const again = (): void => this.#arrive(packet, false);
    this.#kernel.schedule('message', waitMs, undefined, again, direction.to);
  }

  #deliver(packet: InFlightMessage): void {
    const { direction, connection, channel, message, id } = packet;
    const { transport } = direction.to;
    const { from } = direction;
    const current = from === direction.to || transport?.incarnationOf(from.id) === connection;
    const { reorder } = direction.settings ?? this.#options;
    if (transport === undefined || (!current && reorder === 0)) {
      this.#lose(packet);
      return;
    }
    this.#counts.delivered += 1;
    this.#kernel.trace.addValue(from.index);
    if (this.#kernel.trace.keeps) this.#note('deliver', direction, channel, id, message);
    this.#kernel.attributeTo(transport.owner);
    transport.deliver(from.id, channel, message);
  }

  #lose({ direction, channel, message, id }: InFlightMessage): void {
    this.#counts.lost += 1;
    if (this.#kernel.trace.keeps) this.#note('lose', direction, channel, id, message);
  }

  #note(kind: string, direction: Direction, channel: string, id: number, message: unknown): void {
    const [from, to] = [direction.from.id, direction.to.id];
    const node = kind === 'deliver' ? to : from;
    const data = { from, to, channel, message, id };
    this.#kernel.trace.keep({ atMs: this.#kernel.now, node, kind, data });
  }

  #release(direction: Direction, bytes: number): void {
    direction.queuedBytes -= bytes;
    const { maxQueuedBytes } = direction.settings ?? this.#options;
    if (!direction.saturated || direction.queuedBytes * 2 > maxQueuedBytes) return;
    direction.saturated = false;
    const sender = direction.from.transport;
    if (sender === undefined) return;
    this.#kernel.schedule('drain', 0, sender.owner, () => sender.drain(direction.to.id));
  }

  #back({ from, to }: Direction): Direction {
    return this.#connections.direction(to, from)!;
  }

  #setCut(direction: Direction, cut: boolean): void {
    if (direction.cut === cut) return;
    direction.cut = cut;
    this.#connections.rerouted(direction);
  }

  #setDown(direction: Direction, down: boolean): void {
    direction.down = down;
    this.#back(direction).down = down;
    this.#connections.rerouted(direction);
  }
}

/** Reserves bandwidth for a message sent now, and returns the time its transmission ends. */
function leave(direction: Direction, now: number, bytes: number, settings: LinkOptions): number {
  const { bytesPerMs } = settings;
  if (bytesPerMs === Number.POSITIVE_INFINITY) return now;
  direction.freeAtMs = Math.max(now, direction.freeAtMs) + bytes / bytesPerMs;
  return direction.freeAtMs;
}

/** Names the current message by link, send time and index among simultaneous sends. */
function nameOf({ latest, burst }: Direction): string {
  return burst === 1 ? latest : `${latest}/${burst}`;
}
