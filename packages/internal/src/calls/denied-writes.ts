import { SQLSTATE, sqlstateOf } from '../postgres/errors.ts';

/** Whether a `Kv` has refused a write without effect, as it does for a caller that may only read. */
export function isWriteDenied(error: unknown): boolean {
  const { code, cause } = Object(error) as { code?: unknown; cause?: unknown };
  // PostgreSQL's read-only mode counts as unavailable, because a failover may end it.
  return code === 'KV_REJECTED' || sqlstateOf(cause) === SQLSTATE.readOnlyTransaction;
}
