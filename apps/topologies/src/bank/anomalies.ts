/**
 * Runs the schedule of each classic anomaly at each isolation level, on one store in memory.
 *
 * The first transaction stops after its first reads. The second then runs until it has committed
 * or waits for a lock, and the first continues. No step depends on timing.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MemoryStore } from '@ds/storage/memory';
import { type Isolation, openTransactions } from '@ds/txn';

export const LEVELS: readonly Isolation[] = [
  'read-committed',
  'snapshot',
  'serializable',
  'two-phase-locking',
];

export interface AnomalyResult {
  readonly name: string;
  readonly story: string;
  readonly runs: readonly {
    readonly isolation: Isolation;
    readonly occurred: boolean;
    /** Whether the definition of the level allows the anomaly. */
    readonly isAllowed: boolean;
    readonly observed: string;
    /** Transactions that waited for a lock or were retried. */
    readonly cost: string;
  }[];
}

interface Accounts {
  get(name: 'A' | 'B'): Promise<number>;
  put(name: 'A' | 'B', balance: number): Promise<void>;
}

interface Schedule {
  readonly name: string;
  readonly story: string;
  readonly allowedAt: readonly Isolation[];
  first(accounts: Accounts, pause: () => Promise<void>): Promise<unknown>;
  second(accounts: Accounts): Promise<unknown>;
  /** Receives the final balances, and the result of the first transaction. */
  judge(a: number, b: number, result: unknown): [occurred: boolean, observed: string];
}

async function deposit(accounts: Accounts, amount: number, pause?: () => Promise<void>) {
  const balance = await accounts.get('A');
  await pause?.();
  await accounts.put('A', balance + amount);
}

async function withdraw(accounts: Accounts, from: 'A' | 'B', pause?: () => Promise<void>) {
  const balances = { A: await accounts.get('A'), B: await accounts.get('B') };
  await pause?.();
  if (balances.A + balances.B >= 150) await accounts.put(from, balances[from] - 150);
}

const SCHEDULES: readonly Schedule[] = [
  {
    name: 'Read skew',
    story: 'T1 audits A, then B. In between, T2 moves 30 from A to B. The sum must be 200.',
    allowedAt: ['read-committed'],
    async first(accounts, pause) {
      const a = await accounts.get('A');
      await pause();
      return a + (await accounts.get('B'));
    },
    async second(accounts) {
      await accounts.put('A', (await accounts.get('A')) - 30);
      await accounts.put('B', (await accounts.get('B')) + 30);
    },
    judge: (_a, _b, sum) => [sum !== 200, `the audit finds ${sum}`],
  },
  {
    name: 'Lost update',
    story: 'T1 reads A to deposit 10. Before it writes, T2 deposits 20. A must end at 130.',
    allowedAt: ['read-committed'],
    first: (accounts, pause) => deposit(accounts, 10, pause),
    second: (accounts) => deposit(accounts, 20),
    judge: (a) => [a !== 130, `A ends at ${a}`],
  },
  {
    name: 'Write skew',
    story: 'T1 takes 150 from A, and T2 from B, each only if A + B covers it. Only one may.',
    allowedAt: ['read-committed', 'snapshot'],
    first: (accounts, pause) => withdraw(accounts, 'A', pause),
    second: (accounts) => withdraw(accounts, 'B'),
    judge: (a, b) => [a + b < 0, `A + B ends at ${a + b}`],
  },
];

export async function runAnomalies(): Promise<AnomalyResult[]> {
  const results: AnomalyResult[] = [];
  for (const schedule of SCHEDULES) {
    const runs = await Promise.all(LEVELS.map((isolation) => runSchedule(schedule, isolation)));
    results.push({ name: schedule.name, story: schedule.story, runs });
  }
  return results;
}

export function findAnomalyViolations(results: readonly AnomalyResult[]): string[] {
  return results.flatMap(({ name, runs }) =>
    runs
      .filter(({ occurred, isAllowed }) => occurred && !isAllowed)
      .map(({ isolation, observed }) => `${isolation} allowed ${name.toLowerCase()}: ${observed}`),
  );
}

async function runSchedule(
  schedule: Schedule,
  isolation: Isolation,
): Promise<AnomalyResult['runs'][number]> {
  const store = new MemoryStore();
  const db = await openTransactions({ store, isolation, encoding: 'json' });
  const costs = new Set<string>();
  const run = (label: string, body: (accounts: Accounts) => Promise<unknown>) =>
    db.run((tx) => {
      if (tx.attempt > 1) costs.add(`${label} is retried`);
      return body({ get: (name) => tx.get(name), put: (k, v) => tx.put(k, v) });
    });
  try {
    await run('setup', ({ put }) => Promise.all([put('A', 100), put('B', 100)]));
    const [paused, resumed] = [latch(), latch()];
    const first = run('T1', (accounts) =>
      schedule.first(accounts, () => {
        paused.open();
        return resumed.opened;
      }),
    );
    await Promise.race([paused.opened, first]);
    const second = run('T2', schedule.second);
    const hasEnded = Promise.allSettled([second]).then(() => true);
    while (!(await Promise.race([hasEnded, nextTurn(false)]))) {
      // Memory needs no I/O, so a lock owner that outlasts a turn of the event loop is blocked.
      if (db.status().lockOwners < 2) continue;
      costs.add('T2 waits for a lock');
      break;
    }
    resumed.open();
    const [result] = await Promise.all([first, second]);
    const [a, b] = await db.run((tx) => Promise.all([tx.get('A'), tx.get('B')]));
    const [occurred, observed] = schedule.judge(a, b, result);
    const isAllowed = schedule.allowedAt.includes(isolation);
    return { isolation, occurred, isAllowed, observed, cost: [...costs].join('; ') };
  } finally {
    await db.close();
    await store.close();
  }
}

function latch(): { readonly opened: Promise<void>; open(): void } {
  let open!: () => void;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { opened, open };
}
