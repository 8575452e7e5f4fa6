/**
 * Points in Z-order, one key each. The quadtree is implicit: a query reads the first points of a
 * cell, and descends into its children only if there are more. So an update needs no rebalancing,
 * and any number of points may coincide.
 *
 * `near` is best-first search (Hjaltason and Samet, 1999). Invariant: every unread point is in a
 * queued cell, whose distance is a lower bound, so points leave the queue in order of distance.
 */
import { checkOptions, integer, MinHeap, number } from '@ds/internal';
import type { Transaction, WithTypedView } from '@ds/storage';
import { copyOf, type EntrySpans } from '@ds/storage/internal';
import {
  compareText,
  FLOAT_BYTES,
  floatAt,
  NUMBER_BYTES,
  numberAt,
  RecordWriter,
  textOf,
} from '../encoding.ts';
import { Budget } from '../query-budget.ts';
import { forEachEntry } from '../scan.ts';
import {
  checkId,
  INDEX_FIELDS,
  type Index,
  type IndexOptions,
  type Prepared,
  StoredIndex,
} from '../stored-index.ts';
import { type Cell, children, codeOf, cover, MAX_LEVEL } from './cells.ts';
import {
  type Box,
  boxAround,
  checkBox,
  checkPoint,
  contains,
  intersects,
  kmTo,
  minKmTo,
  type Point,
} from './geometry.ts';

const PLACES = { byId: 16, byCell: 17 } as const;
/** A seek costs about as much as reading this many points. */
const POINTS_PER_READ = 32;
const COVER_CELLS = 6;
const DEFAULT_MAX_POINTS = 250_000;

/** An indexed point with its id. */
export interface Place extends Point {
  /** The id under which it was put. */
  readonly id: string;
}

/** A result of {@link PlaceIndex.near}. */
export interface NearbyPlace extends Place {
  /** The great-circle distance from the centre. */
  readonly km: number;
}

/** The options of {@link PlaceIndex.within}. */
export interface WithinOptions {
  /** The most places to return. @default all */
  readonly limit?: number | undefined;
  /** The most points that the query may read. @default 250,000 */
  readonly maxPoints?: number | undefined;
}

/** The options of {@link PlaceIndex.near}. */
export interface NearOptions extends WithinOptions {
  /** The radius, inclusive. @default none, and then `limit` defaults to 10 */
  readonly km?: number | undefined;
}

/** An index of points, for nearest, radius and box queries. */
export interface PlaceIndex extends Index<Point> {
  /** The point with this id, or `undefined`. */
  get(id: string): Point | undefined;
  /** The places around `center`: nearest first, and by id at equal distances. */
  near(center: Point, options?: NearOptions): NearbyPlace[];
  /** The places in the box, in Z-order. */
  within(box: Box, options?: WithinOptions): Place[];
}

/** The unread part of a cell: the keys after `after`. */
interface Unread {
  readonly cell: Cell;
  readonly after?: Uint8Array | undefined;
}

/**
 * Opens or creates an index of points.
 *
 * @example
 * ```ts
 * const places = await openPlaceIndex({ store, name: 'airports' });
 * await places.put('SFO', { lat: 37.62, lon: -122.38 });
 * places.near({ lat: 37.77, lon: -122.42 }, { km: 25 });
 * ```
 */
export async function openPlaceIndex(options: WithTypedView<IndexOptions>): Promise<PlaceIndex> {
  return new ZOrderIndex(checkOptions('openPlaceIndex', options, INDEX_FIELDS)).open('places', {});
}

class ZOrderIndex extends StoredIndex<Point, string, Point> implements PlaceIndex {
  get(id: string): Point | undefined {
    this.checkNotDropped();
    const stored = this.store.get(this.keys.of(PLACES.byId, checkId(id)));
    return stored && decodePoint(stored);
  }

  near(point: Point, options?: NearOptions): NearbyPlace[] {
    const center = checkPoint(point);
    const given = checkOptions('near', options, {
      km: number(0),
      limit: integer(0),
      maxPoints: integer(1),
    });
    const { km = Number.POSITIVE_INFINITY, maxPoints = DEFAULT_MAX_POINTS } = given;
    const limit = given.limit ?? (given.km === undefined ? 10 : Number.POSITIVE_INFINITY);
    this.checkNotDropped();
    const budget = new Budget('maxPoints', maxPoints);
    const radius = Math.min(km, this.#boundFor(center, limit));
    // Comparing with a box needs no trigonometry, and rules out most cells and points.
    const box = boxAround(center, radius);
    const cells = new MinHeap<Unread & { km: number }>((a, b) => a.km - b.km);
    const places = new MinHeap<NearbyPlace>((a, b) => a.km - b.km || compareText(a.id, b.id));
    const enqueue = ({ cell, after }: Unread): void => {
      const km = minKmTo(center, cell);
      if (km <= radius) cells.push({ cell, after, km });
    };
    for (const cell of cover((each) => intersects(box, each), COVER_CELLS)) enqueue({ cell });
    const found: NearbyPlace[] = [];
    while (found.length < limit && cells.size + places.size > 0) {
      const isPlaceNext =
        places.size > 0 && !(cells.size > 0 && cells.peek()!.km <= places.peek()!.km);
      if (isPlaceNext) {
        found.push(places.pop()!);
        continue;
      }
      const rest = this.#read(cells.pop()!, budget, (entry, point) => {
        if (!contains(box, point)) return;
        const { lat, lon } = point;
        const km = kmTo(center, lat, lon);
        if (km <= radius) places.push({ id: this.#idOf(entry), lat, lon, km });
      });
      rest.forEach(enqueue);
    }
    return found;
  }

  within(region: Box, options?: WithinOptions): Place[] {
    const box = checkBox(region);
    const given = checkOptions('within', options, { limit: integer(0), maxPoints: integer(1) });
    const { limit = Number.POSITIVE_INFINITY, maxPoints = DEFAULT_MAX_POINTS } = given;
    this.checkNotDropped();
    const budget = new Budget('maxPoints', maxPoints);
    const cells = cover((cell) => intersects(box, cell), COVER_CELLS);
    const stack: Unread[] = cells.reverse().map((cell) => ({ cell }));
    const found: Place[] = [];
    while (found.length < limit && stack.length > 0) {
      const rest = this.#read(stack.pop()!, budget, (entry, point) => {
        if (found.length < limit && contains(box, point))
          found.push({ id: this.#idOf(entry), ...point });
      });
      stack.push(...rest.filter(({ cell }) => intersects(box, cell)).reverse());
    }
    return found;
  }

  /** A radius that holds `count` points, from the center's neighbours on the Z-order curve. */
  #boundFor(center: Point, count: number): number {
    if (count === 0 || count > 1_000) return Number.POSITIVE_INFINITY;
    const prefix = this.keys.of(PLACES.byCell);
    const key = this.keys.of(PLACES.byCell, codeOf(center));
    const distances: number[] = [];
    const measure = ({ valueBytes, valueStart, valueEnd }: EntrySpans): void => {
      const { lat, lon } = decodePoint(valueBytes, valueStart, valueEnd);
      distances.push(kmTo(center, lat, lon));
    };
    forEachEntry(this.store, { prefix, gte: key, limit: count, views: true }, measure);
    forEachEntry(
      this.store,
      { prefix, lt: key, reverse: true, limit: count, views: true },
      measure,
    );
    return distances.sort((a, b) => a - b)[count - 1] ?? Number.POSITIVE_INFINITY;
  }

  /** Visits the next points of a cell, and returns the parts of it that remain. */
  #read(
    { cell, after }: Unread,
    budget: Budget,
    visit: (entry: EntrySpans, point: Point) => void,
  ): Unread[] {
    const { keys } = this;
    const bounds = {
      gt: after ?? keys.of(PLACES.byCell, cell.first),
      lt: keys.of(PLACES.byCell, cell.first + cell.span),
      limit: POINTS_PER_READ,
      views: true,
    };
    let count = 0;
    let last: Uint8Array | undefined;
    forEachEntry(this.store, bounds, (entry) => {
      visit(entry, decodePoint(entry.valueBytes, entry.valueStart, entry.valueEnd));
      if (++count === POINTS_PER_READ) last = copyOf(entry.keyBytes, entry.keyStart, entry.keyEnd);
    });
    budget.spend(count);
    if (last === undefined) return [];
    const code = numberAt(last, keys.start);
    return (cell.level === MAX_LEVEL ? [cell] : children(cell))
      .filter(({ first, span }) => code < first + span)
      .map((part) => ({ cell: part, after: code >= part.first ? last : undefined }));
  }

  #idOf({ keyBytes, keyStart, keyEnd }: EntrySpans): string {
    return textOf(keyBytes, keyStart + this.keys.start + NUMBER_BYTES, keyEnd - 1);
  }

  protected prepareId(id: unknown): string {
    return checkId(id);
  }

  protected prepareValue(value: unknown): Point {
    return checkPoint(value);
  }

  apply(tx: Transaction, changes: readonly Prepared<string, Point>[]): void {
    const { keys } = this;
    const writer = new RecordWriter();
    for (const { id, entry: point } of changes) {
      const key = keys.of(PLACES.byId, id);
      const former = tx.get(key);
      if (former) tx.delete(keys.of(PLACES.byCell, codeOf(decodePoint(former)), id));
      if (point === undefined) {
        if (former) tx.delete(key);
        continue;
      }
      writer.float(point.lat);
      writer.float(point.lon);
      const value = writer.take();
      tx.put(key, value);
      tx.put(keys.of(PLACES.byCell, codeOf(point), id), value);
    }
  }
}

function decodePoint(bytes: Uint8Array, start = 0, end: number = bytes.length): Point {
  return { lat: floatAt(bytes, start, end), lon: floatAt(bytes, start + FLOAT_BYTES, end) };
}
