/**
 * Classifies the errors of PostgreSQL. Message and severity are translated by `lc_messages`, so only
 * the SQLSTATE identifies an error (appendix A of the manual).
 */

export const SQLSTATE = {
  insufficientPrivilege: '42501',
  lockNotAvailable: '55P03',
  /** Also by `statement_timeout`. */
  queryCanceled: '57014',
  /** From a standby, or under `default_transaction_read_only`. */
  readOnlyTransaction: '25006',
  serializationFailure: '40001',
  undefinedPreparedStatement: '26000',
} as const;

/** The code of the error that refuses `pg.native`. */
export const NATIVE_CLIENT = 'PG_NATIVE_CLIENT';

export const STANDBY_IS_SILENT =
  'a commit is waiting for a synchronous standby; start it, or change synchronous_standby_names';
export const CONNECTED_TO_STANDBY = 'the pool is connected to a standby; point it at the primary';

/** Explains why a query has not found the one row that a table must have. */
export function missingRow(table: string): string {
  return (
    `${table} has no row that this role can see. If row-level security hides it, exempt the role. ` +
    'If the tables were truncated or copied without data, restore their rows, or rename the schema ' +
    'to start empty'
  );
}

/** The SQLSTATE of a server error, or ''. No class starts with E, as Node's `EPIPE` does. */
export function sqlstateOf(error: unknown): string {
  const code = (error as { code?: unknown } | null | undefined)?.code;
  return typeof code === 'string' && /^(?!E)[0-9A-Z]{5}$/.test(code) ? code : '';
}

/**
 * Whether the server itself has answered, although with an error. A pooler reports its own failures
 * in class 08, as PgBouncer does after its `query_wait_timeout`, when no server has seen the statement.
 */
export function isServerAnswer(error: unknown): boolean {
  return /^(?!08)./.test(sqlstateOf(error));
}

/**
 * Whether a commit that failed with `error` has certainly rolled back. The excluded codes report a
 * lost connection, a shutdown, an internal error, or `statement_completion_unknown`.
 */
export function isRolledBack(error: unknown): boolean {
  return /^(?!08|53|57|58|XX|40003)./.test(sqlstateOf(error));
}

/** The data is the cause: a constraint, a trigger, a character outside the encoding, or a limit. */
export function isDataError(error: unknown): boolean {
  return /^(22|23|54|P0)/.test(sqlstateOf(error));
}

/** A function, setting or table is unsupported, unknown, forbidden or switched off. */
export function isMissingFunction(error: unknown): boolean {
  return /^(0A|42|55000)/.test(sqlstateOf(error));
}

/** An operator must act: also after a failed login, or for a missing database or schema. */
export function isMisconfiguration(error: unknown): boolean {
  if (Object(error).code === NATIVE_CLIENT) return true;
  return isMissingFunction(error) || /^(28|3D|3F)/.test(sqlstateOf(error));
}

export function isCorruption(error: unknown): boolean {
  return /^XX00[12]/.test(sqlstateOf(error));
}

export function reasonOf(cause: unknown): string {
  const { message, code } = (cause ?? {}) as Partial<Error & { code: string }>;
  // Node's error has no message if the connection failed at every address of a host.
  return message || code || 'see the cause';
}
