/** The way from a threaded member's handle to its thread, for the operator's tools. */
import type { MemberHandle } from '../../interfaces/cluster.ts';
import type { CallContext, Calls } from './cross-thread-calls.ts';

/** The property of the handle that holds its {@link Calls}, for all copies of this package. */
export const THREAD_CALLS: symbol = /* @__PURE__ */ Symbol.for('@ds/cluster/thread-calls');

/** The method under which all requests of the tools travel. */
export const OPERATE = 'operate';

/** Loads the tools on the member's thread. It is called at their first request. */
export type LoadTools = (
  member: MemberHandle,
  calls: Calls,
) => Promise<(request: never, context: CallContext) => unknown>;
