/**
 * Which machines are connected. Between any two there is a connection, which comes up a while after
 * both are there and goes down a while after one of them is gone, paused, or cut off in either
 * direction.
 *
 * Invariant: every connection has a larger incarnation than all before it. Cost: one event per
 * change, and two to tell both ends.
 */
import type { NodeId } from '@ds/transport';
import type { Owner, SimEvent } from '../kernel/event-queue.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Random } from '../kernel/random.ts';
import { Direction, type Endpoint, type NetworkNode } from './direction.ts';
import { drawLatency, type Latency } from './latency.ts';

interface Connection {
  readonly incarnation: number;
  readonly first: Endpoint;
  readonly second: Endpoint;
}

type PendingChange = 'connect' | 'silence' | 'goodbye';

/** Two machines and the connection between them, if there is one. */
interface Pair {
  readonly there: Direction;
  readonly back: Direction;
  connection: Connection | undefined;
  /** The next change of the connection, and its time. */
  aim: PendingChange | undefined;
  change: SimEvent | undefined;
}

/** How long it takes to notice that a peer is there, and that it is gone. */
export interface DetectionDelays {
  readonly connect: Latency;
  readonly detect: Latency;
}

export class Connections {
  readonly #kernel: Kernel;
  readonly #random: Random;
  readonly #delays: () => DetectionDelays;
  readonly #pairs = new Map<NetworkNode, Map<NetworkNode, Pair>>();
  #incarnation = 0;

  constructor(kernel: Kernel, random: Random, noticing: () => DetectionDelays) {
    this.#kernel = kernel;
    this.#random = random;
    this.#delays = noticing;
  }

  add(station: NetworkNode): void {
    const pairs = new Map<NetworkNode, Pair>();
    for (const [other, others] of this.#pairs) {
      const pair: Pair = {
        there: new Direction(station, other),
        back: new Direction(other, station),
        connection: undefined,
        aim: undefined,
        change: undefined,
      };
      pairs.set(other, pair);
      others.set(station, pair);
    }
    this.#pairs.set(station, pairs);
  }

  /** The way from one machine to another; none from a machine to itself. */
  direction(from: NetworkNode, to: NetworkNode): Direction | undefined {
    const pair = this.#pairs.get(from)?.get(to);
    if (pair === undefined) return undefined;
    return pair.there.from === from ? pair.there : pair.back;
  }

  *directions(): Iterable<Direction> {
    for (const [station, pairs] of this.#pairs) {
      for (const { there, back } of pairs.values()) yield there.from === station ? there : back;
    }
  }

  /** Notes that a direction was blocked or opened. */
  rerouted({ from, to }: Direction): void {
    const pair = this.#pairs.get(from)?.get(to);
    if (pair !== undefined) this.#update(pair);
  }

  /** Notes that a machine came, went, paused or resumed. */
  changed(station: NetworkNode): void {
    for (const pair of this.#pairs.get(station)?.values() ?? []) this.#update(pair);
  }

  /** Moves a pair towards what its two machines allow: a connection, or none. */
  #update(pair: Pair): void {
    const { connection, there, back } = pair;
    const [first, second] = [there.from.transport, there.to.transport];
    const possible =
      first !== undefined &&
      second !== undefined &&
      !(there.from.paused || there.to.paused) &&
      !(there.blocked || back.blocked);
    const intact = connection?.first === first && connection?.second === second;
    if (connection === undefined) {
      this.#scheduleChange(pair, possible ? 'connect' : undefined);
    } else if (possible && intact) {
      this.#scheduleChange(pair, undefined);
    } else {
      const known = connection.first.isKnownClosed || connection.second.isKnownClosed;
      this.#scheduleChange(pair, known ? 'goodbye' : 'silence');
    }
  }

  /** Lets the change that is due happen after a while; one that is under way already goes on. */
  #scheduleChange(pair: Pair, aim: PendingChange | undefined): void {
    if (pair.aim === aim) return;
    pair.change?.cancel();
    pair.aim = aim;
    pair.change = undefined;
    if (aim === undefined) return;
    // A machine that said goodbye, or is back already, is noticed sooner than one that is silent.
    const { detect, connect } = this.#delays();
    const delayMs = drawLatency(this.#random, aim === 'silence' ? detect : connect);
    pair.change = this.#kernel.schedule('network', delayMs, undefined, () => {
      pair.change = undefined;
      pair.aim = undefined;
      if (aim === 'connect') this.#connect(pair);
      else this.#disconnect(pair);
    });
  }

  #connect(pair: Pair): void {
    const [first, second] = [pair.there.from.transport!, pair.there.to.transport!];
    this.#incarnation += 1;
    const incarnation = this.#incarnation;
    pair.connection = { incarnation, first, second };
    this.#notify(first.owner, () => first.connect(pair.there, incarnation));
    this.#notify(second.owner, () => second.connect(pair.back, incarnation));
  }

  #disconnect(pair: Pair): void {
    const { first, second, incarnation } = pair.connection!;
    pair.connection = undefined;
    const [one, other]: [NodeId, NodeId] = [pair.there.from.id, pair.there.to.id];
    this.#notify(first.owner, () => first.disconnect(other, incarnation));
    this.#notify(second.owner, () => second.disconnect(one, incarnation));
    this.#update(pair);
  }

  #notify(owner: Owner, fire: () => void): void {
    this.#kernel.schedule('peer', 0, owner, fire);
  }
}
