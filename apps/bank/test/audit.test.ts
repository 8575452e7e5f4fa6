import { expect, it } from 'vitest';
import { audit, type Books } from '../src/audit.ts';

const RECEIPT = 'receipt t1: account-0 paid 30 to account-1';
const RECORDS = {
  'accounts/account-0': 70,
  'accounts/account-1': 130,
  'outcomes/t1': 'paid',
  'outcomes/t2': 'insufficient funds',
};
const BOOKS: Books = {
  answers: [
    { id: 't1', from: 'account-0', to: 'account-1', amount: 30, outcome: 'paid' },
    { id: 't2', from: 'account-0', to: 'account-2', amount: 80, outcome: 'insufficient funds' },
  ],
  records: new Map(Object.entries(RECORDS)),
  receipts: [RECEIPT],
  jobs: { waiting: 0, delayed: 0, leased: 0, dead: 0, completed: 1 },
};

const stored = (changes: Record<string, unknown>): Partial<Books> => ({
  records: new Map(Object.entries({ ...RECORDS, ...changes }).filter(([, v]) => v !== undefined)),
});
const balances = (first?: number, second?: number): Partial<Books> =>
  stored({ 'accounts/account-0': first, 'accounts/account-1': second });

it.each<[string, Partial<Books>, string[]]>([
  ['nothing in exact books', {}, []],
  ['nothing if a job was delivered twice', { receipts: [RECEIPT, RECEIPT] }, []],
  ['half a payment', balances(70, 100), ['money', 'transfers']],
  ['an overdraft', balances(-10, 210), ['money', 'transfers']],
  ['a payment that was applied twice', balances(40, 160), ['transfers']],
  ['a lost payment', balances(), ['transfers']],
  ['a lost outcome', stored({ 'outcomes/t2': undefined }), ['transfers']],
  ['a job that was completed without running', { receipts: [] }, ['jobs']],
  ['a duplicated job', { jobs: { ...BOOKS.jobs, completed: 2 } }, ['jobs']],
  ['a dead letter', { jobs: { ...BOOKS.jobs, dead: 1 } }, ['jobs']],
  ['a transfer that no customer sent', stored({ 'outcomes/t3': 'paid' }), ['nothing else']],
  [
    'a receipt for a declined transfer',
    { receipts: [RECEIPT, 'receipt t2: account-0 paid 80 to account-2'] },
    ['nothing else'],
  ],
])('the audit finds %s', (_, changes, expected) => {
  const failed = audit({ ...BOOKS, ...changes }).filter(({ faults }) => faults.length > 0);
  expect(failed.map(({ name }) => name)).toEqual(expected);
});
