/**
 * Service discovery: the backends of the services in the settings and in the services file. The
 * file is reloaded twice per second, and overrides a service of the same name.
 *
 * Invariant: a changed service replaces its predecessor only after its first health checks, so a
 * change never leaves a route without backends.
 */
import { isDeepStrictEqual } from 'node:util';
import { isPlainObject } from '@ds/internal';
import type { Backend } from '../backends/backend.ts';
import { readJsonFile } from '../settings/json-file.ts';
import { checkServices, type Services, sourceOf } from '../settings/service-sources.ts';
import { POLL_INTERVAL_MS, ServiceWatch, type WatchContext } from './service-watch.ts';

export interface DiscoverySettings {
  readonly services?: Services | undefined;
  readonly dnsServers?: readonly string[] | undefined;
}

export class Discovery {
  readonly #file: string | undefined;
  readonly #context: WatchContext;
  #settings: DiscoverySettings = {};
  #fromFile: Services = {};
  #watches: ReadonlyMap<string, ServiceWatch> = new Map();
  /** Includes the watches that have not replaced their predecessors yet. */
  readonly #running = new Set<ServiceWatch>();
  #changes: Promise<void> = Promise.resolve();
  #problem = '';
  readonly #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(file: string | undefined, context: WatchContext) {
    this.#file = file;
    this.#context = context;
    if (file === undefined) return;
    this.#read(file);
    this.#timer = setInterval(() => {
      if (this.#read(file)) this.#changes = this.#changes.then(() => this.#apply(this.#settings));
    }, POLL_INTERVAL_MS);
  }

  /** @param commit called in the tick in which the new services take effect */
  configure(settings: DiscoverySettings, commit: () => void): Promise<void> {
    const applied = this.#changes.then(() => this.#apply(settings, commit));
    // The caller receives the error.
    this.#changes = applied.catch(() => {});
    return applied;
  }

  backendsOf(service: string): readonly Backend[] {
    return this.#watches.get(service)?.backends ?? [];
  }

  /** Includes the unhealthy backends. */
  listedFor(service: string): readonly Backend[] {
    return this.#watches.get(service)?.listed ?? [];
  }

  isHealthy(service: string): boolean {
    return this.#watches.get(service)?.isHealthy ?? false;
  }

  /** Says why a service has no backends. */
  explainAbsence(service: string): string {
    if (this.#watches.has(service)) return `the service '${service}' has no backend`;
    return `${this.#file} names no '${service}'`;
  }

  /** The addresses of all listed backends, healthy or not. */
  addresses(): Set<string> {
    return new Set([...this.#running].flatMap(({ listed }) => listed.map((each) => each.address)));
  }

  close(): void {
    this.#isClosed = true;
    clearInterval(this.#timer);
    for (const watch of this.#running) watch.close();
  }

  async #apply(settings: DiscoverySettings, commit?: () => void): Promise<void> {
    if (this.#isClosed) return;
    const { services, dnsServers } = settings;
    const entries = Object.entries({ ...services, ...this.#fromFile }).map(async ([name, each]) => {
      const source = sourceOf(each);
      let watch = this.#watches.get(name);
      if (!watch || !isDeepStrictEqual([watch.source, watch.dnsServers], [source, dnsServers])) {
        watch = new ServiceWatch(name, source, dnsServers, this.#context);
        this.#running.add(watch);
        await watch.start();
      }
      return [name, watch] as const;
    });
    const watches = new Map(await Promise.all(entries));
    if (this.#isClosed) return;
    const kept = new Set(watches.values());
    for (const watch of this.#running) {
      if (kept.has(watch)) continue;
      watch.close();
      this.#running.delete(watch);
    }
    this.#settings = settings;
    this.#watches = watches;
    commit?.();
    this.#context.onChange();
  }

  /** Returns whether the file has changed. An invalid one leaves the previous list in effect. */
  #read(file: string): boolean {
    const before = this.#fromFile;
    try {
      const services = readJsonFile(file) as Services;
      if (!isPlainObject(services)) throw new TypeError('it must be an object of services by name');
      checkServices(services);
      this.#fromFile = services;
      this.#problem = '';
    } catch (error) {
      const problem = `${file}: ${(error as Error).message}`;
      if (problem !== this.#problem) this.#context.onProblem(problem);
      this.#problem = problem;
    }
    return !isDeepStrictEqual(before, this.#fromFile);
  }
}
