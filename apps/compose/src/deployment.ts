import type { Shop } from './shop.ts';
import type { Storefront } from './storefront.ts';

export const TRANSPORTS = ['websocket', 'nats', 'cluster', 'simulator'] as const;

export type TransportName = (typeof TRANSPORTS)[number];

/** The nodes and the web processes, in processes or in the simulator. */
export interface Deployment {
  /**
   * Starts or restarts a node, and resolves when it serves. That needs a majority of the nodes. Only with
   * `init` may it found the groups.
   */
  start(id: string, options?: { readonly init?: boolean }): Promise<void>;
  /** Starts a web process under a new name, and resolves when it serves. */
  startWeb(id: string): Promise<void>;
  /** Ends a node or a web process without a shutdown. */
  kill(id: string): Promise<void>;
  /** Closes a node or a web process, and resolves when it has ended by itself. */
  stop(id: string): Promise<void>;
  shop(id: string): Shop;
  storefront(id: string): Storefront;
  sleep(ms: number): Promise<void>;
  /** Resolves like `work`, and rejects if a node fails first. The simulator's time passes only here. */
  run<T>(work: Promise<T>): Promise<T>;
  close(): Promise<void>;
}
