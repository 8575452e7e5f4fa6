/** The bank's accounts, the record of its transactions, and the invariants that they must keep. */

export const ACCOUNTS: readonly string[] = Array.from({ length: 8 }, (_, i) => `account/${i}`);
export const OPENING_BALANCE = 100;
export const TOTAL: number = ACCOUNTS.length * OPENING_BALANCE;

export interface Account {
  readonly balance: number;
  /** Transfers from this account. It reveals one that was wholly lost or applied twice. */
  readonly debits: number;
}

/** Every account, as one transaction read it. */
export type Statement = readonly (Account & { readonly name: string; readonly shard: string })[];

export interface Transfer {
  readonly from: string;
  readonly to: string;
  readonly amount: number;
}

export interface Ledger {
  /** Transfers by outcome. One whose coordinator died is `unknown`. */
  committed: number;
  aborted: number;
  unknown: number;
  /** The committed transfers whose accounts were on different shards. */
  acrossShards: number;
  audits: number;
  /** The distinct totals, other than `TOTAL`, that audits found. */
  wrongTotals: number[];
  /** The distinct errors that no fault explains. */
  errors: string[];
  /** The latest audit. After a run, the final one. */
  statement: Statement;
}

export function totalOf(statement: Statement): number {
  return statement.reduce((sum, { balance }) => sum + balance, 0);
}

/** Judges a finished run. */
export function findBankViolations(ledger: Ledger): string[] {
  const { committed, unknown, wrongTotals, statement, errors } = ledger;
  const applied = statement.reduce((sum, { debits }) => sum + debits, 0);
  const checks: [isBroken: boolean, message: string][] = [
    [wrongTotals.length > 0, `audits found totals of ${wrongTotals.join(', ')}, not ${TOTAL}`],
    [applied < committed, `committed transfers were lost: ${committed - applied}`],
    [
      applied > committed + unknown,
      `transfers were applied twice or after an abort: ${applied - committed - unknown}`,
    ],
    [errors.length > 0, `transactions failed unexpectedly: ${errors.join('; ')}`],
    [ledger.acrossShards === 0, 'no transfer across shards committed, so nothing was verified'],
  ];
  return checks.filter(([isBroken]) => isBroken).map(([, message]) => message);
}

export function describeLedger(ledger: Ledger): string {
  const { committed, acrossShards, aborted, unknown, audits } = ledger;
  return (
    `${committed} transfers committed (${acrossShards} across shards), ${aborted} aborted, ` +
    `${unknown} unknown; ${audits} audits`
  );
}
