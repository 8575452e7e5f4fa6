/** Reads. Each is one statement, so its rows, fences and `state` come from one snapshot. */
import { deadline, systemClock } from '@ds/clock';
import { MAX_PAGE_BYTES, type PageRequest, type ReadCall } from '../backend.ts';
import { fromBase64, toBase64 } from '../base64.ts';
import { fenced, KvError } from '../errors.ts';
import type { Entry } from '../kv.ts';
import { type Database, failed, jsonLiteral, withSession } from './database.ts';
import type { State } from './state.ts';

/** Key and value in base64. A tombstone has neither value nor version. */
type Row = readonly [key: string, value: string | null, version: string | null, revision: number];

export interface Page {
  readonly state: State;
  readonly rows: readonly Row[];
  readonly more: boolean;
}

/** The first change that a watcher has not seen, in the order of revision and key. */
export interface Cursor {
  readonly revision: number;
  readonly key: Uint8Array;
}

const CHANGES_PER_PAGE = 1_000;

const literal = (key: Uint8Array): string => `decode('${toBase64(key)}', 'base64')`;

function inBounds({ gte, lt }: Pick<PageRequest, 'gte' | 'lt'>): string {
  return `key >= ${literal(gte)}${lt ? ` AND key < ${literal(lt)}` : ''}`;
}

export function entryOf([key, value, version]: Row): Entry {
  return { key: fromBase64(key), value: fromBase64(value!), version: version! };
}

export class Reader {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  async state(signal: AbortSignal): Promise<State> {
    return (await this.#read("'more', false", '', [], signal)).state;
  }

  range(page: PageRequest, call: Pick<ReadCall, 'fence' | 'signal'>): Promise<Page> {
    const order = page.reverse ? 'key DESC' : 'key';
    const source = `SELECT * FROM ${this.#database.schema}.entries WHERE ${inBounds(page)}`;
    return this.#page(source, order, page.limit, call);
  }

  /** The current row of each key in `bounds` that has changed since `cursor`. */
  changes(
    bounds: Pick<PageRequest, 'gte' | 'lt'>,
    cursor: Cursor,
    signal: AbortSignal,
  ): Promise<Page> {
    const { schema } = this.#database;
    const newer = `WHERE (revision, key) >= (${Number(cursor.revision)}, ${literal(cursor.key)})
      AND ${inBounds(bounds)} ORDER BY revision, key LIMIT ${CHANGES_PER_PAGE + 1}`;
    const source = `(SELECT key, value, version, revision FROM ${schema}.entries ${newer})
      UNION ALL (SELECT key, NULL, NULL, revision FROM ${schema}.tombstones ${newer})`;
    return this.#page(source, 'revision, key', CHANGES_PER_PAGE, { fence: [], signal });
  }

  /** Cuts the page on the server, where `octet_length` does not have to load a value. */
  #page(
    source: string,
    order: string,
    limit: number,
    { fence, signal }: Pick<ReadCall, 'fence' | 'signal'>,
  ): Promise<Page> {
    const tables = `WITH found AS (
      SELECT *, row_number() OVER w = 1 OR (row_number() OVER w <= ${limit} AND
        sum(octet_length(key) + coalesce(octet_length(value), 0)) OVER w <= ${MAX_PAGE_BYTES}) AS fits
      FROM (SELECT * FROM (${source}) AS source ORDER BY ${order} LIMIT ${limit + 1}) AS page
      WINDOW w AS (ORDER BY ${order}))`;
    const fields = `'more', EXISTS (SELECT FROM found WHERE NOT fits),
      'rows', (SELECT coalesce(json_agg(json_build_array(
          encode(key, 'base64'), encode(value, 'base64'), version, revision) ORDER BY ${order}), '[]')
        FROM found WHERE fits)`;
    return this.#read(fields, tables, fence, signal);
  }

  async #read(
    fields: string,
    tables: string,
    fence: ReadCall['fence'],
    signal: AbortSignal | undefined,
  ): Promise<Page> {
    const { schema, timeoutMs } = this.#database;
    const fenceKeys = jsonLiteral(fence.map(({ key }) => toBase64(key)));
    const text = `${tables} SELECT json_build_object(${fields},
        'state', to_json(s), 'isStandby', pg_is_in_recovery(),
        'fences', ARRAY(
          SELECT (SELECT version FROM ${schema}.entries WHERE key = decode(f.key, 'base64'))
          FROM json_array_elements_text(${fenceKeys}) WITH ORDINALITY AS f (key, place)
          ORDER BY place)
      )::text AS result FROM ${schema}.state AS s`;
    const limit = deadline(systemClock, timeoutMs, signal);
    try {
      const page = await withSession(this.#database, limit.signal, async (session) => {
        const found = await session.read<Page & { isStandby: boolean; fences: (string | null)[] }>(
          text,
          timeoutMs,
        );
        // Throwing here closes the connection, so the next one may reach the new primary.
        if (found.isStandby) {
          const message = 'the pool is connected to a standby; point it at the primary';
          throw new KvError('KV_UNAVAILABLE', message);
        }
        return found;
      });
      for (const [at, { key, version }] of fence.entries()) {
        if (page.fences[at] !== version) throw fenced(key, page.fences[at] ?? undefined);
      }
      return page;
    } catch (error) {
      signal?.throwIfAborted();
      throw failed(error);
    } finally {
      limit[Symbol.dispose]();
    }
  }
}
