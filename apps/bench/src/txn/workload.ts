/**
 * pgbench's tables and its built-in script `tpcb-like`, on an ordered key-value store.
 *
 * A key is the table's letter and a big-endian id. Every value starts with an amount: the balance,
 * or the delta of a history row.
 */
import { parseArgs } from 'node:util';
import { perSecond } from '../timing.ts';

const { values } = parseArgs({
  options: {
    folder: { type: 'string' },
    scale: { type: 'string' },
    seconds: { type: 'string' },
    products: { type: 'string', default: '100' },
    interleave: { type: 'string', default: 'no' },
  },
});

function setting(name: 'scale' | 'seconds' | 'products'): number {
  const value = Number(values[name]);
  if (Number.isSafeInteger(value) && value > 0) return value;
  throw new RangeError(`--${name} must be a positive integer, got ${values[name]}`);
}

if (values.folder === undefined) throw new Error('--folder is missing; use npm run bench -- txn');
if (values.interleave !== 'yes' && values.interleave !== 'no') {
  throw new RangeError(`--interleave must be yes or no, got ${values.interleave}`);
}

/** Lasts for all rounds. */
export const FOLDER: string = values.folder;
export const SCALE: number = setting('scale');
export const SECONDS: number = setting('seconds');
/** The products of the order workload. An order takes two. */
export const PRODUCTS: number = Math.max(setting('products'), 2);
/** Whether our asynchronous transactions wait for the event loop once, and so overlap. */
export const INTERLEAVE: boolean = values.interleave === 'yes';
export const CLIENTS = 64;
const WARM_UP_MS = 500;
const LOAD_BATCH_ROWS = 5_000;

/** In key order. An account has pgbench's 84 bytes of filler; the other fillers are NULL. */
const TABLES = {
  accounts: { letter: 0x61, perBranch: 100_000, bytes: 92 },
  branches: { letter: 0x62, perBranch: 1, bytes: 8 },
  tellers: { letter: 0x74, perBranch: 10, bytes: 8 },
} as const;
const HISTORY = 0x7a;

type Table = (typeof TABLES)[keyof typeof TABLES];

export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** The parameters of one transaction, which its retries share. */
export interface Transfer {
  readonly account: Uint8Array;
  readonly teller: Uint8Array;
  readonly branch: Uint8Array;
  readonly delta: number;
  readonly history: Row;
}

export interface SyncTransaction {
  get(key: Uint8Array): Uint8Array | undefined;
  put(key: Uint8Array, value: Uint8Array): unknown;
}

/** The values of the keys in `[gte, lt)`. */
export type Scan = (gte: Uint8Array, lt: Uint8Array) => Iterable<{ value: Uint8Array }>;

function readInt(bytes: Uint8Array): number {
  return (bytes[0]! << 24) | (bytes[1]! << 16) | (bytes[2]! << 8) | bytes[3]!;
}

function writeInt(bytes: Uint8Array, offset: number, value: number): Uint8Array {
  for (let i = 0; i < 4; i += 1) bytes[offset + i] = value >> (24 - 8 * i);
  return bytes;
}

function keyOf(letter: number, id: number, length = 5): Uint8Array {
  const key = new Uint8Array(length);
  key[0] = letter;
  return writeInt(key, 1, id);
}

/** Adds to the balance of a row, in place. */
export function add(row: Uint8Array | undefined, delta: number): Uint8Array {
  if (row === undefined) throw new Error('a row is missing');
  return writeInt(row, 0, readInt(row) + delta);
}

/** The statements of `tpcb-like`, for stores with synchronous reads. */
export function transferSync(tx: SyncTransaction, transfer: Transfer): void {
  const { account, teller, branch, delta, history } = transfer;
  tx.put(account, add(tx.get(account), delta));
  tx.get(account);
  tx.put(teller, add(tx.get(teller), delta));
  tx.put(branch, add(tx.get(branch), delta));
  tx.put(history.key, history.value);
}

/** Writes the initial rows in key order, and reports how long that took. */
export async function load(name: string, write: (rows: Row[]) => unknown): Promise<void> {
  const start = performance.now();
  for (const { letter, perBranch, bytes } of Object.values(TABLES)) {
    const count = perBranch * SCALE;
    for (let first = 0; first < count; first += LOAD_BATCH_ROWS) {
      const length = Math.min(LOAD_BATCH_ROWS, count - first);
      const buffer = new Uint8Array(length * bytes).fill(0x20);
      const rows = Array.from({ length }, (_, i) => {
        const value = writeInt(buffer.subarray(i * bytes, (i + 1) * bytes), 0, 0);
        writeInt(value, 4, Math.floor((first + i) / perBranch));
        return { key: keyOf(letter, first + i), value };
      });
      await write(rows);
    }
  }
  reportLoad(name, start);
}

export function reportLoad(name: string, startMs: number): void {
  console.error(`… loaded ${name} in ${((performance.now() - startMs) / 1000).toFixed(1)} s`);
}

/** Runs clients against one store, and remembers what the store acknowledged. */
export class Clients {
  /** Starts the history keys of these clients; later clients have higher ones. */
  private readonly run = Math.floor(Date.now() / 10) % 2 ** 31;
  private started = 0;
  private total = 0;

  /** @returns commits per second, after a warm-up */
  async measure(commit: (transfer: Transfer) => Promise<unknown>): Promise<number> {
    await this.runFor(WARM_UP_MS, commit);
    return this.runFor(SECONDS * 1000, commit);
  }

  /**
   * Throws unless the history holds exactly the acknowledged transactions, and the sum of each
   * table has changed by their total.
   */
  verify(scan: Scan, before: Sums): void {
    const history = sum(scan(keyOf(HISTORY, this.run), keyOf(HISTORY, this.run + 1)));
    const after = sumsOf(scan);
    const changes = [history.total, ...after.map((total, table) => total - before[table]!)];
    if (history.rows === this.started && changes.every((change) => change === this.total)) return;
    throw new Error(
      `the balances do not add up: ${this.started} commits moved ${this.total}, but the history has ${history.rows} rows, and history, accounts, branches and tellers changed by ${changes.join(', ')}`,
    );
  }

  private async runFor(durationMs: number, commit: (transfer: Transfer) => Promise<unknown>) {
    return perSecond(CLIENTS, durationMs, () => commit(this.next()));
  }

  private next(): Transfer {
    const pick = ({ perBranch }: Table): number => Math.floor(Math.random() * perBranch * SCALE);
    const { accounts, tellers, branches } = TABLES;
    const [aid, tid, bid] = [pick(accounts), pick(tellers), pick(branches)];
    const delta = Math.floor(Math.random() * 10_001) - 5_000;
    const now = Date.now();
    const value = new Uint8Array(24);
    for (const [i, field] of [delta, tid, bid, aid, now / 2 ** 32, now].entries()) {
      writeInt(value, 4 * i, field);
    }
    const key = writeInt(keyOf(HISTORY, this.run, 9), 5, this.started++);
    this.total += delta;
    return {
      account: keyOf(accounts.letter, aid),
      teller: keyOf(tellers.letter, tid),
      branch: keyOf(branches.letter, bid),
      delta,
      history: { key, value },
    };
  }
}

/** The sums of the balances of accounts, branches and tellers. */
export type Sums = readonly number[];

export function sumsOf(scan: Scan): Sums {
  return Object.values(TABLES).map((table) => sumOf(scan, table));
}

/** The sums of a store that has passed every check so far, without a scan of the accounts. */
export function balancedSumsOf(scan: Scan): Sums {
  return Object.values(TABLES).map(() => sumOf(scan, TABLES.branches));
}

function sumOf(scan: Scan, { letter }: Table): number {
  return sum(scan(keyOf(letter, 0), keyOf(letter + 1, 0))).total;
}

function sum(entries: Iterable<{ value: Uint8Array }>): { rows: number; total: number } {
  let [rows, total] = [0, 0];
  for (const { value } of entries) {
    rows += 1;
    total += readInt(value);
  }
  return { rows, total };
}
