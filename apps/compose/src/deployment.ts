import type { Shop } from './shop.ts';

export const TRANSPORTS = ['websocket', 'nats', 'cluster', 'simulator'] as const;

export type TransportName = (typeof TRANSPORTS)[number];

/** The nodes, in processes or in the simulator. */
export interface Deployment {
  /**
   * Starts or restarts a node, and resolves when it serves. That needs a majority of the nodes. Only with
   * `init` may it found the groups.
   */
  start(id: string, options?: { readonly init?: boolean }): Promise<void>;
  /** Ends a node without a shutdown. */
  kill(id: string): Promise<void>;
  /** Closes a node, and resolves when it has ended by itself. */
  stop(id: string): Promise<void>;
  shop(id: string): Shop;
  sleep(ms: number): Promise<void>;
  /** Resolves like `work`, and rejects if a node fails first. The simulator's time passes only here. */
  run<T>(work: Promise<T>): Promise<T>;
  close(): Promise<void>;
}
