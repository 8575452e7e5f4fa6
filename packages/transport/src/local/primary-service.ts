/** Connects the workers of `node:cluster` to a service in their primary, such as a cache or limiter. */
import { type Clock, systemClock } from '@ds/clock';
import { builtinModule, sharedByCopies } from '@ds/internal';
import type { Transport } from '../transport.ts';
import { type IpcChannel, pipeOf, pipePair } from './ipc-pipe.ts';
import { type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import { type Cluster, closedOnDisconnect, mediumOn } from './process-medium.ts';
import { Relay } from './relay.ts';

/** The id of the primary on the transports of {@link openPrimaryTransport}. */
export const PRIMARY = 'primary';

/** The limits of a service's messages, which both of its ends must pass. */
type ServiceLimits = Pick<LocalTransportOptions, 'maxMessageBytes' | 'maxQueuedBytes'>;

/** The primary's end of a service for its workers. */
export interface PrimaryTransport extends AsyncDisposable {
  readonly transport: Transport;
  /** Its timers do not keep the primary alive once its workers have ended. */
  readonly clock: Clock;
  /** Stops accepting workers, and closes the transport. */
  close(): Promise<void>;
}

/**
 * Connects the primary of `node:cluster` with all its present and future workers. Each
 * service has a relay of its own, apart from any `ProcessRelay` of the application.
 * @param who the public function to name in errors
 */
export async function openPrimaryTransport(
  who: string,
  service: string,
  limits: ServiceLimits = {},
): Promise<PrimaryTransport> {
  const cluster = builtinModule<Cluster>('node:cluster');
  if (cluster?.isWorker !== false) {
    throw new TypeError(`${who} must be called in the primary process: check cluster.isPrimary`);
  }
  const served = sharedByCopies('transport/primary-services', () => new Set<string>());
  if (served.has(service)) throw new TypeError(`${who} was called twice for '${service}'`);
  served.add(service);

  const relay = new Relay();
  const stops = new Map<IpcChannel, () => void>();
  // A worker that was forked in this tick is listed already, and is announced later.
  const adopt = (worker: IpcChannel): void => {
    if (stops.has(worker)) return;
    stops.set(worker, relay.serve(pipeOf(worker, service)));
    worker.prependListener('exit', () => stops.delete(worker));
  };
  for (const worker of Object.values(cluster.workers ?? {})) adopt(worker);
  cluster.on('fork', adopt);

  const [near, far] = pipePair();
  relay.serve(far);
  const transport = await openLocalTransport({ ...limits, self: PRIMARY }, mediumOn(near));

  let closing: Promise<void> | undefined;
  const leave = async (): Promise<void> => {
    cluster.off('fork', adopt);
    await transport.close();
    for (const stop of stops.values()) stop();
    served.delete(service);
  };
  const close = (): Promise<void> => (closing ??= leave());
  return { transport, clock: backgroundClock, close, [Symbol.asyncDispose]: close };
}

/**
 * The worker's end of {@link openPrimaryTransport}, under an id that is never reused.
 * @param serve the public function that the primary must have called
 */
export async function openWorkerTransport(
  who: string,
  service: string,
  serve: string,
  limits: ServiceLimits = {},
): Promise<Transport> {
  if (builtinModule<Cluster>('node:cluster')?.isWorker !== true) {
    throw new TypeError(
      `${who} must be called in a worker of node:cluster: check cluster.isPrimary`,
    );
  }
  const remedy = `the primary must call ${serve} before it forks. PM2 owns its primary, so use Redis there`;
  const medium = mediumOn(pipeOf(process as IpcChannel, service), remedy);
  const transport = await openLocalTransport({ ...limits, self: crypto.randomUUID() }, medium);
  return closedOnDisconnect(process as IpcChannel, transport);
}

const backgroundClock: Clock = {
  now: () => systemClock.now(),
  monotonic: () => systemClock.monotonic(),
  setTimer(delayMs, fire) {
    if (delayMs === 0) return systemClock.setTimer(0, fire);
    // Node's timers can fire up to a millisecond early.
    const timer = setTimeout(fire, Math.ceil(delayMs) + 1).unref();
    return { cancel: () => clearTimeout(timer) };
  },
};
