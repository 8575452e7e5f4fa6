/** The TCP listeners of a gateway, which a reload may add, redirect and remove. */
import type { Discovery } from '../discovery/discovery.ts';
import type { Metrics } from '../monitoring/metrics.ts';
import type { ConnectionSettings } from '../settings/settings.ts';
import { TcpListener } from './tcp-listener.ts';

/** Services by listening address. */
type TcpRoutes = Readonly<Record<string, string>>;

export class TcpListeners {
  readonly #metrics: Metrics;
  readonly #onProblem: (problem: string) => void;
  readonly #listeners = new Map<string, TcpListener>();
  /** Removed listeners that still have connections. */
  readonly #retired = new Set<TcpListener>();
  #routes: TcpRoutes = {};
  /** The missing services that have been reported. */
  #absences = new Set<string>();

  constructor(metrics: Metrics, onProblem: (problem: string) => void) {
    this.#metrics = metrics;
    this.#onProblem = onProblem;
  }

  /** Binds the new addresses: all of them, or none. They have no backends until {@link commit}. */
  async bind(field: string, routes: TcpRoutes): Promise<void> {
    try {
      for (const address of Object.keys(routes)) {
        if (this.#listeners.has(address)) continue;
        const listener = new TcpListener(this.#metrics);
        await listener.listen(field, address, this.#onProblem);
        this.#listeners.set(address, listener);
      }
    } catch (error) {
      this.#retireUnused();
      throw error;
    }
  }

  commit(routes: TcpRoutes, settings: ConnectionSettings): void {
    this.#routes = routes;
    this.#retireUnused();
    for (const listener of this.#listeners.values()) listener.configure(settings);
  }

  updateBackends(discovery: Discovery): void {
    const reported = this.#absences;
    this.#absences = new Set();
    for (const [address, service] of Object.entries(this.#routes)) {
      const backends = discovery.backendsOf(service);
      this.#listeners.get(address)!.update(backends);
      if (backends.length > 0) continue;
      const absence = `tcp '${address}': ${discovery.explainAbsence(service)}`;
      this.#absences.add(absence);
      if (!reported.has(absence)) this.#onProblem(absence);
    }
  }

  hasBackends(discovery: Discovery): boolean {
    return Object.values(this.#routes).some((name) => discovery.backendsOf(name).length > 0);
  }

  async close(graceMs: number): Promise<void> {
    const all = [...this.#listeners.values(), ...this.#retired];
    await Promise.all(all.map((listener) => listener.close(graceMs)));
  }

  #retireUnused(): void {
    for (const [address, listener] of this.#listeners) {
      if (Object.hasOwn(this.#routes, address)) continue;
      this.#listeners.delete(address);
      this.#retired.add(listener);
      void listener.retire().then(() => this.#retired.delete(listener));
    }
  }
}
