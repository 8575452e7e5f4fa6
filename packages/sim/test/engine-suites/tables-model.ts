/**
 * Generated histories of tables, compared with a model that scans arrays.
 *
 * A history has several lives of one program. Each declares other indexes, so an open builds and drops
 * some, and meets the duplicates and unindexable records that earlier lives have left. Many lives end
 * with a power loss at a random call of the disk, which may fall into the open. Records of `rows` expire
 * without a handler, and those of `holds` with one, which throws for some.
 */
import assert from 'node:assert/strict';
import { ManualClock } from '@ds/clock/memory';
import { drawInteger, drawOne, type Random, SimDisk, seededRandom } from '@ds/sim';
import {
  type FileSystem,
  openTables,
  type Table,
  type TableReader,
  type TableStore,
  type TableWriter,
  type TypedStore,
  table,
} from '@ds/storage';

export type Engine = TypedStore & Parameters<typeof openTables>[0];
export type OpenEngine = (options: {
  fileSystem: FileSystem;
  encoding: 'json' | 'msgpack';
}) => Promise<unknown>;

type Scalar = string | number | boolean | null;
type Row = Record<string, Scalar | undefined>;
type Fields = readonly string[];
type Hold = { id: number; until: number; isPoison: boolean };
type Count = { name: string; value: number };
type Db = TableStore<{ rows: Table<Row>; holds: Table<Hold>; counts: Table<Count> }>;

/** The state after a transaction. Expired records stay in it. */
interface State {
  readonly rows: Map<string, Row>;
  /** Those of `rows` that have an object in a field. */
  readonly bad: Set<Row>;
  readonly holds: Hold[];
}

const LIVES = 5;
const IDS = 160;
const VALUES = [undefined, null, false, true, -1.5, 0, 7, '', 'a', 'a\0', 'ab', 'é'];
const PLAIN: Fields[] = [['a'], ['b'], ['a', 'b'], ['b', 'a'], ['t', 'a'], ['u']];
const UNIQUE: Fields[] = [['u'], ['t', 'v']];
/** No index can hold it. */
const OBJECT = { x: 1 } as never;
const SIDES = {
  gt: (order: number) => order > 0,
  gte: (order: number) => order >= 0,
  lt: (order: number) => order < 0,
  lte: (order: number) => order <= 0,
};

const RANKS: Record<string, number> = { boolean: 1, number: 2, string: 3 };
function compare(one: Scalar | undefined = null, other: Scalar | undefined = null): number {
  const byType = (RANKS[typeof one] ?? 0) - (RANKS[typeof other] ?? 0);
  return byType || Number(one! > other!) - Number(one! < other!);
}

const nameOf = ({ t, id }: Row): string => `${t}/${id}`;
const pick = (row: Row, fields: Fields): Row =>
  Object.fromEntries(fields.map((field) => [field, row[field] ?? null]));

class History {
  readonly reached = new Set<string>();
  readonly #random: Random;
  readonly #disk: SimDisk;
  /** By the version that each transaction stores. */
  readonly #states: State[] = [{ rows: new Map(), bad: new Set(), holds: [] }];
  #durableVersion = 0;
  #now = 1_000;
  #plain: Fields[] = [];
  #unique: Fields[] = [];
  #timers = new ManualClock();

  constructor(seed: number) {
    this.#random = seededRandom(seed);
    this.#disk = new SimDisk({ random: seededRandom(seed + 1) });
  }

  async run(open: OpenEngine): Promise<void> {
    const encoding = this.#one(['json', 'msgpack'] as const);
    for (let life = 1; life <= LIVES; life += 1) {
      const { crashes, calls } = this.#disk.status();
      const hasCrashed = (): boolean => this.#disk.status().crashes > crashes;
      if (life < LIVES && this.#below(2) === 0) {
        this.#disk.failAt(calls + this.#below(this.#one([200, 1_000])), 'crash');
      }
      let store: Engine | undefined;
      let stage = 'the engine';
      try {
        store = (await open({ fileSystem: this.#disk.fileSystem(), encoding })) as Engine;
        stage = 'the tables';
        await using db = await this.#open(store, hasCrashed);
        stage = 'the work';
        await this.#work(db, hasCrashed);
        if (life === LIVES) await this.#checkNothingIsLeft(db, store);
        await db.close();
        this.#durableVersion = this.#states.length - 1;
      } catch (error) {
        if (!hasCrashed()) throw error;
        this.reached.add(`a crash in ${stage}`);
        await store?.close().catch(() => {});
      }
      this.#disk.clearFaults();
    }
  }

  async #open(store: Engine, hasCrashed: () => boolean): Promise<Db> {
    this.#plain = PLAIN.filter(() => this.#below(3) === 0);
    this.#unique = UNIQUE.filter(() => this.#below(2) === 0);
    const timers = new ManualClock();
    this.#timers = timers;
    const layout = store.get([null, 'rows']) as { indexes: { isUnique: boolean }[] } | undefined;
    const hadUnique = layout?.indexes.some(({ isUnique }) => isUnique);
    const problems: string[] = [];
    const db: Db = await openTables(store as never, {
      tables: {
        rows: table<Row>({
          key: ['t', 'id'],
          indexes: this.#plain,
          unique: this.#unique,
          expires: 'until' as never,
        }),
        holds: table<Hold>({ key: 'id', expires: 'until' }),
        counts: table<Count>({ key: 'name' }),
      },
      onExpire: {
        holds({ counts }, { isPoison }) {
          counts.put({ name: 'freed', value: (counts.get({ name: 'freed' })?.value ?? 0) + 1 });
          if (isPoison) throw new Error('poison');
        },
      },
      clock: {
        now: () => this.#now,
        monotonic: () => timers.monotonic(),
        setTimer: (delayMs, fire) => timers.setTimer(delayMs, fire),
      },
      onProblem: (problem) => problems.push(problem),
    });
    if (hasCrashed()) throw new Error('the power is off');

    const version = db.counts.get({ name: 'version' })?.value ?? 0;
    assert.ok(version >= this.#durableVersion, 'a durable transaction is lost');
    this.#states.length = version + 1;
    this.#durableVersion = 0;
    for (const fields of hadUnique ? [] : this.#unique.filter((each) => !this.#isStuck(each))) {
      if (!this.#live().some((row) => this.#holders(row, fields).length > 1)) continue;
      assert.ok(
        problems.some((text) =>
          text.includes(`[${fields.join(', ')}] of the table 'rows' has met`),
        ),
      );
      this.reached.add('reported duplicates');
    }
    for (const problem of problems) assert.match(problem, /poison|duplicates|must be a string/);
    return db;
  }

  async #work(db: Db, hasCrashed: () => boolean): Promise<void> {
    this.#checkHolds(db);
    for (let round = 0; round < 5 && !hasCrashed(); round += 1) {
      this.#query(db.rows);
      await this.#transact(db, this.#states.length === 1 ? 400 : 25);
      this.#now += this.#below(12);
      this.#query(db.rows);
      if (this.#below(3) > 0) continue;

      if (this.#below(3) === 0) await this.#transact(db, 0, [...this.#state.bad]);
      await this.#runUpkeep();
      this.#checkHolds(db);
    }
    if (hasCrashed()) throw new Error('the power is off');
  }

  /** Long enough for every backoff. */
  async #runUpkeep(): Promise<void> {
    for (const delayMs of [30_000, 250, 250]) {
      this.#timers.advance(delayMs);
      await new Promise(setImmediate);
    }
  }

  async #transact(db: Db, writes: number, toDelete: readonly Row[] = []): Promise<void> {
    const { rows, bad, holds } = this.#state;
    const version = this.#states.length;
    this.#states.push({ rows: new Map(rows), bad: new Set(bad), holds: [...holds] });
    const durable = this.#below(2) === 0;
    const work: Parameters<Db['transact']>[0] = (tx) => {
      tx.counts.put({ name: 'version', value: version });
      for (const row of toDelete) this.#delete(tx.rows, row);
      for (let count = 0; count < writes; count += 1) this.#write(tx.rows);
      for (let count = 0; count < writes / 4; count += 1) {
        const until = this.#now + 1 + this.#below(30);
        const hold = { id: this.#state.holds.length, until, isPoison: this.#below(40) === 0 };
        tx.holds.put(hold);
        this.#state.holds.push(hold);
      }
      if (toDelete.length === 0) this.#query(tx.rows);
    };
    await db.transact(work, { durable });
    if (durable) this.#durableVersion = version;
  }

  #write(rows: TableWriter<Row>): void {
    const row: Row = JSON.parse(JSON.stringify(this.#drawRow()));
    const kind = this.#below(20);
    const isIndexed = (field: string): boolean =>
      [...this.#plain, ...this.#unique].flat().includes(field);
    const isUnfinished = [...this.#plain, ...this.#unique].some((each) => this.#isStuck(each));
    const former = this.#liveVersionOf(row);
    // Only `#work` repairs a record, because a build goes on some time later.
    if (former !== undefined && this.#state.bad.has(former)) return;

    if (kind < 3) this.#delete(rows, row);
    else if (kind === 3) assert.throws(() => rows.put({ ...row, bad: Symbol() as never }));
    else if (kind === 4 && isIndexed('b') && !isUnfinished) {
      assert.throws(() => rows.put({ ...row, b: 'x'.repeat(3_000) }));
    } else if (kind === 5 && row.t === 1 && this.#below(2) === 0) {
      // Late in the order of keys, so that a build has passed other records when it stops here.
      const field = this.#one(['a', 'u']);
      const bad = { ...pick(row, ['t', 'id']), [field]: OBJECT };
      if (isIndexed(field)) assert.throws(() => rows.put(bad), { code: 'STORAGE_INVALID_VALUE' });
      else this.#put(rows, bad, former);
    } else this.#put(rows, row, former);
    for (const fields of this.#unique) this.#getByUnique(rows, row, fields);
  }

  #drawRow(): Row {
    const sometimes = (value: number): number | undefined => (this.#below(3) ? value : undefined);
    return {
      ...{ t: this.#below(2), id: this.#below(IDS), a: this.#one(VALUES), b: this.#one(VALUES) },
      ...{ u: sometimes(this.#below(250)), v: sometimes(this.#below(150)) },
      until: this.#below(3) === 0 ? this.#now + this.#below(40) : undefined,
    };
  }

  #put(rows: TableWriter<Row>, row: Row, former: Row | undefined): void {
    const claimed = this.#unique.filter(
      (fields) =>
        fields.every((field) => row[field] !== undefined) &&
        fields.some((field) => former?.[field] !== row[field]),
    );
    const others = (fields: Fields, all?: Row[]): Row[] =>
      this.#holders(row, fields, all).filter((other) => nameOf(other) !== nameOf(row));
    let code: string | undefined;
    if (claimed.some((fields) => others(fields).length > 0)) code = 'STORAGE_EXISTS';
    if (claimed.some((fields) => this.#isStuck(fields))) code = 'STORAGE_BUSY';
    if (code !== undefined) {
      assert.throws(() => rows.put(row), { code });
      this.reached.add(`a put with ${code}`);
      return;
    }

    const all = [...this.#state.rows.values()];
    if (claimed.some((fields) => others(fields, all).length > 0))
      this.reached.add('an expired value is taken');
    if (this.#plain.some((fields) => this.#isStuck(fields))) this.reached.add('a put in a build');
    rows.put(row);
    this.#state.rows.set(nameOf(row), row);
    if (Object.values(row).includes(OBJECT)) this.#state.bad.add(row);
  }

  #delete(rows: TableWriter<Row>, row: Row): void {
    const existed = this.#liveVersionOf(row) !== undefined;
    assert.equal(rows.delete(pick(row, ['t', 'id'])), existed);
    this.#state.rows.delete(nameOf(row));
    this.#state.bad.delete(row);
  }

  #getByUnique(rows: TableReader<Row>, like: Row, fields: Fields): void {
    if (fields.some((field) => like[field] === undefined)) return;
    const get = (): unknown => rows.get(pick(like, fields));
    const holders = this.#holders(like, fields);
    if (this.#isStuck(fields)) assert.throws(get, { code: 'STORAGE_BUSY' });
    else if (holders.length > 1) assert.throws(get, { code: 'STORAGE_EXISTS' });
    else assert.deepEqual(get(), holders[0]);
  }

  /** Reads a random query page by page, from a cursor that may be no record. */
  #query(rows: TableReader<Row>): void {
    const fields = this.#one([
      [],
      ['t'],
      ['t', 'id'],
      ['until'],
      ...this.#plain,
      ...this.#unique,
      ...this.#unique,
    ]);
    const orderBy = this.#below(3) > 0 ? fields.at(-1) : undefined;
    const equal = pick(this.#drawRow(), orderBy ? fields.slice(0, -1) : fields);
    const sides = (Object.keys(SIDES) as (keyof typeof SIDES)[])
      .filter(() => orderBy && this.#below(4) === 0)
      .map((side) => [side, this.#drawRow()[orderBy!] ?? 0] as const);
    const where = sides.length > 0 ? { ...equal, [orderBy!]: Object.fromEntries(sides) } : equal;
    const reverse = this.#below(2) === 0;
    const limit = 1 + this.#below(40);
    const page = (after: Row | undefined): Row[] =>
      rows.find(where as Row, { orderBy, reverse, limit, after });
    if (this.#isStuck(fields)) {
      assert.throws(() => page(undefined), { code: 'STORAGE_BUSY' });
      return;
    }

    const order = (one: Row, other: Row): number =>
      (reverse ? -1 : 1) *
      [orderBy ?? 't', 't', 'id'].reduce(
        (sum, field) => sum || compare(one[field], other[field]),
        0,
      );
    const start = this.#below(2) === 0 ? { ...this.#drawRow(), ...equal } : undefined;
    const expected = this.#holders(equal, Object.keys(equal))
      .filter((row) => sides.length === 0 || (row[orderBy!] ?? null) !== null)
      .filter((row) => sides.every(([side, bound]) => SIDES[side](compare(row[orderBy!], bound))))
      .filter((row) => start === undefined || order(row, start) > 0)
      .sort(order);
    let after: Row | undefined = start;
    for (let at = 0; at <= expected.length; at += limit) {
      const found = page(after);
      assert.deepEqual(
        found,
        expected.slice(at, at + limit),
        JSON.stringify({ where, orderBy, reverse, after }),
      );
      after = found.at(-1);
    }
  }

  /** After the upkeep, each due hold has run its handler once, unless that throws. */
  #checkHolds(db: Db): void {
    const { holds } = this.#state;
    const left = holds.filter(({ until, isPoison }) => isPoison || until > this.#now);
    assert.deepEqual(db.holds.find(), left);
    assert.equal(db.counts.get({ name: 'freed' })?.value ?? 0, holds.length - left.length);
  }

  /** Neither expired records, nor removed indexes, nor the records that are deleted here leave a key. */
  async #checkNothingIsLeft(db: Db, store: Engine): Promise<void> {
    await this.#transact(db, 0, this.#live());
    await this.#runUpkeep();
    assert.deepEqual([...store.keys({ prefix: [null, 'rows'] })], [[null, 'rows']]);
  }

  get #state(): State {
    return this.#states.at(-1)!;
  }

  #isLive({ until }: Row): boolean {
    return typeof until !== 'number' || until > this.#now;
  }

  #live(): Row[] {
    return [...this.#state.rows.values()].filter((row) => this.#isLive(row));
  }

  #liveVersionOf(like: Row): Row | undefined {
    const row = this.#state.rows.get(nameOf(like));
    return row && this.#isLive(row) ? row : undefined;
  }

  #holders(like: Row, fields: Fields, rows: Row[] = this.#live()): Row[] {
    return rows.filter((row) => fields.every((field) => (row[field] ?? null) === like[field]));
  }

  /** Whether a record stops the build of this index. */
  #isStuck(fields: Fields): boolean {
    return [...this.#state.bad].some((row) => fields.some((field) => row[field] === OBJECT));
  }

  #below(count: number): number {
    return drawInteger(this.#random, 0, count - 1);
  }

  #one<T>(items: readonly T[]): T {
    return drawOne(this.#random, items);
  }
}

/** Resolves with the situations that the history has reached. */
export async function runHistory(open: OpenEngine, seed: number): Promise<Set<string>> {
  const history = new History(seed);
  await history.run(open);
  return history.reached;
}
