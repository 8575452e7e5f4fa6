/** The input: flights and airports from vega-datasets or from a JSON file, and the known answers. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DemoError } from '@ds/demo';

export const MINUTE_MS = 60_000;
export const DAY_MINUTES = 1_440;

export interface Flight {
  /** The flight's position in the file, and its identity. */
  readonly row: number;
  /** The scheduled time, in minutes since 1970. */
  readonly minute: number;
  /** In minutes; negative if early. */
  readonly delay: number;
  readonly distance: number;
  readonly origin: string;
  readonly destination: string;
}

export interface Airport {
  readonly code: string;
  readonly city: string;
  readonly state: string;
  readonly latitude: number;
  readonly longitude: number;
}

/** Points of [longitude, latitude]. */
export type Line = readonly (readonly [number, number])[];

export interface Dataset {
  /** In landing order: by scheduled time plus delay, then by row. */
  readonly flights: readonly Flight[];
  readonly airports: readonly Airport[];
  readonly borders: readonly Line[];
}

/** Rows of numbers and names, by question. */
export type Answers = Readonly<Record<string, readonly unknown[]>>;

interface Loader {
  airports(): Airport[];
  borders(): Line[];
  flights(): AsyncIterable<Flight[]>;
}

const inLandingOrder = (flights: Flight[]): Flight[] =>
  flights.sort((a, b) => a.minute + a.delay - (b.minute + b.delay) || a.row - b.row);

/** Loads the flights scheduled on the first `days` days of 2001. */
export async function loadDataset(days: number, signal: AbortSignal): Promise<Dataset> {
  if (!existsSync(new URL('../dataset/node_modules/vega-datasets', import.meta.url))) {
    throw new DemoError('vega-datasets is not installed: run `npm run demo -- flights`.');
  }
  const loader = (await import(new URL('../dataset/load.mjs', import.meta.url).href)) as Loader;
  const end = Date.UTC(2001, 0, 1) / MINUTE_MS + days * DAY_MINUTES;
  const flights: Flight[] = [];
  for await (const group of loader.flights()) {
    signal.throwIfAborted();
    for (const flight of group) if (flight.minute < end) flights.push(flight);
    if (group.at(-1)!.minute >= end) break;
  }
  const [airports, borders] = [loader.airports(), loader.borders()];
  return { flights: inLandingOrder(flights), airports, borders };
}

const FLIGHT = { minute: 1, delay: 1, distance: 1, origin: '', destination: '' };
const AIRPORT = { code: '', city: '', state: '', latitude: 1, longitude: 1 };

/** Reads `{ flights, airports }` from a JSON file. @throws {DemoError} if it has another shape */
export function readDataset(file: string): Dataset {
  let json: Record<string, unknown> | null;
  try {
    json = JSON.parse(readFileSync(file, 'utf8'));
  } catch (cause) {
    throw new DemoError(`Cannot read ${file}: ${(cause as Error).message}`, { cause });
  }
  const rowsOf = <Row extends object>(name: string, model: Row): Row[] => {
    const rows = json?.[name];
    if (!Array.isArray(rows) || rows.length === 0) {
      throw new DemoError(`${name} in ${file} must be a non-empty array.`);
    }
    for (const [field, example] of Object.entries(model)) {
      const index = rows.findIndex((row) => typeof row?.[field] !== typeof example);
      if (index < 0) continue;
      const got = JSON.stringify(rows[index]?.[field]);
      throw new DemoError(`${name}[${index}].${field} must be a ${typeof example}, got ${got}.`);
    }
    return rows;
  };
  const flights = rowsOf('flights', FLIGHT).map((flight, row) => ({ ...flight, row }));
  return { flights: inLandingOrder(flights), airports: rowsOf('airports', AIRPORT), borders: [] };
}

/** Relative to the repository's root, where `npm run demo` starts the program. */
export const ANSWERS_FILE: string = join(
  process.env.DS_DATA ?? '../shared/data',
  'streams/flights/answers.json',
);

export function readAnswers(): Answers | undefined {
  return existsSync(ANSWERS_FILE) ? JSON.parse(readFileSync(ANSWERS_FILE, 'utf8')) : undefined;
}
