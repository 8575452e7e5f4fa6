/**
 * A quadtree over longitude and latitude. A cell's code interleaves the two, longitude first, so the
 * codes are a Z-order curve: a cell is one range of codes, and a geohash is a prefix of a code.
 */
import type { Box, Point } from './geometry.ts';

/**
 * The depth of the quadtree. Its 52-bit codes fit exactly in a number. The smallest cells are 60 cm
 * wide and 30 cm high at the equator.
 */
export const MAX_LEVEL = 26;

export interface Cell extends Box {
  readonly level: number;
  /** The cell holds the codes from `first` to before `first + span`. */
  readonly first: number;
  readonly span: number;
}

export const WORLD: Cell = {
  south: -90,
  west: -180,
  north: 90,
  east: 180,
  level: 0,
  first: 0,
  span: 2 ** 52,
};

/**
 * Returns the code of the smallest cell that contains a point. Halving a range is exact in floating
 * point, so the point is always inside that cell's box. A point on a border belongs to the cell to
 * its north or east.
 */
export function codeOf({ lat, lon }: Point): number {
  let [middleLat, middleLon, code] = [0, 0, 0];
  for (let level = 0, step = 90; level < MAX_LEVEL; level += 1, step /= 2) {
    const isEast = lon >= middleLon;
    const isNorth = lat >= middleLat;
    code = code * 4 + (isEast ? 2 : 0) + (isNorth ? 1 : 0);
    middleLon += isEast ? step : -step;
    middleLat += isNorth ? step / 2 : -step / 2;
  }
  return code;
}

/** `quadrant` is 0 for south-west, 1 for north-west, 2 for south-east and 3 for north-east. */
export function child(cell: Cell, quadrant: number): Cell {
  const lat = (cell.south + cell.north) / 2;
  const lon = (cell.west + cell.east) / 2;
  const isEast = quadrant >= 2;
  const isNorth = quadrant % 2 === 1;
  return {
    south: isNorth ? lat : cell.south,
    west: isEast ? lon : cell.west,
    north: isNorth ? cell.north : lat,
    east: isEast ? cell.east : lon,
    level: cell.level + 1,
    first: cell.first + (quadrant * cell.span) / 4,
    span: cell.span / 4,
  };
}

/** In ascending order of codes. */
export function children(cell: Cell): Cell[] {
  return [child(cell, 0), child(cell, 1), child(cell, 2), child(cell, 3)];
}

/** The smallest cells of one level that cover a region, at most `maxCells` of them. */
export function cover(touches: (cell: Cell) => boolean, maxCells: number): Cell[] {
  let cells = [WORLD];
  for (let level = 0; level < MAX_LEVEL; level += 1) {
    const finer: Cell[] = [];
    for (const cell of cells)
      for (const each of children(cell)) if (touches(each)) finer.push(each);
    if (finer.length > maxCells) break;
    cells = finer;
  }
  return cells;
}
