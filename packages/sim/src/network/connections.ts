/**
 * Tracks the connection between each pair of nodes. It comes up some time after both are reachable,
 * and goes down some time after one crashes, pauses or is partitioned in either direction.
 *
 * Invariant: each connection has a higher incarnation than all earlier ones. Cost: one event per
 * change, plus one to notify each end.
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

/** Two nodes and their connection, if any. */
interface Pair {
  readonly there: Direction;
  readonly back: Direction;
  connection: Connection | undefined;
  /** The scheduled change of the connection, and its event. */
  aim: PendingChange | undefined;
  change: SimEvent | undefined;
}

/** Delays for establishing a connection and for detecting a failed peer. */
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

  /** Returns the direction from one node to another; `undefined` if they are the same node. */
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

  /** Updates a connection after one of its directions was blocked or unblocked. */
  rerouted({ from, to }: Direction): void {
    const pair = this.#pairs.get(from)?.get(to);
    if (pair !== undefined) this.#update(pair);
  }

  /** Updates a node's connections after it started, stopped, paused or resumed. */
  changed(station: NetworkNode): void {
    for (const pair of this.#pairs.get(station)?.values() ?? []) this.#update(pair);
  }

  /** Schedules a connect or disconnect to match the current reachability of the pair. */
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
      const known = connection.first.saidGoodbye || connection.second.saidGoodbye;
      this.#scheduleChange(pair, known ? 'goodbye' : 'silence');
    }
  }

  /** Schedules a change after a random delay. An identical pending change keeps its time. */
  #scheduleChange(pair: Pair, aim: PendingChange | undefined): void {
    if (pair.aim === aim) return;
    pair.change?.cancel();
    pair.aim = aim;
    pair.change = undefined;
    if (aim === undefined) return;
    // A clean close or a restart is detected sooner than silence.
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
