/** Connects routes to their discovered backends. A gateway has one, and a sidecar one per direction. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { isDeepStrictEqual } from 'node:util';
import type { AsyncLimiter } from '@ds/ratelimit';
import type { CircuitState } from '@ds/resilience';
import { BackendClient } from '../backends/backend.ts';
import { Discovery } from '../discovery/discovery.ts';
import type { AccessLog } from '../monitoring/access-log.ts';
import type { Metrics } from '../monitoring/metrics.ts';
import type { Membership } from '../settings/service-sources.ts';
import type { Settings } from '../settings/settings.ts';
import type { TlsFiles } from '../tls/tls-files.ts';
import { OpenVisits } from './open-visits.ts';
import { Pipeline } from './pipeline.ts';
import { Route, type RouteContext } from './route.ts';

export interface ReverseProxyOptions extends Omit<RouteContext, 'client'> {
  readonly metrics: Metrics;
  readonly log: AccessLog;
  readonly isSidecar: boolean;
  readonly onProblem: (problem: string) => void;
  readonly servicesFile?: string | undefined;
  readonly gossip?: Membership | undefined;
  /** The trusted CAs if the settings name none. */
  readonly ca?: string | undefined;
  /** Called when the backends of a service may have changed. */
  readonly onBackends?: () => void;
}

type ProxySettings = Omit<Settings, 'gateways'>;

export class ReverseProxy {
  readonly discovery: Discovery;
  readonly #options: ReverseProxyOptions;
  readonly #client = new BackendClient();
  readonly #openVisits = new OpenVisits();
  #routes: ReadonlyMap<string, Route> = new Map();
  #pipeline: Pipeline | undefined;
  #tls: TlsFiles | undefined;
  /** The missing services that have been reported. */
  #absences: ReadonlySet<string> = new Set();

  constructor(options: ReverseProxyOptions) {
    const { servicesFile, gossip, onProblem } = options;
    const onChange = (): void => this.#updateBackends();
    this.#options = options;
    const context = { client: this.#client, gossip, onProblem, onChange };
    this.discovery = new Discovery(servicesFile, context);
  }

  /** Whether any route has a backend. */
  get hasBackends(): boolean {
    return [...this.#routes.values()].some(({ services }) => services.some(({ size }) => size > 0));
  }

  /** Must not be called before {@link configure} has resolved. */
  serve(request: IncomingMessage, response: ServerResponse): void {
    this.#pipeline!.serve(request, response);
  }

  /**
   * Checks the new backends, and then switches to valid settings in one tick. Unchanged routes keep
   * their breakers and caches.
   * @param commit called in that tick; returns the rate limiters by plan
   */
  configure(
    settings: ProxySettings,
    backendTls: TlsFiles,
    commit: () => ReadonlyMap<string, AsyncLimiter> = () => new Map(),
  ): Promise<void> {
    const { ca, metrics, log, isSidecar, onProblem } = this.#options;
    this.#tls?.close();
    this.#tls = backendTls;
    backendTls.watch((tls) => this.#client.useTls({ ...(ca && { ca }), ...tls }), onProblem);
    return this.discovery.configure(settings, () => {
      const limiters = commit();
      this.#client.useKeepAlive(settings.backendKeepAliveMs);
      const context = { ...this.#options, client: this.#client };
      const routes = Object.entries(settings.routes).map(([path, route]) => {
        const before = this.#routes.get(path);
        const isUnchanged = before && isDeepStrictEqual(before.settings, route);
        return isUnchanged ? before : new Route(path, route, context);
      });
      this.#routes = new Map(routes.map((route) => [route.path, route]));
      const shared = { openVisits: this.#openVisits, metrics, log, isSidecar };
      this.#pipeline = new Pipeline({ settings, routes, limiters, ...shared });
      this.#openVisits.retain(settings.callers);
    });
  }

  /** Applies another gateway's report that a backend fails. */
  suspect(route: string, address: string): void {
    for (const service of this.#routes.get(route)?.services ?? []) service.suspect(address);
  }

  /** Circuit states by route and backend. */
  breakers(): Record<string, Record<string, CircuitState>> {
    return Object.fromEntries(
      [...this.#routes].map(([path, { services }]) => {
        return [path, Object.assign({}, ...services.map((service) => service.status()))];
      }),
    );
  }

  close(): Promise<void> {
    this.#tls?.close();
    this.discovery.close();
    return this.#client.close();
  }

  #updateBackends(): void {
    const { discovery } = this;
    const absences = new Set<string>();
    for (const { path, services } of this.#routes.values()) {
      for (const service of services) {
        const all = discovery.backendsOf(service.name);
        const usable = all.filter(({ address }) => !address.startsWith('tcp:'));
        service.update(usable, discovery.listedFor(service.name));
        if (service.size > 0) continue;
        const onlyTcp = `the service '${service.name}' needs http or https addresses`;
        const why = all.length > 0 ? onlyTcp : discovery.explainAbsence(service.name);
        absences.add(`route '${path}': ${why}`);
      }
    }
    const reported = this.#absences;
    this.#absences = absences;
    for (const absence of absences) if (!reported.has(absence)) this.#options.onProblem(absence);
    this.#client.retain(discovery.addresses());
    this.#options.onBackends?.();
  }
}
