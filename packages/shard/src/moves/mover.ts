/**
 * Carries out changes of the shard map, such as moves, splits and drains. The map holds one plan of
 * moves at a time. The mover waits for another router's plan to end, or takes it over if that
 * router has died. It retries after faults, and cancels its plan on abort.
 *
 * All keys in this file are placement keys, as stored in the shards.
 */
import { sleep } from '@ds/clock';
import { backoffMs, eitherSignal, invokeSafely, startOperation } from '@ds/internal';
import { type Kv, KvError } from '@ds/kv';
import { attemptsFailed, pieceMoves, piecesMoved, plansTaken } from '../diagnostics.ts';
import { hasCode, Refusal, ShardError } from '../errors.ts';
import { compare, compareEnds, type Span, showKey, successor } from '../format/keys.ts';
import type { Move, ShardMap } from '../format/map.ts';
import { witnessKey } from '../loss-detection/evidence.ts';
import { hasSetAside } from '../loss-detection/lost-writes.ts';
import type { Router } from '../routing/router.ts';
import { checkBoundary, hasLossyFailover, lossyTarget } from '../shards.ts';
import { Attempt, isTimeout, Superseded } from './attempt.ts';
import { enroll, openHandle } from './enroll.ts';
import { PieceMove } from './piece.ts';
import { assign, nextSpan, rangeBefore, rangeOf } from './ranges.ts';
import { planDrain, planFill, planShed } from './shares.ts';

/** Totals of one call, as stored in the source. They count only committed pieces. */
export interface MoveProgress {
  /** Bytes moved so far. */
  readonly movedBytes: number;
  /** Records moved so far. */
  readonly movedRecords: number;
  /** Pieces moved so far. */
  readonly pieces: number;
}

/** The options of every call that changes the map. */
export interface PlanOptions {
  /** An abort rolls back the current piece and cancels the plan. Moved pieces stay moved. */
  readonly signal?: AbortSignal | undefined;
}

/** The options of every call that may move data. */
export interface MoveOptions extends PlanOptions {
  /** Called after each piece. */
  readonly onProgress?: ((progress: MoveProgress) => void) | undefined;
  /** Permits moving data to a shard whose failover can lose writes. @default false */
  readonly acceptDataLoss?: boolean | undefined;
}

/** Options of {@link MoveMethods.addShard} and {@link RecoveryMethods.replaceShard}. */
export interface AddShardOptions extends MoveOptions {
  /** An empty store. @default the handle in `shards`, or the result of `connect` */
  readonly kv?: Kv | undefined;
  /** Stored in the map, and passed to `connect` by routers without a handle. */
  readonly address?: string | undefined;
}

/** A change of the map. Both functions may run any number of times. */
export interface Task {
  /** Whether the change comes before an interrupted plan, which may depend on it. */
  readonly isUrgent?: boolean;
  /** Whether the change takes over a plan immediately, and drops its moves. */
  readonly cancels?: boolean;
  /** Whether the map needs the change. Throws if the change is invalid. */
  isNeeded(map: ShardMap): boolean;
  run(attempt: Attempt): Promise<void>;
}

const movers = new WeakMap<Router, Mover>();

export function moverOf(router: Router): Mover {
  if (!movers.has(router)) movers.set(router, new Mover(router));
  return movers.get(router)!;
}

export class Mover {
  readonly #router: Router;

  constructor(router: Router) {
    this.#router = router;
  }

  async move(span: Span, to: string, options?: MoveOptions): Promise<void> {
    const { layout, limits } = this.#router;
    const move = {
      start: checkBoundary(layout.boundary(span.start), limits),
      end: span.end && checkBoundary(layout.boundary(span.end), limits),
      to,
    };
    if (compareEnds(move.start, move.end) >= 0) {
      const message = `the span lies within the partition ${showKey(layout.userKey(move.start))}; to move it whole, set lt to a key of a later partition`;
      throw new ShardError('SHARD_INDIVISIBLE', message);
    }
    await this.run(options, {
      isNeeded: (map) => checkActive(map, to) && nextSpan(map, move) !== undefined,
      run: (attempt) => planMoves(attempt, [move], options),
    });
  }

  async split(placed: Uint8Array, options?: PlanOptions): Promise<void> {
    const at = checkBoundary(this.#router.layout.boundary(placed), this.#router.limits);
    await this.run(options, {
      isNeeded: (map) => {
        const { start, end } = rangeOf(map, at);
        if (compare(start, at) < 0) return true;
        if (compare(at, placed) === 0 && compareEnds(end, successor(at)) > 0) return false;
        const message = `a split at ${showKey(this.#router.layout.userKey(placed))} would divide a single key or partition; split at another key, or move it whole`;
        throw new ShardError('SHARD_INDIVISIBLE', message);
      },
      run: (attempt) => split(attempt, at),
    });
  }

  /** Removes a boundary. The range after it moves to the shard of the range before it. */
  async merge(placed: Uint8Array, options?: MoveOptions): Promise<void> {
    const at = this.#router.layout.boundary(placed);
    await this.run(options, {
      isNeeded: (map) => rangeBefore(map, at) !== undefined,
      async run(attempt) {
        const to = rangeBefore(attempt.map, at)!.shard;
        const { shard, end } = rangeOf(attempt.map, at);
        if (shard === to) await coalesce(attempt, at);
        else await planMoves(attempt, [{ start: at, end, to }], options);
      },
    });
  }

  async addShard(id: string, options: AddShardOptions = {}): Promise<void> {
    checkMovable(this.#router.map);
    const kv = options.kv ?? (await openHandle(this.#router, id, options.address));
    await this.run(options, {
      isNeeded: () => true,
      async run(attempt) {
        if (!options.acceptDataLoss) await checkLossless(attempt, id, kv);
        await enroll(attempt, id, kv, options.address);
        await planMoves(attempt, await planFill(attempt, id), options);
      },
    });
  }

  /** Moves about `bytes` from one shard to another. Resolves to the spans. */
  async shed(from: string, to: string, bytes: number, options: MoveOptions): Promise<Move[]> {
    let moves: Move[] | undefined;
    await this.run(options, {
      isNeeded: (map) => checkActive(map, to) && moves === undefined,
      async run(attempt) {
        const planned = await planShed(attempt, from, to, bytes);
        await planMoves(attempt, planned, options);
        moves = planned;
      },
    });
    return moves ?? [];
  }

  /**
   * Cancels the change in progress, whichever router began it. Only the map must be reachable. The
   * shards that answer are made to agree with the map again.
   */
  async cancel(options?: PlanOptions): Promise<void> {
    await this.run(options, {
      cancels: true,
      isNeeded: (map) => map.plan !== undefined,
      run: async () => {},
    });
  }

  async drainShard(id: string, options?: MoveOptions): Promise<void> {
    const isListed = (map: ShardMap): boolean => map.shards.some((shard) => shard.id === id);
    let wasListed = false;
    const task: Task = {
      isNeeded: (map) => {
        wasListed = isListed(map);
        if (!wasListed && !map.drained?.includes(id)) checkActive(map, id);
        if (!wasListed || map.shards.some((s) => s.id !== id && s.state === 'active'))
          return wasListed;
        throw new ShardError('SHARD_LAST', `shard '${id}' is the last one; add another first`);
      },
      async run(attempt) {
        await checkDrainable(attempt, id);
        const moves = await planDrain(attempt, id, options?.acceptDataLoss);
        // The shard may be the witness of the one that holds the map.
        const shardsOf = await attempt.router.monitor.saveWatermarks(attempt.signal);
        await attempt.update((map) => ({
          shards: shardsOf(map).map((s) => (s.id === id ? { ...s, state: 'draining' } : s)),
          plan: { ...map.plan!, moves: withConsent(moves, options) },
        }));
      },
    };
    try {
      await this.run(options, task);
    } catch (error) {
      // A shard that is unreachable but owns nothing is removed when the plan is cancelled.
      if (!wasListed || isListed(this.#router.map) || !hasCode(error, 'KV_UNAVAILABLE'))
        throw error;
    }
  }

  /**
   * Rewrites every ownership key, which makes routers read the map again. Once it resolves, the
   * shards reject every call from a router whose map is older than the map that was stored when
   * this method was called.
   */
  async rewriteOwnership(options?: PlanOptions): Promise<void> {
    await this.run(options, {
      isNeeded: () => true,
      async run(attempt) {
        for (const id of new Set(attempt.map.ranges.map(({ shard }) => shard))) {
          await attempt.use(id);
          await attempt.sync(id, attempt.number);
        }
      },
    });
  }

  /** Takes over the plan immediately, and finishes it. */
  async recover(options?: MoveOptions): Promise<void> {
    if (!this.#router.map.fixed) await this.run(options);
  }

  /** Settles the shards that answer and are sound. */
  async settle(): Promise<void> {
    await this.run({}, { isNeeded: (map) => Boolean(map.unsettled?.length), run: async () => {} });
  }

  /** Waits until there is no plan, and finishes that of a dead mover. */
  idle(options?: PlanOptions): Promise<void> {
    return this.run(options, { isNeeded: () => false, run: async () => {} });
  }

  /** Runs a change to its end. Without a task, recovers. */
  async run(options: MoveOptions = {}, task?: Task): Promise<void> {
    const router = this.#router;
    const { clock } = router;
    const { timeoutMs } = router.options;
    checkMovable(router.map);
    const signal = eitherSignal(options.signal, router.signal);
    const used = new Set<string>();
    let progress: MoveProgress = { movedBytes: 0, movedRecords: 0, pieces: 0 };
    let failingSince: number | undefined;
    const onPiece = ({ bytes, records }: PieceMove): void => {
      failingSince = undefined;
      progress = {
        movedBytes: progress.movedBytes + bytes,
        movedRecords: progress.movedRecords + records,
        pieces: progress.pieces + 1,
      };
      if (options.onProgress) invokeSafely('@ds/shard: onProgress', options.onProgress, progress);
    };
    /** The numbers of the latest attempts. The last one may never have reached the map. */
    let mine: number[] = [];
    /** The first attempt that held the plan. */
    let first = Number.POSITIVE_INFINITY;
    /** Whether the attempt is working on a plan that an earlier call left. */
    let isHelping = false;
    let takeoverMs = task && !task.cancels ? timeoutMs / 3 : 0;
    for (let round = 0; ; round += 1) {
      const attempt = new Attempt(router, signal, used);
      try {
        const map = await awaitTurn(attempt, mine, takeoverMs);
        const isOwn = map.plan !== undefined && mine.includes(map.plan.attempt);
        const unsettled = (map.unsettled ?? []).map(({ shard }) => shard);
        if (!task) for (const id of unsettled) used.add(id);
        const isIdle = !map.plan && !unsettled.some((id) => used.has(id));
        if (isIdle && !task?.isNeeded(map)) return;
        if (task && !task.cancels && first < (map.cancelledBy ?? 0)) throw cancelled();
        if (map.plan && !isOwn) plansTaken.publish({ name: map.name, epoch: map.epoch });
        mine = [...(isOwn ? [map.plan!.attempt] : []), map.epoch + 1];
        if (!(await attempt.acquire(task?.cancels))) {
          mine.pop();
          continue;
        }
        if (first > attempt.number!) isHelping = task !== undefined && map.plan !== undefined;
        first = Math.min(first, attempt.number!);
        await settleAll(attempt, used);
        if (!task?.isUrgent) {
          await this.#moveAll(attempt, onPiece);
          await retire(attempt, attempt.map.plan);
        }
        isHelping = false;
        if (task?.isNeeded(attempt.map)) await task.run(attempt);
        await this.#moveAll(attempt, onPiece);
        await retire(attempt, undefined);
        return;
      } catch (error) {
        if (error instanceof Superseded) {
          // Grows, so that two slow movers stop taking the plan from each other.
          takeoverMs += timeoutMs / 3;
        } else {
          this.#report(error);
          failingSince ??= clock.monotonic();
          const isTransient =
            isTimeout(error) ||
            (hasCode(error, 'KV_UNCERTAIN', 'KV_UNAVAILABLE') && !(error instanceof Refusal));
          if (signal.aborted || !isTransient || clock.monotonic() - failingSince >= timeoutMs) {
            await this.#cancel(mine);
            signal.throwIfAborted();
            if (isHelping) {
              // The plan that failed was left by an earlier call, and has now been cancelled. Start
              // again with this call's own task, which must not fail because that plan's shards are
              // unreachable.
              [isHelping, failingSince] = [false, undefined];
              used.clear();
              continue;
            }
            if (!isTransient) throw error;
            const message = `the change made no progress for ${timeoutMs} ms (${(error as Error).message}); no data is lost: repeat the call when the map and its shards are reachable`;
            throw new KvError('KV_UNAVAILABLE', message, { cause: error });
          }
        }
      }
      // An abort fails the next attempt, which cancels the plan.
      await sleep(clock, backoffMs(round, timeoutMs / 1000, timeoutMs / 16), router.signal);
    }
  }

  async #moveAll(attempt: Attempt, onPiece: (piece: PieceMove) => void): Promise<void> {
    const pace = pacer(attempt);
    for (let move = attempt.map.plan!.moves[0]; move; move = attempt.map.plan!.moves[0]) {
      if (rangeOf(attempt.map, move.start).shard === move.to) await coalesce(attempt, move.start);
      const span = nextSpan(attempt.map, move);
      if (!span) {
        await attempt.update(({ plan }) => ({ plan: { ...plan!, moves: plan!.moves.slice(1) } }));
        continue;
      }
      await checkTarget(attempt, move);
      await split(attempt, span.start);
      const piece = new PieceMove(attempt, span, move.to);
      const route = { name: attempt.map.name, from: piece.range.shard, to: move.to };
      const operation = pieceMoves.hasSubscribers ? startOperation(pieceMoves, route) : undefined;
      const run = (): Promise<void> => piece.run(pace, onPiece);
      try {
        await (operation ? operation.run(run) : run());
      } catch (error) {
        operation?.fail(error);
        throw error;
      }
      const { bytes, records, frozenMs } = piece;
      operation?.end({ bytes, records, frozenMs });
      piecesMoved.publish({ ...route, bytes, records, frozenMs });
    }
  }

  /** If this fails, the plan stays in the map for the next mover. */
  async #cancel(mine: readonly number[]): Promise<void> {
    if (mine.length === 0) return;
    const attempt = new Attempt(this.#router, this.#router.signal);
    try {
      do {
        const { plan } = await attempt.readMap();
        if (!plan || !mine.includes(plan.attempt)) return;
      } while (!(await attempt.acquire()));
      await settleAll(attempt, new Set());
      await retire(attempt, undefined);
    } catch (error) {
      this.#report(error);
    }
  }

  #report(error: unknown): void {
    if (!this.#router.signal.aborted)
      attemptsFailed.publish({ name: this.#router.map.name, error });
  }
}

/**
 * Waits until this mover may take the plan, and returns the map. That is when no other mover has a
 * plan in it, or when the map has not changed for `takeoverMs`, which suggests that the other mover
 * has died.
 */
async function awaitTurn(attempt: Attempt, mine: number[], takeoverMs: number): Promise<ShardMap> {
  const { clock } = attempt.router;
  let seen = { epoch: -1, at: 0 };
  for (let round = 0; ; round += 1) {
    const map = await attempt.readMap();
    if (!map.plan || mine.includes(map.plan.attempt)) return map;
    if (map.epoch !== seen.epoch) seen = { epoch: map.epoch, at: clock.monotonic() };
    if (clock.monotonic() - seen.at >= takeoverMs) return map;
    await sleep(
      clock,
      backoffMs(round, 2, Math.min(attempt.heartbeatIntervalMs, 100)),
      attempt.signal,
    );
  }
}

/**
 * Makes each shard that an earlier change left unfinished agree with the map. The shards are
 * handled concurrently, so that a dead one delays no other. A shard's failure is ignored unless the
 * shard is `required`, or another mover has taken over.
 */
async function settleAll(attempt: Attempt, required: ReadonlySet<string>): Promise<void> {
  const ids = (attempt.map.unsettled ?? []).map(({ shard }) => shard);
  const results = await Promise.allSettled(ids.map((id) => attempt.settle(id)));
  for (const [i, result] of results.entries()) {
    if (result.status === 'fulfilled') continue;
    if (required.has(ids[i]!) || result.reason instanceof Superseded) throw result.reason;
    attempt.abandon(ids[i]!);
  }
}

/** Removes the draining shards that are empty, reactivates the others, and sets the plan. */
async function retire(attempt: Attempt, plan: ShardMap['plan']): Promise<void> {
  if (plan && attempt.map.shards.every(({ state }) => state === 'active')) return;
  const isDraining = attempt.map.shards.some(({ state }) => state === 'draining');
  const { monitor } = attempt.router;
  // Find the shard that holds the map, which must not be removed. An old map may have that shard
  // draining. The answer stays valid, because the map never moves to a draining shard.
  const host = isDraining && (await attempt.call((signal) => monitor.hostId(signal, true)));
  let gone: string[] = [];
  await attempt.update((map) => {
    gone = map.shards
      .filter(({ id, state }) => state === 'draining' && map.ranges.every((r) => r.shard !== id))
      .map(({ id }) => id)
      .filter((id) => id !== host);
    return {
      plan,
      shards: map.shards
        .filter(({ id }) => !gone.includes(id))
        .map((s) => ({ ...s, state: 'active' })),
      unsettled: attempt.unsettled().filter(({ shard }) => !gone.includes(shard)),
      drained: [...new Set([...(map.drained ?? []), ...gone])].slice(-16),
    };
  });
  for (const id of gone) {
    const key = witnessKey(attempt.map.storeId, id);
    await attempt.call((signal) => attempt.router.mapKv.delete(key, { signal }));
  }
}

function planMoves(attempt: Attempt, moves: readonly Move[], options?: MoveOptions): Promise<void> {
  return attempt.update(({ plan }) => ({ plan: { ...plan!, moves: withConsent(moves, options) } }));
}

/** The consent is stored, because any router may resume the plan. */
function withConsent(moves: readonly Move[], options: MoveOptions | undefined): readonly Move[] {
  return options?.acceptDataLoss ? moves.map((move) => ({ ...move, acceptDataLoss: true })) : moves;
}

/** Before each piece, because a standby can be attached at any time. */
async function checkTarget(attempt: Attempt, { to, acceptDataLoss }: Move): Promise<void> {
  if (!acceptDataLoss) await checkLossless(attempt, to, await attempt.handle(to));
}

async function checkLossless(attempt: Attempt, id: string, kv: Kv): Promise<void> {
  const isLossy = await attempt.call((signal) => hasLossyFailover(kv, signal));
  if (isLossy) throw lossyTarget(`shard '${id}'`);
}

/**
 * Rejects the drain of a shard that holds the map, or records that a recovery has set aside. A
 * drain moves neither, so they would be lost when the operator erases the shard.
 */
async function checkDrainable(attempt: Attempt, id: string): Promise<void> {
  const { router, map } = attempt;
  if (id === (await attempt.call((signal) => router.monitor.hostId(signal, true)))) {
    const message = `shard '${id}' holds the map, which would be lost with it; call moveMap() first`;
    throw new ShardError('SHARD_HOLDS_MAP', message);
  }
  if (!map.ranges.some(({ shard }) => shard === id)) return;
  const kv = await attempt.handle(id);
  if (!(await attempt.call((signal) => hasSetAside(kv, signal)))) return;
  const message = `shard '${id}' has records that were set aside; read lostWrites(), and call clearLostWrites() first`;
  throw new ShardError('SHARD_DATA_LOSS', message);
}

function cancelled(): ShardError {
  const message = 'the change was cancelled by cancelChange(); the pieces already moved stay moved';
  return new ShardError('SHARD_CANCELLED', message);
}

async function split(attempt: Attempt, at: Uint8Array): Promise<void> {
  const { shard, start, end } = rangeOf(attempt.map, at);
  if (compare(start, at) < 0) await reshape(attempt, shard, { start: at, end });
}

async function coalesce(attempt: Attempt, at: Uint8Array): Promise<void> {
  const before = rangeBefore(attempt.map, at);
  const { shard, end } = rangeOf(attempt.map, at);
  if (before?.shard === shard) await reshape(attempt, shard, { start: before.start, end });
}

/**
 * Turns `span`, which the shard already serves, into one range with a new id. The old ownership
 * keys are changed last, so that the keys are served throughout.
 */
async function reshape(attempt: Attempt, shard: string, span: Span): Promise<void> {
  await attempt.use(shard);
  const id = await attempt.prepare({ shard });
  await attempt.write(shard, [attempt.own(id, span)]);
  await attempt.update((map) => ({ ranges: assign(map, { id, shard, ...span }) }));
  await attempt.settle(shard);
}

/** Delays copying to `maxMoveBytesPerSecond`. Time not spent copying earns no later burst. */
function pacer(attempt: Attempt): (bytes: number) => Promise<void> {
  const { clock, options } = attempt.router;
  const rate = options.maxMoveBytesPerSecond ?? Number.POSITIVE_INFINITY;
  let dueAt = clock.monotonic();
  return async (bytes) => {
    dueAt = Math.max(dueAt + (1000 * bytes) / rate, clock.monotonic());
    // A timer even when unthrottled, so that a move over local stores yields to requests.
    do {
      const delayMs = Math.max(0, dueAt - clock.monotonic());
      await sleep(clock, Math.min(delayMs, attempt.heartbeatIntervalMs), attempt.signal);
      await attempt.heartbeat();
    } while (dueAt - clock.monotonic() >= 1);
  };
}

export function checkMovable(map: ShardMap): void {
  if (!map.fixed) return;
  const message = `the map of '${map.name}' is fixed, because its shards are too weak for moves; use shards with linearizable reads, conditions and atomic batches`;
  throw new KvError('KV_UNSUPPORTED', message);
}

export function checkActive({ shards }: ShardMap, id: string): true {
  if (shards.some((shard) => shard.id === id && shard.state === 'active')) return true;
  const ids = shards.map((shard) => shard.id).join(', ');
  throw new ShardError(
    'SHARD_UNKNOWN',
    `the map has no active shard '${id}'; its shards are ${ids}; correct the id, or call addShard first`,
  );
}
