/** The SQLSTATE of PostgreSQL's read-only mode. A `Kv` reports it as unavailable, since it may end. */
const READ_ONLY_TRANSACTION = '25006';

/** Whether a `Kv` has refused a write without effect, as it does for a caller that may only read. */
export function isWriteDenied(error: unknown): boolean {
  const { code, cause } = Object(error) as { code?: unknown; cause?: { code?: unknown } };
  return code === 'KV_REJECTED' || cause?.code === READ_ONLY_TRANSACTION;
}
