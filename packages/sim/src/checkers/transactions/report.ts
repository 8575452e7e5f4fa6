/** Classifies cycles as in Adya's thesis (1999) and Elle (VLDB 2020), and words the findings. */
import type {
  RecordedTransaction,
  TransactionAnomaly,
  TransactionDependency,
  TransactionOperation,
  TransactionResult,
} from './history.ts';

export interface Finding {
  readonly anomaly: TransactionAnomaly;
  readonly text: string;
  /** The transactions to print. */
  readonly involved: readonly number[];
  readonly cycle?: readonly TransactionDependency[];
}

/**
 * Why an edge is in the dependency graph. `forcedBy` is set if the history does not show the edge
 * directly, but the isolation level's rule about which writes a read must see implies it.
 */
export interface Label extends Pick<TransactionDependency, 'kind' | 'key'> {
  readonly forcedBy?: Finding;
}

export interface Step {
  readonly from: number;
  readonly to: number;
  readonly label: Label;
}

const MAX_ITEMS = 12;

/** Replaces the middle of a long list with a count. */
function abridge<T>(items: readonly T[], print: (item: T) => string): string[] {
  if (items.length <= MAX_ITEMS) return items.map(print);
  const half = MAX_ITEMS / 2;
  const gap = `... ${items.length - MAX_ITEMS} more`;
  return [...items.slice(0, half).map(print), gap, ...items.slice(-half).map(print)];
}

export function format(value: TransactionOperation['value']): string {
  if (value === undefined || value === null) return 'nothing';
  return typeof value === 'object'
    ? `[${abridge(value, format).join(', ')}]`
    : JSON.stringify(value);
}

function explain({ from, to, label: { kind, key, forcedBy } }: Step): string {
  const reasons = {
    ww: forcedBy?.text ?? `T${to} wrote ${format(key)} after T${from}`,
    wr: `T${to} read ${format(key)} from T${from}`,
    rw: `T${from} read ${format(key)} without the write of T${to}`,
    session: `T${from} preceded T${to} in their session`,
    realtime: `T${from} ended before T${to} started`,
  };
  return `\n  T${from} -${kind}-> T${to}: ${reasons[kind]}`;
}

function classify(kinds: readonly Label['kind'][]): TransactionAnomaly {
  const antiDependencies = kinds.filter((kind) => kind === 'rw').length;
  const adjacent = kinds.some((kind, index) => kind === 'rw' && kinds.at(index - 1) === 'rw');
  let base: 'G0' | 'G1c' | 'G-single' | 'G-nonadjacent' | 'G2' = adjacent ? 'G2' : 'G-nonadjacent';
  if (antiDependencies === 0) base = kinds.includes('wr') ? 'G1c' : 'G0';
  if (antiDependencies === 1) base = 'G-single';
  if (kinds.includes('realtime')) return `${base}-realtime`;
  return kinds.includes('session') ? `${base}-session` : base;
}

export function cycleFinding(steps: readonly Step[]): Finding {
  const forced = steps.flatMap(({ label }) => label.forcedBy ?? []);
  return {
    anomaly: forced[0]?.anomaly ?? classify(steps.map(({ label }) => label.kind)),
    text: `a cycle of ${steps.length} transactions${abridge(steps, explain).join('')}`,
    involved: [...steps.map(({ from }) => from), ...forced.flatMap(({ involved }) => involved)],
    cycle: steps.map(({ from, to, label: { kind, key } }) =>
      key === undefined ? { from, to, kind } : { from, to, kind, key },
    ),
  };
}

export function violation(
  history: readonly RecordedTransaction[],
  level: string,
  { anomaly, text, involved, cycle }: Finding,
): TransactionResult {
  const lines = abridge([...new Set(involved)], (id) => {
    const { process: session, start, end, outcome, operations } = history[id]!;
    const facts: string[] = [outcome];
    if (session !== undefined) facts.push(`process ${format(session)}`);
    if (start !== undefined) facts.push(`start ${start}`);
    if (end !== undefined) facts.push(`end ${end}`);
    const calls = abridge(
      operations,
      ({ type, key, value }) => `${type} ${format(key)} ${format(value)}`,
    );
    return `T${id} (${facts.join(', ')}): ${calls.join('; ')}`;
  });
  const message = `${anomaly} violates ${level}: ${text}\nwhere\n  ${lines.join('\n  ')}`;
  return { ok: false, verdict: 'violated', anomaly, ...(cycle && { cycle }), message };
}
