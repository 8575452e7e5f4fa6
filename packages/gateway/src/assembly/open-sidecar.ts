/**
 * A sidecar: two proxies beside one program.
 *
 * ```
 * other services ──mutual TLS──> inbound ───> the program
 * the program ───> outbound /NAME/path ──mutual TLS──> a backend of NAME, as /path
 * ```
 *
 * They close separately, because a program that shuts down still makes calls.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { argument, callable, checkOptions, type Fields, object, required } from '@ds/internal';
import { HttpListener } from '../listeners/http-listener.ts';
import { GRACE_MS, Listening } from '../listeners/listening.ts';
import { AccessLog, type AccessRecord } from '../monitoring/access-log.ts';
import { createInternalServer, type GatewayStatus } from '../monitoring/internal-server.ts';
import { Metrics } from '../monitoring/metrics.ts';
import { ReverseProxy } from '../pipeline/reverse-proxy.ts';
import type { Membership } from '../settings/service-sources.ts';
import type { RouteSettings } from '../settings/settings.ts';
import { checkSidecarSettings, type SidecarSettings } from '../settings/sidecar-settings.ts';
import { TlsFiles } from '../tls/tls-files.ts';
import { checkUnchanged, DELAY, problemReporter, Reloads } from './lifecycle.ts';

/** The options of {@link openSidecar}. */
export interface SidecarOptions {
  /** The services, listeners and certificates. */
  readonly settings: SidecarSettings;
  /** A member of `@ds/gossip`, for services with a `gossip` source. */
  readonly gossip?: Membership | undefined;
  /** Receives what an operator should see, such as a TLS failure. @default console.warn */
  readonly onProblem?: ((problem: string) => void) | undefined;
  /** Receives a record of each request, for an access log of your own. */
  readonly onAccess?: ((record: AccessRecord) => void) | undefined;
}

/** A running sidecar. */
export interface Sidecar extends AsyncDisposable {
  /** The URL below which the program finds each service, as `${url}/orders/7`. */
  readonly url: string;
  /** The URL for other services, if the settings have `inbound`. */
  readonly inboundUrl: string | undefined;
  /** The URL of `/ready` and `/metrics`, if the settings have `internal`. */
  readonly internalUrl: string | undefined;
  /** Readiness, request counts and circuit states. The inbound route is `/`. */
  status(): GatewayStatus;
  /**
   * Switches to new settings without closing a connection. If it rejects, nothing has changed.
   * @throws {TypeError | RangeError} naming the invalid field
   * @throws {GatewayError} `GATEWAY_NEEDS_RESTART`, `GATEWAY_INVALID_TLS`
   */
  reload(settings: SidecarSettings): Promise<void>;
  /**
   * Fails `/ready`, keeps accepting inbound calls for `noticeMs`, and lets them finish.
   * Outbound calls still work. Call it before stopping the program.
   */
  drainInbound(noticeMs: number): Promise<void>;
  /** Finishes the calls in both directions, and closes. Idempotent. */
  close(): Promise<void>;
}

const FIELDS: Fields<SidecarOptions> = {
  settings: required(object('an object')),
  gossip: object<Membership>('a Gossip', 'members'),
  onProblem: callable,
  onAccess: callable,
};

const ANY_PORT = '127.0.0.1:0';
/** The name of the program's own service. */
const APP = 'app';

/**
 * Starts a sidecar, and resolves when it has checked its backends and listens. `ds-gateway sidecar`
 * also runs the program.
 * @throws {TypeError | RangeError} naming the invalid option or setting
 * @throws {GatewayError} `GATEWAY_CANNOT_LISTEN`, `GATEWAY_INVALID_TLS`
 * @example
 * const sidecar = await openSidecar({
 *   settings: { services: { orders: { dns: 'http://orders.internal:8080' } } },
 * });
 * await fetch(`${sidecar.url}/orders/7`);
 */
export async function openSidecar(given: SidecarOptions): Promise<Sidecar> {
  const options = checkOptions('openSidecar', given, FIELDS);
  const first = prepare(options.settings);
  const { outbound: listen = ANY_PORT, inbound, internal } = first.settings;
  const onProblem = problemReporter(options.onProblem);
  const metrics = new Metrics();
  const reloads = new Reloads();
  const log = new AccessLog(onProblem, options.onAccess);
  const shared = { metrics, log, onProblem, isSidecar: true };
  const toServices = new ReverseProxy({ ...shared, gossip: options.gossip });
  const toApp = new ReverseProxy(shared);
  let current = first;
  let isServing = false;

  const isReady = (): boolean => isServing && (!inbound || toApp.discovery.isHealthy(APP));
  const status = (): GatewayStatus => {
    const breakers = { ...toApp.breakers(), ...toServices.breakers() };
    return { isReady: isReady(), peers: [], flows: metrics.flows(), breakers };
  };
  const inner = new Listening(createInternalServer({ metrics, isReady, status }));
  const outboundListener = new HttpListener((...call) => toServices.serve(...call), log, undefined);
  const inboundListener = new HttpListener(
    (request, response) => {
      if (isServing) toApp.serve(request, response);
      else {
        response.shouldKeepAlive = false;
        // The health checks of other sidecars and gateways arrive here.
        const { healthCheck } = current.settings.inbound!;
        if (request.url === '/ready' || request.url === healthCheck) response.writeHead(503).end();
        else toApp.serve(request, response);
      }
    },
    log,
    first.inboundTls?.material,
  );

  async function apply(next: Prepared): Promise<void> {
    const { settings } = next;
    const { services = {}, dnsServers, backendKeepAliveMs } = settings;
    const keepAlive = backendKeepAliveMs === undefined ? {} : { backendKeepAliveMs };
    checkUnchanged(fixedSettings(current.settings), fixedSettings(settings));
    const routes = Object.fromEntries(
      Object.keys(services).map((id) => [`/${id}`, { ...routeTo(id, settings), rewrite: '/' }]),
    );
    await toServices.configure(
      { routes, services, ...keepAlive, ...(dnsServers && { dnsServers }) },
      next.tls,
    );
    if (settings.inbound) {
      const { app, healthCheck = '/ready' } = settings.inbound;
      // The calling side retries, and two layers of retries would multiply.
      const route = { ...routeTo(APP, settings), attempts: 1 };
      const own = { routes: { '/': route }, services: { [APP]: { backends: [app], healthCheck } } };
      await toApp.configure({ ...own, ...keepAlive }, new TlsFiles('tls', {}));
    }
    current.inboundTls?.close();
    current = next;
    log.isPrinting = settings.accessLog ?? false;
    next.inboundTls?.watch(inboundListener.useTls, onProblem);
    inboundListener.configure(settings);
    outboundListener.configure(settings);
  }

  let drained: Promise<void> | undefined;
  async function drainInbound(noticeMs = 0): Promise<void> {
    argument('drainInbound: noticeMs', noticeMs, DELAY);
    isServing = false;
    return (drained ??= sleep(noticeMs).then(() => inboundListener.close(GRACE_MS)));
  }

  async function shutDown(): Promise<void> {
    await Promise.all([reloads.close(), drainInbound()]);
    await outboundListener.close(GRACE_MS);
    current.inboundTls?.close();
    await Promise.all([toServices.close(), toApp.close(), inner.close(GRACE_MS)]);
  }

  try {
    await apply(first);
    await outboundListener.listen('outbound', listen, onProblem);
    if (internal) await inner.listen('internal', internal, onProblem);
    if (inbound) await inboundListener.listen('inbound: listen', inbound.listen, onProblem);
  } catch (error) {
    await shutDown();
    throw error;
  }
  isServing = true;

  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => (closed ??= shutDown());
  return {
    url: outboundListener.url,
    inboundUrl: inbound && inboundListener.url,
    internalUrl: internal && `http://${inner.address}`,
    status,
    async reload(settings) {
      const next = prepare(settings);
      await reloads.run(() => apply(next));
    },
    drainInbound,
    close,
    [Symbol.asyncDispose]: close,
  };
}

/** Valid settings, with the certificates of both directions. */
export interface Prepared {
  readonly settings: SidecarSettings;
  readonly tls: TlsFiles;
  readonly inboundTls: TlsFiles | undefined;
}

/** Does the checks of `openSidecar` that need no socket. */
export function prepare(given: SidecarSettings): Prepared {
  checkSidecarSettings('settings', given);
  const settings = structuredClone(given);
  const { tls, inbound } = settings;
  const inboundTls = inbound && tls && new TlsFiles('tls', tls);
  return { settings, tls: new TlsFiles('tls', tls ?? {}), inboundTls };
}

/** The defaults are generous, because a program should work as it did without its sidecar. */
function routeTo(service: string, settings: SidecarSettings): RouteSettings {
  const { maxConcurrent = 1_000, timeoutMs = 30_000, maxBodyBytes = 2 ** 30 } = settings;
  const { attempts, retry = {}, breaker = {} } = settings;
  const route = { service, public: true, maxConcurrent, timeoutMs, maxBodyBytes, retry, breaker };
  return attempts === undefined ? route : { ...route, attempts };
}

/** The settings that are bound to a listening socket. */
function fixedSettings(settings: SidecarSettings): Record<string, unknown> {
  const { outbound = ANY_PORT, inbound, internal, tls } = settings;
  return {
    outbound,
    'inbound: listen': inbound?.listen,
    internal,
    tls: inbound && tls && 'present',
  };
}
