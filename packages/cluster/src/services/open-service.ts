/** The steps that the opening of every service shares. */
import { argument, eitherSignal, type Validator, validator } from '@ds/internal';
import { ClusterError } from '../errors.ts';
import type { ClusterHandle } from '../interfaces/cluster.ts';
import { idOfClient } from '../member/access/token-format.ts';
import { type ServiceContext, serviceContexts } from './service-context.ts';

const CLUSTER: Validator<ClusterHandle> = validator(
  'a member or client from openCluster, connectCluster or openMemoryCluster',
  (value) => serviceContexts.has(value as object),
);

/** Longer than a failover, and than the leader takes to import the code. */
const FIRST_CALL_MS = 30_000;

export function contextOf(who: string, cluster: ClusterHandle): ServiceContext {
  const context = serviceContexts.get(argument(`${who}: the cluster`, cluster, CLUSTER))!;
  context.closed.throwIfAborted();
  return context;
}

/** Has the cluster close `service`. If it has closed meanwhile, closes the service and rejects. */
export async function adopt<T extends { close(): unknown }>(
  { open, closed }: ServiceContext,
  service: T,
): Promise<T> {
  if (closed.aborted) await service.close();
  closed.throwIfAborted();
  const close = service.close.bind(service) as (...given: unknown[]) => unknown;
  open.add(service);
  return Object.assign(service, {
    close(...given: unknown[]) {
      open.delete(service);
      return close(...given);
    },
  });
}

/** Waits for a quorum like any call of the cluster, so that a service does not start in its fallback. */
export async function awaitLeader(
  cluster: ClusterHandle,
  { leader, closed }: ServiceContext,
  service: readonly [kind: 'cache' | 'limiter', name: string],
  signal: AbortSignal | undefined,
): Promise<void> {
  // A named token may have no key to read. Its call to the leader then does the waiting.
  if (idOfClient(cluster.self) === undefined) await cluster.get('any', { signal });
  const until = eitherSignal(signal, closed);
  try {
    await leader().ask(['ping', ...service], FIRST_CALL_MS, until);
  } catch (cause) {
    until.throwIfAborted();
    if (cause instanceof ClusterError) throw cause;
    const message = `the leader did not answer (${(cause as Error).message}); run \`ds-cluster status\` for the remedy`;
    throw new ClusterError('CLUSTER_NOT_CONNECTED', message, { cause });
  }
}
