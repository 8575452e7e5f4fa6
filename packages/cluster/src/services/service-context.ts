/** What `@ds/cluster/services` needs from a member or client, beyond its public interface. */
import { type Clock, deadline } from '@ds/clock';
import { orAborted, sharedByCopies } from '@ds/internal';
import type { LeaderCaller } from './leader-calls.ts';

export interface ServiceContext {
  /** On a member, the agreed clock. */
  readonly clock: Clock & { readonly isInDoubt?: () => boolean };
  readonly random: () => number;
  readonly onProblem: (problem: string) => void;
  /** Aborts once the services have had their time to close. */
  readonly closed: AbortSignal;
  readonly leader: () => LeaderCaller;
  /** The open services, which the cluster closes before itself. */
  readonly open: Set<{ close(): unknown }>;
}

/** By member or client. */
export const serviceContexts: WeakMap<object, ServiceContext> = /* @__PURE__ */ sharedByCopies(
  'cluster/service-contexts',
  () => new WeakMap(),
);

/** Never rejects. A service that is still busy after `timeoutMs` fails once the cluster has closed. */
export async function closeServices(context: ServiceContext, timeoutMs: number): Promise<void> {
  const { clock, open, onProblem } = context;
  const close = async (service: { close(): unknown }): Promise<void> => {
    try {
      await service.close();
    } catch (error) {
      onProblem(`a service did not close cleanly: ${error}`);
    }
  };
  using limit = deadline(clock, timeoutMs);
  await Promise.allSettled([orAborted(Promise.all([...open].map(close)), limit.signal)]);
}
