export { TxnError, type TxnErrorCode, type TxnErrorOptions } from './errors.ts';
export { openTransactions } from './open.ts';
export type {
  CommonOptions,
  DistributedOptions,
  DistributedTransactions,
  Encoding,
  Entry,
  Isolation,
  KeyOf,
  LocalOptions,
  LocalStatus,
  LocalTransactions,
  RangeOptions,
  RecoverOptions,
  RunOptions,
  SerialOptions,
  SerialTransaction,
  Transaction,
  Transactions,
  TransactionsStatus,
  ValueOf,
} from './transactions.ts';
