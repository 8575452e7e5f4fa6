/**
 * Points, boxes and great-circle distances on a sphere. Longitudes -180 and 180 are one meridian,
 * and all longitudes at a pole are one point.
 */
import { show } from '@ds/internal';
import { IndexError } from '../errors.ts';

/** A position on the Earth. */
export interface Point {
  /** Latitude in degrees, from -90 to 90. */
  readonly lat: number;
  /** Longitude in degrees, from -180 to 180. */
  readonly lon: number;
}

/**
 * A range of latitudes and longitudes, edges included. If `west` is greater than `east`, it crosses
 * the antimeridian.
 */
export interface Box {
  /** The lowest latitude, in degrees. */
  readonly south: number;
  /** The longitude of the western edge, in degrees. */
  readonly west: number;
  /** The highest latitude, in degrees. */
  readonly north: number;
  /** The longitude of the eastern edge, in degrees. */
  readonly east: number;
}

/** The points within a distance of a centre. */
export interface Circle extends Point {
  /** The radius, as a great-circle distance. */
  readonly km: number;
}

const EARTH_RADIUS_KM = 6_371;
const RADIANS = Math.PI / 180;
/** Makes a lower bound safe against rounding, whose error is largest near the antipode. */
const SLACK = 1e-7;
const SLACK_KM = 1e-9;

function degrees(of: unknown, field: string, limit: number): number {
  const value = (of as Record<string, unknown> | undefined)?.[field];
  if (typeof value === 'number' && Math.abs(value) <= limit) return value;
  const message = `${field} must be a number of degrees from -${limit} to ${limit}, got ${show(value)}`;
  throw new IndexError('INDEX_INVALID_COORDINATE', message);
}

/** Returns a copy without other fields. */
export function checkPoint(point: unknown): Point {
  return { lat: degrees(point, 'lat', 90), lon: degrees(point, 'lon', 180) };
}

export function checkBox(box: unknown): Box {
  const [south, north] = [degrees(box, 'south', 90), degrees(box, 'north', 90)];
  if (south > north) {
    const message = `south must not exceed north, got ${south} and ${north}; swap them`;
    throw new IndexError('INDEX_INVALID_COORDINATE', message);
  }
  return { south, west: degrees(box, 'west', 180), north, east: degrees(box, 'east', 180) };
}

/** The great-circle distance on a sphere of radius 6,371 km. */
export function distanceKm(a: Point, b: Point): number {
  const { lat, lon } = checkPoint(b);
  return kmTo(checkPoint(a), lat, lon);
}

/** The haversine formula, which stays accurate for short distances. */
export function kmTo(from: Point, lat: number, lon: number): number {
  const across = cosine(from.lat) * cosine(lat) * haversine(longitudeGap(from.lon, lon));
  const sum = haversine(from.lat - lat) + across;
  return 2 * EARTH_RADIUS_KM * Math.asin(Math.sqrt(Math.min(sum, 1)));
}

const haversine = (angle: number): number => Math.sin((angle * RADIANS) / 2) ** 2;
const cosine = (lat: number): number => (Math.abs(lat) === 90 ? 0 : Math.cos(lat * RADIANS));

/** The shorter way round, from 0 to 180. */
function longitudeGap(a: number, b: number): number {
  const gap = Math.abs(a - b);
  return gap > 180 ? 360 - gap : gap;
}

/** A tight lower bound on the distance to the points of a cell. */
export function minKmTo(from: Point, { south, west, north, east }: Box): number {
  const { lat, lon } = from;
  let km: number;
  if (lon >= west && lon <= east) km = kmTo(from, Math.max(south, Math.min(lat, north)), lon);
  else {
    // `from` is east or west of the box, so the nearest point of the box is on its nearer side
    // edge. It is either a corner, or the point where a great circle through `from` meets that edge
    // at a right angle, which is closer to the pole than `from`.
    const edge = longitudeGap(lon, west) < longitudeGap(lon, east) ? west : east;
    const gap = longitudeGap(lon, edge) * RADIANS;
    const foot = Math.atan2(Math.sin(lat * RADIANS), cosine(lat) * Math.cos(gap)) / RADIANS;
    km =
      foot > south && foot < north
        ? kmTo(from, foot, edge)
        : Math.min(kmTo(from, south, edge), kmTo(from, north, edge));
  }
  return km * (1 - SLACK) - SLACK_KM;
}

/**
 * A box that contains every point within `km` of `center`. Its sides are the meridians that touch
 * the circle. A circle around a pole has all longitudes.
 */
export function boxAround({ lat, lon }: Point, km: number): Box {
  const angle = (km * (1 + SLACK) + SLACK_KM) / EARTH_RADIUS_KM;
  const south = Math.max(lat - angle / RADIANS, -90);
  const north = Math.min(lat + angle / RADIANS, 90);
  const sine = (Math.sin(angle) / cosine(lat)) * (1 + SLACK);
  if (south === -90 || north === 90 || sine >= 1) return { south, west: -180, north, east: 180 };
  const gap = Math.asin(sine) / RADIANS;
  const [west, east] = [lon - gap, lon + gap];
  return {
    south,
    west: west < -180 ? west + 360 : west,
    north,
    east: east > 180 ? east - 360 : east,
  };
}

/** Whether `box` shares a point with `cell`, which must not cross the antimeridian. */
export function intersects(box: Box, cell: Box): boolean {
  if (cell.north < box.south || cell.south > box.north) return false;
  if (Math.min(cell.north, box.north) === 90 || Math.max(cell.south, box.south) === -90)
    return true;
  if (box.west > box.east) return cell.east >= box.west || cell.west <= box.east;
  if (cell.east - box.west === 360 || box.east - cell.west === 360) return true;
  return cell.east >= box.west && cell.west <= box.east;
}

export function contains(box: Box, { lat, lon }: Point): boolean {
  return intersects(box, { south: lat, west: lon, north: lat, east: lon });
}
