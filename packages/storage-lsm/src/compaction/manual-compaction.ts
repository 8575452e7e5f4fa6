/**
 * Manual compaction (`compactRange`): pushes a key range down to the deepest level that contains
 * any of it, one compaction at a time. Automatic compactions take priority.
 *
 * Each compaction moves one table, or all of level 0, down one level, so a request needs as many
 * compactions as it has tables above its deepest level. Tables created in the meantime are ignored.
 *
 * With `rewrite`, each table that is older than the request and has survived that is then rewritten
 * within its level.
 */
import { compareBytes } from '@ds/storage/internal';
import { LEVELS, type Version } from '../levels/version.ts';
import { compareEnds, endsBefore, extentOf, type KeyExtent } from '../table/key-range.ts';
import type { TableFile } from '../table/table-file.ts';
import { type Compaction, compactionOf } from './leveled.ts';

/** Progress of a manual compaction. */
export interface CompactRangeProgress {
  /** Tables compacted so far. */
  readonly tablesDone: number;
  /** Tables still above the lowest level that holds any of the range, or still to be rewritten. */
  readonly tablesLeft: number;
}

/** The options of {@link LsmStore.compactRange}. */
export interface CompactRangeOptions {
  /**
   * Also rewrites the tables that need no merging, so that a change of `compression`, `blockBytes`
   * or `bloomBitsPerKey` applies to all data in the range.
   * @default false
   */
  readonly rewrite?: boolean | undefined;
  /** Aborts the call. The compaction in progress still completes. */
  readonly signal?: AbortSignal | undefined;
  /** Called after each compaction. */
  readonly onProgress?: ((progress: CompactRangeProgress) => void) | undefined;
}

/** Keys from `gte` (inclusive) to `lt` (exclusive). An omitted side is unbounded. */
export interface CompactRangeBounds {
  /** The inclusive lower bound. */
  readonly gte?: Uint8Array | undefined;
  /** The exclusive upper bound. */
  readonly lt?: Uint8Array | undefined;
}

interface Request extends CompactRangeBounds {
  hasStarted: boolean;
  lowestLevel: number;
  /** Tables up to this number must be rewritten. */
  readonly rewriteUpTo: number;
  readonly options: CompactRangeOptions;
  readonly resolve: () => void;
  readonly reject: (reason: unknown) => void;
  readonly onAbort: () => void;
  /** The level being compacted, in key order, and the position reached in it. */
  level: number;
  position: KeyExtent | undefined;
  tablesDone: number;
}

export class ManualCompactions {
  #requests: Request[] = [];

  /**
   * Queues a request and resolves when it is done. Rejects with the signal's reason, or with the
   * error passed to `reject`.
   */
  add(version: Version, bounds: CompactRangeBounds, options: CompactRangeOptions): Promise<void> {
    const { signal } = options;
    return new Promise((resolve, reject) => {
      const onAbort = (): void => {
        this.#requests = this.#requests.filter((other) => other !== request);
        reject(signal?.reason);
      };
      const lowestLevel = lowestLevelOf(version, bounds);
      const rewriteUpTo = options.rewrite ? newestNumber(version) : 0;
      const state = {
        hasStarted: false,
        level: 0,
        position: undefined,
        tablesDone: 0,
        rewriteUpTo,
      };
      const { gte, lt } = bounds;
      const copied = { gte: gte && new Uint8Array(gte), lt: lt && new Uint8Array(lt) };
      const request = { ...copied, lowestLevel, options, resolve, reject, onAbort, ...state };
      if (signal?.aborted) return onAbort();
      signal?.addEventListener('abort', onAbort, { once: true });
      this.#requests.push(request);
    });
  }

  /** Returns the next compaction that a request needs, and resolves completed requests. */
  next(version: Version): Compaction | undefined {
    for (let request = this.#requests[0]; request !== undefined; request = this.#requests[0]) {
      // A compaction that was running when the request arrived may have moved its tables.
      if (!request.hasStarted) request.lowestLevel = lowestLevelOf(version, request);
      request.hasStarted = true;
      for (; request.level < request.lowestLevel; request.level += 1) {
        const table = tablesLeft(version, request, request.level)[0];
        if (table !== undefined) {
          return compactionOf(version, request.level, request.level === 0 ? undefined : table);
        }
        request.position = undefined;
      }
      const stale = staleTables(version, request, 0)[0];
      if (stale !== undefined) {
        const { level, table } = stale;
        if (level === 0) return compactionOf(version, 0, undefined);
        return { level, inputs: [table], between: [], outputLevel: level, below: [] };
      }
      this.#requests.shift();
      request.options.signal?.removeEventListener('abort', request.onAbort);
      request.resolve();
    }
    return undefined;
  }

  /** Records a finished compaction, manual or automatic. */
  done(version: Version, { level, outputLevel, inputs }: Compaction): void {
    const request = this.#requests[0];
    // Only a compaction of the request's current level, or a rewrite within a level, is progress.
    if (request === undefined || (request.level !== level && outputLevel !== level)) return;
    // A compaction that was picked earlier lacks the memtable that the request has flushed.
    if (!request.hasStarted) return;
    const { position } = request;
    const reached = extentOf(inputs.map(({ facts }) => facts));
    if (level === 0) request.level = 1;
    else if (position === undefined || compareEnds(position, reached) < 0) {
      request.position = reached;
    }
    request.tablesDone += inputs.length;
    let left = staleTables(version, request, request.lowestLevel).length;
    for (let above = request.level; above < request.lowestLevel; above += 1) {
      left += tablesLeft(version, request, above).length;
    }
    try {
      request.options.onProgress?.({ tablesDone: request.tablesDone, tablesLeft: left });
    } catch (error) {
      // The caller's `onProgress` threw, which fails only its own request.
      this.#requests.shift();
      request.options.signal?.removeEventListener('abort', request.onAbort);
      request.reject(error);
    }
  }

  /** Rejects all pending requests. */
  reject(error: unknown): void {
    const requests = this.#requests;
    this.#requests = [];
    for (const { options, onAbort, reject } of requests) {
      options.signal?.removeEventListener('abort', onAbort);
      reject(error);
    }
  }
}

/** The tables of `level` that are still to be moved down for `request`. */
function tablesLeft(version: Version, request: Request, level: number): TableFile[] {
  return version.levels[level]!.filter(({ facts }) => {
    const isDone =
      level === request.level &&
      request.position !== undefined &&
      compareEnds(facts, request.position) <= 0;
    return !isDone && isWithin(facts, request);
  });
}

/** The tables from level `from` on that `request` has yet to rewrite. */
function staleTables(
  version: Version,
  request: Request,
  from: number,
): { level: number; table: TableFile }[] {
  if (request.rewriteUpTo === 0) return [];
  return version.levels.flatMap((tables, level) =>
    (level < from ? [] : tables)
      .filter(({ facts }) => facts.number <= request.rewriteUpTo && isWithin(facts, request))
      .map((table) => ({ level, table })),
  );
}

function newestNumber({ levels }: Version): number {
  return levels.flat().reduce((newest, { facts }) => Math.max(newest, facts.number), 0);
}

function isWithin(facts: KeyExtent, { gte, lt }: CompactRangeBounds): boolean {
  if (gte !== undefined && endsBefore(facts, gte)) return false;
  return lt === undefined || compareBytes(facts.smallest, lt) < 0;
}

/** The deepest level that overlaps `bounds`; at least 1, because level 0 is always compacted. */
function lowestLevelOf(version: Version, bounds: CompactRangeBounds): number {
  for (let level = LEVELS - 1; level > 1; level -= 1) {
    if (version.levels[level]!.some(({ facts }) => isWithin(facts, bounds))) return level;
  }
  return 1;
}
