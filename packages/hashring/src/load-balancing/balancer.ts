/**
 * The base of the load balancers, which choose a node per request from the outcomes of earlier
 * requests.
 *
 * A balancer has `ownerOf`, like a placement, so the two are interchangeable. `begin` also counts
 * the request as in flight until it ends.
 *
 * Passive health checking: a failed node is skipped for one round of all nodes, then two rounds
 * after the next failure, doubling up to 64. A single request then probes it. Otherwise a node that
 * fails fast would have no outstanding requests and look idle. Backoff is counted in requests, so
 * no clock is needed.
 *
 * Invariant: an excluded node receives no requests, and the others keep their order and keys.
 */
import {
  argument,
  backoffMs,
  checkOptions,
  type Fields,
  flag,
  integer,
  number,
  required,
} from '@ds/internal';
import { HashringError } from '../errors.ts';
import type { Key } from '../hash/key.ts';
import { type GivenNode, NODES, readNodes } from '../nodes.ts';
import type { IsOut, Owner } from '../view.ts';

/** The membership of a {@link Balancer}. */
export interface BalancerOptions {
  /** Must increase with every change. Issued by the authority on membership. */
  readonly epoch: number;
  /** Names, or `{ id, weight }`, in any order. */
  readonly nodes: readonly GivenNode[];
}

/** How a request ended. */
export interface Outcome {
  /** Whether the node is at fault: a connection failure, a timeout or an overload response. */
  readonly failed?: boolean;
  /** The request's latency, which {@link LeastResponseTime} needs. */
  readonly elapsedMs?: number;
}

/** A request in flight. */
export interface Request extends Owner {
  /**
   * Call when the request ends, successfully or not. An error counts as a failure, so `end` can be
   * passed to `catch`. Later calls have no effect.
   */
  readonly end: (outcome?: Outcome | Error) => void;
}

/** A balancer's statistics for one node. */
export interface Server {
  /** The node's id. */
  readonly node: string;
  /** The node's relative capacity. */
  readonly weight: number;
  /** Whether {@link Balancer.leaveOut} is draining it. */
  readonly isLeftOut: boolean;
  /** Requests in flight. */
  readonly outstanding: number;
  /** Failures since the last success. */
  readonly failures: number;
  /** Exponentially weighted moving average of the latency; undefined before the first sample. */
  readonly averageMs: number | undefined;
}

type Counts = { -readonly [Name in keyof Server]: Server[Name] } & {
  owner: Owner;
  /** The request count at which the backoff after a failure ends. */
  backoffUntil: number;
};

const MAX_BACKOFF_ROUNDS = 64;
/** The weight of the newest latency sample in the moving average. */
const NEWEST_WEIGHT = 0.3;
const OUTCOME: Fields<Outcome> = { failed: flag, elapsedMs: number(0) };
const FIELDS: Fields<BalancerOptions> = { epoch: required(integer(0)), nodes: NODES };

/**
 * The base of the load balancers, with passive health checking: a failed node is skipped, twice as
 * long after each consecutive failure, and then probed by one request.
 */
export abstract class Balancer<Options extends BalancerOptions = BalancerOptions> {
  protected readonly options: Options;
  /** Sorted by id, so indexes match those of a view with the same nodes. */
  protected servers: readonly Counts[] = [];
  #requests = 0;

  protected constructor(kind: string, options: Options, fields: object) {
    this.options = checkOptions<Options>(kind, options, {
      ...FIELDS,
      ...fields,
    } as Fields<Options>);
    this.#setMembers(options);
  }

  /** The epoch of the current membership. */
  get epoch(): number {
    return this.servers[0]!.owner.epoch;
  }

  /**
   * Chooses a node without counting a request in flight. It also advances the rotation, so call
   * either this or {@link begin} for each request. Most balancers ignore the key.
   */
  ownerOf(key?: Key): Owner {
    return this.#choose(key).owner;
  }

  /** Like `ownerOf`, and counts the request as in flight until `end` is called. */
  begin(key?: Key): Request {
    const server = this.#choose(key);
    server.outstanding += 1;

    let isInFlight = true;
    const end = (outcome?: Outcome | Error): void => {
      if (isInFlight) server.outstanding -= 1;
      const isFirst = isInFlight;
      isInFlight = false;

      // Checked structurally, because the error may come from another realm.
      const isError = (outcome as Error | undefined)?.message !== undefined;
      const known = isError ? { failed: true } : checkOptions('end', outcome as Outcome, OUTCOME);
      if (isFirst) this.#record(server, known);
    };
    return { ...server.owner, end };
  }

  /** Stops sending requests to a node, for example to drain it. Pass `false` to resume. */
  leaveOut(node: string, isLeftOut = true): void {
    const server = this.servers.find((each) => each.node === node);
    if (!server) throw new RangeError(`leaveOut: there is no node ${JSON.stringify(node)}`);
    server.isLeftOut = argument('leaveOut: isLeftOut', isLeftOut, flag);
  }

  /** Changes the membership. Remaining nodes keep their statistics, order and keys. */
  update(members: BalancerOptions): void {
    const { epoch } = checkOptions('update', members, FIELDS);
    if (epoch <= this.epoch) {
      const message = `update: the epoch must be above ${this.epoch}, got ${epoch}`;
      throw new HashringError('HASHRING_EPOCH', message);
    }
    this.#setMembers(members);
  }

  /** Returns the statistics of each node. */
  status(): Server[] {
    return this.servers.map(({ owner: _, backoffUntil: __, ...server }) => server);
  }

  /** Returns the index of a node that is not excluded, or -1. */
  protected abstract choose(isOut: IsOut, key: Key | undefined): number;

  /** Returns the non-excluded node with the lowest cost. Ties rotate. */
  protected cheapest(isOut: IsOut, costOf: (server: Server) => number): number {
    const { length } = this.servers;
    let best = -1;
    let lowestCost = Number.POSITIVE_INFINITY;
    for (let step = 0; step < length; step += 1) {
      const node = (this.#requests + step) % length;
      if (isOut(node)) continue;
      const cost = costOf(this.servers[node]!);
      if (best < 0 || cost < lowestCost) [best, lowestCost] = [node, cost];
    }
    return best;
  }

  #choose(key: Key | undefined): Counts {
    this.#requests += 1;
    const isOut: IsOut = (node) =>
      this.servers[node]!.isLeftOut || this.servers[node]!.weight === 0;
    const isBackingOff: IsOut = (node) =>
      isOut(node) || this.servers[node]!.backoffUntil > this.#requests;

    let node = this.choose(isBackingOff, key);
    // If every remaining node is backing off, any of them is better than none.
    if (node < 0) node = this.choose(isOut, key);
    const server = this.servers[node];
    if (!server) throw new HashringError('HASHRING_NO_NODES', 'all nodes are left out');

    // This request probes the failed node. Other requests skip it until the outcome is known.
    if (server.failures > 0) this.#backOff(server);
    return server;
  }

  #record(server: Counts, { failed = false, elapsedMs }: Outcome): void {
    const before = server.averageMs ?? elapsedMs;
    // A fast failure must not lower the average latency.
    if (elapsedMs !== undefined && !(failed && elapsedMs < before!)) {
      server.averageMs = before! + NEWEST_WEIGHT * (elapsedMs - before!);
    }

    server.failures = failed ? server.failures + 1 : 0;
    server.backoffUntil = 0;
    if (failed) this.#backOff(server);
  }

  #backOff(server: Counts): void {
    // The balancer has no clock, so its unit of time is a round of requests.
    const rounds = backoffMs(server.failures - 1, 1, MAX_BACKOFF_ROUNDS);
    server.backoffUntil = this.#requests + 1 + rounds * this.servers.length;
  }

  #setMembers({ epoch, nodes }: BalancerOptions): void {
    const known = new Map(this.servers.map((server) => [server.node, server]));
    this.servers = readNodes('nodes', nodes).map(({ id, weight }) => {
      const fresh = { outstanding: 0, failures: 0, averageMs: undefined, backoffUntil: 0 };
      const server = known.get(id) ?? { ...fresh, node: id, isLeftOut: false };
      return Object.assign(server, { weight, owner: Object.freeze({ node: id, epoch }) });
    });
  }
}

/** The node's load per unit of weight if it took one more request. */
export function load({ outstanding, weight }: Server): number {
  return (outstanding + 1) / weight;
}
