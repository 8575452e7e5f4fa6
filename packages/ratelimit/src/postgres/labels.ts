/**
 * The *label* of a name, period and algorithm is the limit and burst with which they were first used.
 * It is part of the keys of their rows, and fixes the ticks of those rows. It stays when the limit
 * changes, and so the counts do too. Each label is recorded in a row that never expires.
 *
 * A block belongs to the name, but a decision reads only one row. So a block is copied to the key's row
 * under each other label of the name, and a new label starts with copies of all blocks.
 */
import { sqlstateOf } from '@ds/internal/postgres';
import { type Policy, readPolicy, sustainedRate } from '../policy.ts';
import { sha1 } from '../sha1.ts';
import type { Database, PostgresClient } from './database.ts';
import { NOW_US, STATE, withoutSync } from './sql.ts';
import type { Tables } from './tables.ts';

/** An entry of a B-tree index has at most 2,704 bytes, and a key can have 3,072. */
const MAX_KEY_BYTES = 1_024;

interface Recorded {
  readonly label: Policy;
  /** Whether the blocks from before the label have been copied to it. */
  readonly hasBlocks: boolean;
}

/** The keys that wait for one connection, on which their blocks are copied together. */
interface Copying {
  readonly keys: Set<string>;
  readonly done: Promise<void>;
}

/** The labels of one name, as one limiter uses them. */
export class Labels {
  /** The label of this limiter, once {@link open} has resolved. */
  own: Policy;
  readonly #database: Database;
  readonly #counts: string;
  /** The name as a JSON string. */
  readonly #name: string;
  #copying: Copying | undefined;

  constructor(database: Database, { counts }: Tables, name: string, policy: Policy) {
    this.own = policy;
    this.#database = database;
    this.#counts = counts;
    this.#name = JSON.stringify(name);
  }

  /** The start of the keys of a label's rows. */
  prefixOf(label: Policy): string {
    return `${this.#name}:${tagOf(label)}:`;
  }

  /**
   * Finds this limiter's label, or records one. Every step may be repeated after a crash.
   * @param onRejected is told if the server rejects the writes, as a replica does. The limiter then
   *   works as in any outage, and a later one finds the label in its rows
   */
  async open(client: PostgresClient, onRejected: (cause: unknown) => void): Promise<void> {
    const findOwn = async () =>
      (await this.#recorded(client)).find(({ label }) => this.#isOwnPeriod(label));
    const known = await findOwn();
    this.own = known?.label ?? this.own;
    if (known?.hasBlocks) return;

    // Rows may exist without a record of their label, which is then the one to propose.
    const inUse = await this.#inUse(client);
    if (!known && !inUse.some((label) => tagOf(label) === tagOf(this.own))) {
      this.own = inUse.find((label) => this.#isOwnPeriod(label)) ?? this.own;
    }

    const record = bytea(this.#recordPrefix() + periodOf(this.own));
    try {
      await this.#writeWithoutSync(
        client,
        `INSERT INTO ${this.#counts} (key, ${STATE}, expires_at_ms, replies)
        VALUES (${record}, 0, ${this.own.limit}, ${this.own.burst}, 0, '{}', 'Infinity', '{}')
        ON CONFLICT DO NOTHING`,
      );
      // Another process may have been first. From here on, all of them copy new blocks to this label.
      this.own = (await findOwn())?.label ?? this.own;
      for (const other of inUse) {
        if (tagOf(other) !== tagOf(this.own))
          await this.#writeWithoutSync(client, this.#adoptBlocks(other));
      }
      await this.#writeWithoutSync(
        client,
        `UPDATE ${this.#counts} SET at = 1 WHERE key = ${record}`,
      );
    } catch (cause) {
      if (sqlstateOf(cause) === '') throw cause;
      onRejected(cause);
    }
  }

  /** Gives the key's rows under the other labels the block that its row under this one has now. */
  copyBlock(key: string): Promise<void> {
    this.#copying ??= this.#startCopying();
    this.#copying.keys.add(key);
    return this.#copying.done;
  }

  #startCopying(): Copying {
    const keys = new Set<string>();
    const stopCollecting = (): void => {
      if (this.#copying?.keys === keys) this.#copying = undefined;
    };
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#database
      .withConnection({ isWrite: true, onTimeout: reject }, (connection) => {
        stopCollecting();
        const onOverdue = this.#database.outlasting(reject);
        return connection.watch(this.#copyBlocks(connection.client, [...keys]), onOverdue);
      })
      .then(resolve, reject);
    return { keys, done: promise.finally(stopCollecting) };
  }

  async #copyBlocks(client: PostgresClient, keys: readonly string[]): Promise<void> {
    const rowsOf = (label: Policy) =>
      keys.map((key) => `\\x${storedKey(this.prefixOf(label) + key)}`);
    for (const { label } of await this.#recorded(client)) {
      if (this.#isOwnPeriod(label)) continue;
      const blocks = `
        SELECT target, coalesce(blocked_until, 0) * ${usPerTick(this.own)}
        FROM unnest($1::bytea[], $2::bytea[]) AS pairs (key, target) LEFT JOIN ${this.#counts} USING (key)
        WHERE set_config('lock_timeout', '${this.#database.lockTimeoutMs}', true) IS NOT NULL`;
      const text = this.#storeBlocks(label, blocks, 'excluded.blocked_until');
      // `isWrite` would prepare the statement, but the plan of a join must not be cached.
      await this.#database.run(client, {
        text,
        values: [rowsOf(this.own), rowsOf(label)],
        isWrite: false,
      });
    }
  }

  /** The statement that copies all current blocks of `other` to this limiter's label. */
  #adoptBlocks(other: Policy): string {
    const from = bytea(this.prefixOf(other));
    const end = `blocked_until * ${usPerTick(other)}`;
    const blocks = `
      SELECT ${bytea(this.prefixOf(this.own))} || substr(key, length(${from}) + 1), ${end}
      FROM ${this.#counts}
      WHERE key >= ${from} AND key < ${from} || decode('ff', 'hex') AND ${end} > (SELECT ${NOW_US})`;
    return this.#storeBlocks(
      this.own,
      blocks,
      'greatest(stored.blocked_until, excluded.blocked_until)',
    );
  }

  /**
   * It locks rows in the order of their keys, as all statements do.
   * @param blocks a query for the key of each row, and the end of its block in microseconds
   * @param end the end to store in a row that exists
   */
  #storeBlocks(label: Policy, blocks: string, end: string): string {
    return `
      INSERT INTO ${this.#counts} AS stored (key, ${STATE}, expires_at_ms, replies)
      SELECT DISTINCT ON (key) key, 0, 0, 0, ceil(end_us / ${usPerTick(label)}), '{}', ceil(end_us / 1000), '{}'
      FROM (${blocks}) AS blocks (key, end_us) ORDER BY key
      ON CONFLICT (key) DO UPDATE
      SET blocked_until = ${end}, expires_at_ms = greatest(stored.expires_at_ms, excluded.expires_at_ms)`;
  }

  async #recorded(client: PostgresClient): Promise<Recorded[]> {
    const prefix = this.#recordPrefix();
    const { rows } = await client.query(`
      SELECT encode(key, 'hex') AS key, ARRAY[used, used_before, at]::int8[]::text AS fields
      FROM ${this.#counts} WHERE key >= ${bytea(prefix)} AND key < ${bytea(successorOf(prefix))}`);
    return (rows as { key: string; fields: string }[]).map(({ key, fields }) => {
      const period = textOf(key).slice(prefix.length);
      const [limit, burst, hasBlocks] = fields.slice(1, -1).split(',');
      const label = labelOf(`${period[0]}${limit}/${period.slice(1)}/${burst}`);
      return { label, hasBlocks: hasBlocks === '1' };
    });
  }

  /** The labels in the keys of the name's rows. It costs one index lookup for each. */
  async #inUse(client: PostgresClient): Promise<Policy[]> {
    const labels: Policy[] = [];
    const start = `${this.#name}:`;
    for (let from = start; ;) {
      const { rows } = await client.query(`
        SELECT encode(key, 'hex') AS hex FROM ${this.#counts}
        WHERE key >= ${bytea(from)} AND key < ${bytea(successorOf(start))} ORDER BY key LIMIT 1`);
      const [row] = rows as { hex: string }[];
      if (row === undefined) return labels;
      const tag = textOf(row.hex).slice(start.length).split(':')[0]!;
      labels.push(labelOf(tag));
      from = successorOf(`${start}${tag}:`);
    }
  }

  /**
   * Opening must not wait for a standby that is down. That loses nothing: the first commit of a count
   * also makes these earlier ones durable.
   */
  async #writeWithoutSync(client: PostgresClient, statement: string): Promise<void> {
    await client.query(withoutSync(this.#database.lockTimeoutMs) + statement);
  }

  #recordPrefix(): string {
    return `${Buffer.byteLength(this.#name) > MAX_KEY_BYTES ? sha1(this.#name) : this.#name}=`;
  }

  #isOwnPeriod(label: Policy): boolean {
    return periodOf(label) === periodOf(this.own);
  }
}

/** The primary key of a row, in hexadecimal. */
export function storedKey(text: string): string {
  const bytes = Buffer.from(text);
  // A hash cannot be taken for a key, which starts with a quotation mark.
  return (bytes.length > MAX_KEY_BYTES ? Buffer.from(sha1(text)) : bytes).toString('hex');
}

/** Such as `b60000`: the algorithm, and the period in ms. */
function periodOf(label: Policy): string {
  return `${label.algorithm === 'sliding-window' ? 'w' : 'b'}${sustainedRate(label).windowMs}`;
}

/** Such as `b100/60000/100`: a label as it is written in keys. */
function tagOf(label: Policy): string {
  const { limit, windowMs } = sustainedRate(label);
  return label.algorithm === 'sliding-window'
    ? `w${limit}/${windowMs}`
    : `b${limit}/${windowMs}/${label.burst}`;
}

function labelOf(tag: string): Policy {
  const [limit, windowMs, burst] = tag.slice(1).split('/').map(Number) as [number, number, number];
  return readPolicy(
    tag[0] === 'w' ? { limit, windowMs, algorithm: 'sliding-window' } : { limit, windowMs, burst },
  );
}

function usPerTick({ ticksPerMs }: Policy): number {
  return 1_000 / ticksPerMs;
}

/** The first text after all that start with `prefix`, which ends with a punctuation mark of ASCII. */
function successorOf(prefix: string): string {
  return prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}

/** A literal that consists of hexadecimal digits, so that a user's name stays data. */
function bytea(text: string): string {
  return `decode('${Buffer.from(text).toString('hex')}', 'hex')`;
}

function textOf(hex: string): string {
  return Buffer.from(hex, 'hex').toString();
}
