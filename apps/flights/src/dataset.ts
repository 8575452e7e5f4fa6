/** The input: flights and airports from vega-datasets or from a JSON file, and the known answers. */

import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DemoError } from '@ds/demo';
import { decodeTextFile, explainSyntaxError } from '@ds/internal';

export const MINUTE_MS = 60_000;
export const DAY_MINUTES = 1_440;
/** No flight of the data set lands further behind the latest departure before it. */
export const MAX_OUT_OF_ORDER_MINUTES: number = 28 * 60;

export interface Flight {
  /** The flight's position in the file, and its identity. */
  readonly row: number;
  /** The departure, in minutes since 1970. The data set has local times, which are read as UTC. */
  readonly minute: number;
  /** The arrival delay in minutes; negative if early. */
  readonly delay: number;
  readonly distance: number;
  readonly origin: string;
  readonly destination: string;
}

export interface Airport {
  readonly code: string;
  /** Optional in an input file. */
  readonly name?: string;
  readonly city: string;
  readonly state: string;
  readonly latitude: number;
  readonly longitude: number;
}

/** Points of [longitude, latitude]. */
export type Line = readonly (readonly [number, number])[];

export interface Dataset {
  /** In landing order: by departure plus delay, then by row. */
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

/** Loads the flights that depart on the first `days` days of 2001. */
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

type Rule = readonly [description: string, accepts: (value: unknown) => boolean];

const integer = (least: number, most: number): Rule => [
  `an integer from ${least} to ${most}`,
  (value) => Number.isInteger(value) && (value as number) >= least && (value as number) <= most,
];
const NUMBER: Rule = ['a finite number', Number.isFinite];
const CODE: Rule = [
  'a code of 1 to 8 letters or digits',
  (value) => typeof value === 'string' && /^[a-z\d]{1,8}$/i.test(value),
];
const NAME: Rule = [
  'a string of 1 to 100 characters',
  (value) => typeof value === 'string' && value.length > 0 && value.length <= 100,
];
/** The job rejects future event times, and the end marker follows the last flight by three days. */
const LAST_MINUTE = Math.floor(Date.now() / MINUTE_MS) - 3 * DAY_MINUTES;
const FLIGHT = {
  minute: integer(0, LAST_MINUTE),
  delay: integer(-1_000_000, 1_000_000),
  distance: NUMBER,
  origin: CODE,
  destination: CODE,
};
const AIRPORT = { code: CODE, city: NAME, state: NAME, latitude: NUMBER, longitude: NUMBER };

function readJson(file: string): Record<string, unknown> | null {
  let text = '';
  try {
    text = decodeTextFile(readFileSync(file));
    return JSON.parse(text);
  } catch (cause) {
    if (cause instanceof SyntaxError) {
      throw new DemoError(`Cannot read '${file}': it ${explainSyntaxError(text, cause)}`, {
        cause,
      });
    }
    throw new DemoError(`Cannot read '${file}': ${(cause as Error).message}`, { cause });
  }
}

/** Reads `{ flights, airports }` from a JSON file. @throws {DemoError} if it is invalid */
export function readDataset(file: string): Dataset {
  const json = readJson(file);
  const rowsOf = <Row>(name: string, rules: Record<keyof Row, Rule>): Row[] => {
    const rows = json?.[name];
    if (!Array.isArray(rows) || rows.length === 0) {
      throw new DemoError(`${name} in ${file} must be a non-empty array.`);
    }
    for (const [field, [description, accepts]] of Object.entries<Rule>(rules)) {
      const index = rows.findIndex((row) => !accepts(row?.[field]));
      if (index < 0) continue;
      const got = JSON.stringify(rows[index]?.[field]);
      throw new DemoError(`${name}[${index}].${field} must be ${description}, got ${got}.`);
    }
    return rows;
  };
  const rows = rowsOf<Omit<Flight, 'row'>>('flights', FLIGHT);
  const flights = inLandingOrder(
    rows.map(({ minute, delay, distance, origin, destination }, row) => {
      const [from, to] = [origin.toUpperCase(), destination.toUpperCase()];
      return { row, minute, delay, distance, origin: from, destination: to };
    }),
  );
  let latest = 0;
  for (const { row, minute } of flights) {
    latest = Math.max(latest, minute);
    if (latest - minute <= MAX_OUT_OF_ORDER_MINUTES) continue;
    throw new DemoError(
      `flights[${row}] is ${latest - minute} minutes out of order, and the watermark allows ` +
        `${MAX_OUT_OF_ORDER_MINUTES}: reduce its delay, or remove it.`,
    );
  }
  const airports = rowsOf<Omit<Airport, 'name'>>('airports', AIRPORT).map((airport) => {
    return { ...airport, code: airport.code.toUpperCase() };
  });
  return { flights, airports, borders: [] };
}

/** Relative to the repository's root, where `npm run demo` starts the program. */
export const ANSWERS_FILE: string = join(
  process.env.DS_DATA ?? '../shared/data',
  'streams/flights/answers.json',
);

export function readAnswers(): Answers | undefined {
  return existsSync(ANSWERS_FILE) ? (readJson(ANSWERS_FILE) as Answers) : undefined;
}
