/**
 * Writes, with group commit. Each transaction
 *
 * 1. takes the writes that have queued so far, and sends their keys and values,
 * 2. locks the `state` row until its commit, and loads the versions that the writes depend on,
 * 3. evaluates their fences and conditions in order, and
 * 4. stores the result with one statement.
 *
 * The single lock covers absent keys, cannot deadlock, and makes revisions visible in order, which
 * watchers rely on. Its cost is that the commits of all processes are serialized.
 */
import { deadline, systemClock } from '@ds/clock';
import { onAbort, toBase64 } from '@ds/internal';
import { integers, runOf } from '@ds/internal/postgres';
import type { CheckedWrite, WriteCall } from '../backend.ts';
import { conflict, fenced, holds, KvError } from '../errors.ts';
import type { Version } from '../kv.ts';
import {
  type Database,
  failed,
  HAS_STANDBY_NAMES,
  NONCE,
  type Session,
  uncertain,
  withSession,
} from './database.ts';
import { advanceBookmark, checkBookmark, type Point, type State, timelineFor } from './state.ts';

interface Pending {
  readonly writes: readonly CheckedWrite[];
  readonly call: WriteCall;
  /** Set when the write has been accepted into a transaction, which may then commit. */
  point?: Stamp;
  /** The first call wins. */
  readonly settle: (outcome: { readonly point: Stamp } | { readonly error: unknown }) => void;
}

interface Locked {
  readonly state: State;
  readonly run: string;
  readonly nowMs: number;
  readonly hasStandbyNames: boolean;
  readonly nonce: string;
}

/** The last write of a key in a transaction. */
interface Row {
  /** Its index in the staged writes, from 1. */
  readonly place: number;
  readonly revision: number;
}

/** Expressions for the arrays that a group has sent, in base64. A delete has no value. */
type Staged = Record<'checked' | 'keys' | 'values', string>;

export interface WriterOptions {
  /** Whether 'quorum' is offered. If not, the server's `synchronous_commit` is never lowered. */
  readonly isSynchronous: boolean;
  readonly retainedRevisions: number;
  onCommit(): void;
}

const MAX_GROUP_WRITES = 4_096;
const MAX_GROUP_BYTES = 4 * 2 ** 20;
/** More than a transaction can add, so that removal keeps up. */
const MAX_EXPIRED_TOMBSTONES = 4 * MAX_GROUP_WRITES;

/**
 * What a version is made of. `nonce` is random, so that versions do not recur even after a restore
 * that only loads rows into the existing tables, and so begins no new timeline.
 */
interface Stamp extends Point {
  readonly nonce: string;
}

function versionOf({ id, timeline, revision, nonce }: Stamp): Version {
  return `${id}.${timeline}.${revision}.${nonce}`;
}

export class Writer {
  readonly #database: Database;
  readonly #options: WriterOptions;
  readonly #queue = new Set<Pending>();
  #running: Promise<void> | undefined;

  constructor(database: Database, options: WriterOptions) {
    this.#database = database;
    this.#options = options;
  }

  async write(writes: readonly CheckedWrite[], call: WriteCall): Promise<Version> {
    const limit = deadline(systemClock, this.#database.timeoutMs, call.signal);
    const { signal } = limit;
    try {
      const point = await new Promise<Stamp>((resolve, reject) => {
        signal.throwIfAborted();
        const pending: Pending = {
          writes,
          call,
          settle: (outcome) => {
            this.#queue.delete(pending);
            if ('point' in outcome) resolve(outcome.point);
            else reject(outcome.error);
          },
        };
        onAbort(signal, () => {
          const { reason } = signal;
          if (pending.point) reject(uncertain('the wait for the commit was ended', reason));
          else pending.settle({ error: call.signal?.aborted ? reason : failed(reason) });
        });
        this.#queue.add(pending);
        this.#running ??= this.#run();
      });
      advanceBookmark(call.bookmark, point);
      return versionOf(point);
    } finally {
      limit[Symbol.dispose]();
    }
  }

  async idle(): Promise<void> {
    await this.#running;
  }

  async #run(): Promise<void> {
    while (this.#queue.size > 0) await this.#transact();
    this.#running = undefined;
  }

  async #transact(): Promise<void> {
    const { schema, timeoutMs, givenUp } = this.#database;
    const use = { isWrite: true, needsStandby: this.#options.isSynchronous, signal: givenUp };
    let group = [...this.#queue];
    try {
      const refusals = await withSession(this.#database, use, async (session) => {
        await session.begin(timeoutMs);
        group = this.#nextGroup();
        const writes = group.flatMap((pending) => pending.writes);
        const staged = await session.stage({
          checked: checkedKeys(group),
          keys: writes.map(({ key }) => toBase64(key)),
          values: writes.map((write) => (write.type === 'put' ? toBase64(write.value) : null)),
        });
        const locked = await session.json<Locked>(`
          SELECT json_build_object('state', to_json(s), 'hasStandbyNames', ${HAS_STANDBY_NAMES},
            'nonce', ${NONCE}, 'run', ${runOf('s')},
            'nowMs', floor(extract(epoch FROM clock_timestamp()) * 1000)
          )::text AS result FROM (SELECT *, tableoid FROM ${schema}.state FOR UPDATE) AS s`);
        return this.#apply(session, locked, group, staged);
      });
      for (const pending of group) {
        const { point } = pending;
        pending.settle(point ? { point } : { error: refusals.get(pending) });
      }
      this.#options.onCommit();
    } catch (cause) {
      const error = failed(cause);
      // A write that was not accepted certainly had no effect. Still, do not report its failed
      // condition: that may be due to an earlier write of this group, whose outcome is unknown.
      const harmless = error.code === 'KV_UNCERTAIN' ? failed(error.cause) : error;
      for (const pending of group) pending.settle({ error: pending.point ? error : harmless });
    }
  }

  /** The oldest writes that have the same `ack`. They stay queued until they are settled. */
  #nextGroup(): Pending[] {
    const group: Pending[] = [];
    let count = 0;
    let bytes = 0;
    for (const pending of this.#queue) {
      count += pending.writes.length + pending.call.fence.length;
      for (const write of pending.writes) {
        bytes += write.key.length + (write.type === 'put' ? write.value.length : 0);
      }
      const fits = count <= MAX_GROUP_WRITES && bytes <= MAX_GROUP_BYTES;
      if (group[0] && !(fits && pending.call.ack === group[0].call.ack)) break;
      group.push(pending);
    }
    return group;
  }

  /** Ends the transaction, and returns the error of each write that was refused. */
  async #apply(
    session: Session,
    { state, run, nowMs, hasStandbyNames, nonce }: Locked,
    group: readonly Pending[],
    staged: Staged,
  ): Promise<Map<Pending, unknown>> {
    const isQuorum = group[0]?.call.ack === 'quorum';
    if (isQuorum && !hasStandbyNames) {
      const message = `synchronous_standby_names is empty, so a 'quorum' write would not be replicated; configure a standby, or write with ack 'one'`;
      throw new KvError('KV_UNAVAILABLE', message);
    }
    const versions = await this.#loadVersions(session, group, staged);
    const { timeline, history } = timelineFor(state, run, nowMs);
    const refusals = new Map<Pending, unknown>();
    const rows = new Map<string, Row>();
    let { revision } = state;
    let nextPlace = 1;
    for (const pending of group) {
      const firstPlace = nextPlace;
      nextPlace += pending.writes.length;
      // The write was aborted or has timed out.
      if (!this.#queue.has(pending)) continue;
      try {
        checkBookmark(pending.call.bookmark, state);
        checkConditions(pending, versions);
      } catch (error) {
        refusals.set(pending, error);
        continue;
      }
      revision += 1;
      pending.point = { id: state.id, timeline, revision, nonce };
      const version = versionOf(pending.point);
      for (const [at, write] of pending.writes.entries()) {
        if (write.type === 'check') continue;
        const key = toBase64(write.key);
        if (write.type === 'put') versions.set(key, version);
        else versions.delete(key);
        rows.set(key, { place: firstPlace + at, revision });
      }
    }
    if (revision === state.revision) {
      await session.run('ROLLBACK');
      return refusals;
    }
    await this.#store(session, staged, [...rows.values()], { timeline, history, revision, nonce });
    if (this.#options.isSynchronous) await session.waitFor(isQuorum ? 'on' : 'local');
    await session.commit(isQuorum);
    return refusals;
  }

  async #loadVersions(
    session: Session,
    group: readonly Pending[],
    staged: Staged,
  ): Promise<Map<string, Version>> {
    const keys = checkedKeys(group);
    if (keys.length === 0) return new Map();
    // Return only the versions, not the keys, to keep the result small. A server that is blocked on
    // sending a large result to a stalled client would keep the write lock.
    const found = await session.json<(Version | null)[]>(
      `SELECT to_json(ARRAY(
         SELECT (SELECT version FROM ${this.#database.schema}.entries WHERE key = decode(k, 'base64'))
         FROM unnest(${staged.checked}::text[]) WITH ORDINALITY AS given (k, place)
         ORDER BY place))::text AS result`,
    );
    return new Map(found.flatMap((version, at) => (version ? [[keys[at]!, version]] : [])));
  }

  /** The parts of the statement touch disjoint rows, because their order is undefined. */
  async #store(
    session: Session,
    { keys, values }: Staged,
    rows: readonly Row[],
    { timeline, history, revision, nonce }: Omit<Stamp, 'id'> & Pick<State, 'history'>,
  ): Promise<void> {
    const { schema } = this.#database;
    await session.run(
      `WITH given AS (
         SELECT decode(key, 'base64') AS key, decode(value, 'base64') AS value,
           concat_ws('.', (SELECT id FROM ${schema}.state), ${Number(timeline)}, revision, '${nonce}')
             AS version, revision
         FROM unnest(${keys}::text[], ${values}::text[]) WITH ORDINALITY AS staged (key, value, place)
         JOIN unnest(${integers(rows.map((row) => row.place))},
           ${integers(rows.map((row) => row.revision))}) AS planned (place, revision) USING (place)
       ), put AS (
         INSERT INTO ${schema}.entries SELECT * FROM given WHERE value IS NOT NULL
         ON CONFLICT (key) DO UPDATE
         SET value = excluded.value, version = excluded.version, revision = excluded.revision
       ), revived AS (
         DELETE FROM ${schema}.tombstones
         WHERE key = ANY (ARRAY(SELECT key FROM given WHERE value IS NOT NULL))
       ), deleted AS (
         DELETE FROM ${schema}.entries
         WHERE key = ANY (ARRAY(SELECT key FROM given WHERE value IS NULL)) RETURNING key
       ), buried AS (
         INSERT INTO ${schema}.tombstones SELECT key, revision FROM given JOIN deleted USING (key)
       ), expired AS (
         DELETE FROM ${schema}.tombstones WHERE key = ANY (ARRAY(
           SELECT key FROM ${schema}.tombstones
           WHERE revision <= ${revision - this.#options.retainedRevisions}
             AND key NOT IN (SELECT key FROM given WHERE value IS NOT NULL)
           ORDER BY revision LIMIT ${MAX_EXPIRED_TOMBSTONES}
         )) RETURNING revision
       )
       UPDATE ${schema}.state SET timeline = ${Number(timeline)}, revision = ${Number(revision)},
         compacted = greatest(compacted, (SELECT max(revision) FROM expired)),
         history = '${JSON.stringify(history).replaceAll("'", '')}'`,
    );
  }
}

/** The keys whose versions the fences and conditions of a group refer to, in base64. */
function checkedKeys(group: readonly Pending[]): string[] {
  return group
    .flatMap(({ writes, call }) => [...call.fence, ...writes.filter((write) => write.if)])
    .map(({ key }) => toBase64(key));
}

function checkConditions({ writes, call }: Pending, versions: Map<string, Version>): void {
  for (const { key, version } of call.fence) {
    const current = versions.get(toBase64(key));
    if (current !== version) throw fenced(key, current);
  }
  for (const [index, write] of writes.entries()) {
    if (write.if === undefined) continue;
    const current = versions.get(toBase64(write.key));
    if (!holds(write.if, current)) throw conflict(write.key, current, index);
  }
}
