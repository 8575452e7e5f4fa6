/**
 * Compares what the customers were told with everything that the cluster holds.
 *
 * A customer repeats a transfer until it is answered, so no outcome is unknown. The answers therefore
 * determine every record and every job, and each check is an equality.
 */
import type { JobCounts } from './operator.ts';

export const ACCOUNTS: readonly string[] = Array.from({ length: 100 }, (_, n) => `account-${n}`);
/** As the starter's README promises. An account has no record until its first payment. */
const OPENING_BALANCE = 100;
const SHOWN_FAULTS = 5;

/** A transfer, with the outcome that a member acknowledged. */
export interface Answer {
  readonly id: string;
  readonly from: string;
  readonly to: string;
  readonly amount: number;
  readonly outcome: 'paid' | 'insufficient funds';
}

export interface Books {
  readonly answers: readonly Answer[];
  /** The whole store, by key. */
  readonly records: ReadonlyMap<string, unknown>;
  /** The lines that the jobs have printed. */
  readonly receipts: readonly string[];
  readonly jobs: JobCounts;
}

export interface Check {
  readonly name: 'money' | 'transfers' | 'jobs' | 'nothing else';
  readonly claim: string;
  /** The first few contradictions of the claim. Empty if it holds. */
  readonly faults: readonly string[];
}

export function audit({ answers, records, receipts, jobs }: Books): Check[] {
  const paid = answers.filter(({ outcome }) => outcome === 'paid');
  const expected = replay(answers);
  const balances = ACCOUNTS.map((name) => Number(records.get(keyOf(name)) ?? OPENING_BALANCE));
  const total = balances.reduce((sum, balance) => sum + balance);
  const openingTotal = ACCOUNTS.length * OPENING_BALANCE;
  const due = new Set(paid.map(receiptOf));
  const printed = new Set(receipts);
  const unfinished = jobs.waiting + jobs.delayed + jobs.leased + jobs.dead;

  return [
    check(
      'money',
      `${ACCOUNTS.length} accounts hold ${openingTotal} in all, and none is overdrawn`,
      [
        total !== openingTotal && `they hold ${total}`,
        ...balances.map((balance, n) => balance < 0 && `${ACCOUNTS[n]} holds ${balance}`),
      ],
    ),
    check(
      'transfers',
      `all ${answers.length} outcomes are stored, and each balance reflects each payment once`,
      Array.from(expected, ([key, value]) => {
        return records.get(key) !== value && `${key} is ${records.get(key)} instead of ${value}`;
      }),
    ),
    check('jobs', `each of the ${paid.length} payments had one job, which printed its receipt`, [
      jobs.completed !== paid.length && `${jobs.completed} jobs were completed`,
      unfinished > 0 && `${unfinished} jobs are unfinished`,
      ...Array.from(due, (receipt) => !printed.has(receipt) && `missing ${receipt}`),
    ]),
    check('nothing else', 'there is no other record, and no other receipt', [
      ...Array.from(records.keys(), (key) => !expected.has(key) && `unexpected record ${key}`),
      ...Array.from(printed, (receipt) => !due.has(receipt) && `unexpected ${receipt}`),
    ]),
  ];
}

/** The records that the answers imply. Payments commute, so their order does not matter. */
function replay(answers: readonly Answer[]): Map<string, number | string> {
  const records = new Map<string, number | string>();
  const add = (account: string, amount: number): void => {
    records.set(keyOf(account), Number(records.get(keyOf(account)) ?? OPENING_BALANCE) + amount);
  };
  for (const { id, from, to, amount, outcome } of answers) {
    records.set(`outcomes/${id}`, outcome);
    if (outcome !== 'paid') continue;
    add(from, -amount);
    add(to, amount);
  }
  return records;
}

function keyOf(account: string): string {
  return `accounts/${account}`;
}

function receiptOf({ id, from, to, amount }: Answer): string {
  return `receipt ${id}: ${from} paid ${amount} to ${to}`;
}

function check(name: Check['name'], claim: string, findings: readonly (string | false)[]): Check {
  return { name, claim, faults: findings.filter((each) => each !== false).slice(0, SHOWN_FAULTS) };
}
