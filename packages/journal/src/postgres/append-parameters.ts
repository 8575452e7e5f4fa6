/**
 * The parameters of an append in one statement (append-statements.ts): each has a name, its SQL type and
 * its value here, and nowhere else. A *place* is a position that counts from the journal's end.
 */
import type { DirectPlan, PlannedStream } from './direct-plan.ts';
import { payloadFor } from './notifications.ts';
import type { PreparedRow } from './prepared-rows.ts';
import type { History } from './rollback-detection.ts';

export type ParameterName = PerRecord | PerStream | Single;
type PerRecord =
  | 'places'
  | 'recordStreams'
  | 'versions'
  | 'followingCounts'
  | 'streamNumbers'
  | 'categories'
  | 'types'
  | 'data'
  | 'bytes'
  | 'metadata'
  | 'ids';
type PerStream =
  | 'streams'
  | 'firstPlaces'
  | 'lastPlaces'
  | 'lastVersions'
  | 'addedCounts'
  | 'lowestVersions'
  | 'areExact';
type Single = 'recordCount' | 'notification' | 'verifiedRun' | 'seenPosition' | 'stateAddress';

interface Parameter {
  /** Its expression, in which `?` stands for the placeholder. */
  readonly sql: string;
  /** Whether the planner's estimates depend on its value. */
  readonly affectsPlan: boolean;
  value(plan: DirectPlan, history: History): unknown;
}

type Row = DirectPlan['planner']['rows'][number];

function perRecord(type: string, value: (row: Row, plan: DirectPlan) => unknown): Parameter {
  return {
    sql: `?::${type}[]`,
    affectsPlan: true,
    value: (plan) => plan.planner.rows.map((row) => value(row, plan) ?? null),
  };
}

function content(type: string, field: keyof PreparedRow): Parameter {
  return perRecord(type, ({ row }) => row[field]);
}

function perStream(type: string, value: (stream: PlannedStream) => unknown): Parameter {
  return {
    sql: `?::${type}[]`,
    affectsPlan: true,
    value: ({ streams }) => Array.from(streams.values(), value),
  };
}

function single(sql: string, value: Parameter['value']): Parameter {
  return { sql, affectsPlan: false, value };
}

const PARAMETERS: Readonly<Record<ParameterName, Parameter>> = {
  places: perRecord('bigint', ({ position }) => position),
  recordStreams: perRecord('text', ({ stream }) => stream),
  versions: perRecord('bigint', ({ version }) => version),
  /** How many new records of its stream follow a record. */
  followingCounts: perRecord(
    'bigint',
    (row, { streams }) => streams.get(row.stream)!.lastVersion - row.version,
  ),
  streamNumbers: perRecord('int', ({ stream }, { streams }) => streams.get(stream)!.number),
  categories: perRecord('text', ({ category }) => category),
  types: content('text', 'type'),
  // One text with a line for each record, which is safe because that JSON has no line breaks. In an
  // array parameter, every quote would have to be escaped and unescaped.
  data: {
    sql: "string_to_array(?, chr(10), '')::json[]",
    affectsPlan: true,
    value: ({ planner }) => planner.rows.map(({ row }) => row.data ?? '').join('\n'),
  },
  bytes: content('bytea', 'bytes'),
  metadata: content('json', 'metadata'),
  ids: content('text', 'id'),

  streams: perStream('text', ({ name }) => name),
  firstPlaces: perStream('bigint', ({ firstPlace }) => firstPlace),
  lastPlaces: perStream('bigint', ({ lastPlace }) => lastPlace),
  lastVersions: perStream('bigint', ({ lastVersion }) => lastVersion),
  addedCounts: perStream('bigint', ({ lastVersion, lowestVersion }) => lastVersion - lowestVersion),
  lowestVersions: perStream('bigint', ({ lowestVersion }) => lowestVersion),
  areExact: perStream('boolean', ({ isExact }) => isExact),

  recordCount: single('?::bigint', ({ planner }) => planner.rows.length),
  notification: single('?', ({ streams }) => payloadFor([...streams.keys()])),
  /** These two show that no failover has lost records (rollback-detection.ts). */
  verifiedRun: single('?', (_, { verifiedRun }) => verifiedRun),
  seenPosition: single('?', (_, { seen }) => seen.position),
  /** The start of the page on which the row of `state` was last seen. */
  stateAddress: {
    sql: '?::tid',
    affectsPlan: true,
    value: (_, { statePage }) => `(${statePage},0)`,
  },
};

export function valuesOf(
  names: readonly ParameterName[],
  plan: DirectPlan,
  history: History,
): unknown[] {
  return names.map((name) => PARAMETERS[name].value(plan, history));
}

/** Numbers the parameters of one statement, in the order in which its text first uses them. */
export class Placeholders {
  readonly used: ParameterName[] = [];
  readonly #isPrepared: boolean;
  readonly #reserved: number;

  /** @param reserved how many placeholders are taken already */
  constructor(isPrepared: boolean, reserved = 0) {
    this.#isPrepared = isPrepared;
    this.#reserved = reserved;
  }

  /** Returns the expressions of these parameters, separated by commas. */
  readonly of = (...names: ParameterName[]): string =>
    names.map((name) => this.#expression(name)).join(', ');

  /**
   * PostgreSQL reuses a prepared statement's generic plan only if it seems no more expensive than a plan
   * for the actual values. To make both estimates equal, a prepared statement hides them in subqueries.
   */
  #expression(name: ParameterName): string {
    if (!this.used.includes(name)) this.used.push(name);
    const { sql, affectsPlan } = PARAMETERS[name];
    const expression = sql.replace('?', () => `$${this.#reserved + this.used.indexOf(name) + 1}`);
    return this.#isPrepared && affectsPlan ? `(SELECT ${expression})` : expression;
  }
}
