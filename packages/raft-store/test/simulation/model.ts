/**
 * A sequential model of the keys that one caller owns in a Raft store. It shares no code with the store.
 *
 * Only expiry is not determined by the calls: a TTL starts at some instant within its call, and may
 * end within another. So the model keeps every state that the results so far allow, and a result
 * that none of them explains is a violation.
 */

export interface Order {
  readonly owner: string;
  /** Unique among all writes of a run. */
  readonly serial: number;
  readonly email?: string;
  readonly items: readonly { readonly sku: string; readonly n: number }[];
}

export type Value = Order | number;

interface Stored {
  readonly value: Value;
  /** The key expires within this interval. */
  readonly expiry?: Interval | undefined;
}

export type State = Map<string, Stored>;

export interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

export interface Expiry {
  readonly ttlMs?: number;
  readonly keepTtl?: boolean | undefined;
}

export interface Paging {
  readonly limit: number;
  readonly reverse: boolean;
}

export type Write =
  | ({ readonly type: 'put'; readonly key: string; readonly value: Value } & Expiry)
  | { readonly type: 'delete'; readonly key: string };

export type Step =
  | Write
  | { readonly type: 'increment'; readonly key: string; readonly ttlMs: number | undefined }
  | { readonly type: 'get'; readonly key: string }
  | ({ readonly type: 'range' } & Paging)
  | ({
      readonly type: 'query';
      readonly sku: string | undefined;
      readonly after?: string;
    } & Paging);

/** The index `by` has the owner, and then these fields of each item. */
export type Shape = readonly ('sku' | 'n')[];

export interface Row {
  readonly key: string;
  readonly value: unknown;
  readonly indexKey?: readonly unknown[];
  readonly expiresAtMs?: number;
}

/** One result for each step, or the refusal of all. */
export type Results = (Row[] | Value | undefined)[] | 'duplicate';

/** Covers the rounding of the leader's clock. */
const SLACK_MS = 2;

export class Model {
  states: State[] = [new Map()];

  /**
   * Applies the steps of one atomic call, and keeps the states that give the observed results.
   * Returns the results that were possible instead, if there is no such state.
   * @param shapes the definitions that the index may have had during the call
   */
  advance(
    steps: readonly Step[],
    during: Interval,
    shapes: readonly Shape[],
    observed: Results,
  ): Results[] | undefined {
    const next: State[] = [];
    const possible: Results[] = [];
    // Only a query depends on the shape.
    const relevant = steps.some(({ type }) => type === 'query') ? shapes : shapes.slice(0, 1);
    for (const before of this.states.flatMap((state) => afterExpiries(state, during))) {
      for (const shape of relevant) {
        const state = new Map(before);
        const results = steps.map((step) => apply(state, step, during, shape));
        const isRefused = hasDuplicate(state);
        possible.push(isRefused ? 'duplicate' : results);
        if (!agree(possible.at(-1)!, observed)) continue;
        next.push(isRefused ? before : state);
      }
    }
    if (next.length === 0) return possible;
    this.states = next.length === 1 ? next : distinct(next);
    return undefined;
  }

  /** Whether a key may have expired within the interval, which a page need not show atomically. */
  mayExpire(during: Interval): boolean {
    const overlaps = ({ expiry }: Stored): boolean =>
      expiry !== undefined && expiry.fromMs <= during.toMs && expiry.toMs > during.fromMs;
    return this.states.some((state) => [...state.values()].some(overlaps));
  }
}

/** Sorts as the entries of the index do, because all parts and keys have one length. */
export function positionOf({ indexKey, key }: Row): string {
  return `${indexKey}/${key}`;
}

function distinct(states: readonly State[]): State[] {
  return [...new Map(states.map((state) => [identityOf(state), state])).values()];
}

/** An order is identified by its serial. */
function identityOf(state: State): string {
  const parts: string[] = [];
  for (const [key, { value, expiry }] of state) {
    const content = typeof value === 'number' ? value : `#${value.serial}`;
    parts.push(`${key} ${content} ${expiry?.fromMs} ${expiry?.toMs}`);
  }
  return parts.sort().join();
}

function afterExpiries(state: State, { fromMs, toMs }: Interval): State[] {
  let states = [state];
  for (const [key, { expiry }] of state) {
    if (expiry === undefined || expiry.fromMs > toMs) continue;
    const without = states.map((each) => new Map([...each].filter(([other]) => other !== key)));
    states = expiry.toMs <= fromMs ? without : [...states, ...without];
  }
  return states;
}

function apply(
  state: State,
  step: Step,
  during: Interval,
  shape: Shape,
): Row[] | Value | undefined {
  if (step.type === 'range') return pageOf(rowsOf(state), ({ key }) => key, step);
  if (step.type === 'query') return query(state, step, shape);
  const former = state.get(step.key);
  if (step.type === 'get') return former?.value;
  if (step.type === 'delete') return void state.delete(step.key);
  const { ttlMs } = step;
  const fresh = ttlMs
    ? { fromMs: during.fromMs + ttlMs - SLACK_MS, toMs: during.toMs + ttlMs + SLACK_MS }
    : undefined;
  if (step.type === 'put') {
    const expiry = (step.keepTtl && former?.expiry) || fresh;
    return void state.set(step.key, { value: step.value, expiry });
  }
  const value = Number(former?.value ?? 0) + 1;
  state.set(step.key, { value, expiry: former ? former.expiry : fresh });
  return value;
}

function rowsOf(state: State): (Row & Stored)[] {
  return Array.from(state, ([key, stored]) => ({ key, ...stored }));
}

function query(state: State, step: Step & { type: 'query' }, shape: Shape): Row[] {
  const { sku, after, reverse } = step;
  const entries = new Map<string, Row>();
  for (const row of rowsOf(state)) {
    if (typeof row.value === 'number') continue;
    for (const item of row.value.items) {
      if (sku !== undefined && item.sku !== sku) continue;
      const entry = { ...row, indexKey: [row.value.owner, ...shape.map((field) => item[field])] };
      const position = positionOf(entry);
      if (after === undefined || (reverse ? position < after : position > after)) {
        entries.set(position, entry);
      }
    }
  }
  return pageOf([...entries.values()], positionOf, step);
}

function pageOf(rows: Row[], orderOf: (row: Row) => string, { limit, reverse }: Paging): Row[] {
  rows.sort((a, b) => (orderOf(a) < orderOf(b) ? -1 : 1));
  return (reverse ? rows.reverse() : rows).slice(0, limit);
}

function hasDuplicate(state: State): boolean {
  const emails = [...state.values()].flatMap(({ value }) => (value as Order).email ?? []);
  return new Set(emails).size < emails.length;
}

function agree(expected: Results, observed: Results): boolean {
  if (expected === 'duplicate' || observed === 'duplicate') return expected === observed;
  return expected.every((result, position) => {
    const seen = observed[position];
    if (!Array.isArray(result) || !Array.isArray(seen)) return isEqual(result, seen);
    return result.length === seen.length && result.every((row, at) => isSameRow(row, seen[at]!));
  });
}

function isSameRow(
  { key, value, indexKey, expiry }: Row & Pick<Stored, 'expiry'>,
  seen: Row,
): boolean {
  if (!isEqual([key, value, indexKey], [seen.key, seen.value, seen.indexKey])) return false;
  if (expiry === undefined || seen.expiresAtMs === undefined) return expiry === seen.expiresAtMs;
  return seen.expiresAtMs >= expiry.fromMs && seen.expiresAtMs <= expiry.toMs;
}

function isEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
