/** What programs and the admin API can do with the cache. */
import type { PreloadOptions, PreloadResult } from './preloader.ts';
import type { PurgeTarget } from './purge.ts';

/** Options of `purge`. */
export interface PurgeOptions {
  /** How long to wait for the other gateways. @default 2_000 */
  readonly timeoutMs?: number | undefined;
}

/** The result of `purge`. */
export interface PurgeResult {
  /** The gateways that have not confirmed in time. Each applies the purge when it is reachable. */
  readonly pending: readonly string[];
}

/** What one gateway has stored for its routes with `cache` or `cacheMs`. */
export interface CacheStatus {
  /** The number of responses, counting each variant. */
  readonly responses: number;
  /** Their estimated size in memory. */
  readonly memoryBytes: number;
  /** The size of the bodies in the object store. */
  readonly objectBytes: number;
}

/** The methods that the cache adds to a gateway. */
export interface CacheControls {
  /**
   * Removes responses from the cache of every gateway, including those that are being fetched.
   * @throws {TypeError | RangeError} for an invalid target
   * @throws {GatewayError} `GATEWAY_CLOSED`
   * @example
   * const { pending } = await gateway.purge({ tag: 'product-17' });
   */
  purge(target: PurgeTarget, options?: PurgeOptions): Promise<PurgeResult>;
  /**
   * Purges a URL, and makes every gateway fetch it from the service. A path means every host.
   * @throws {TypeError | RangeError} for invalid arguments, or if no route with `cache` matches
   * @throws {GatewayError} `GATEWAY_CLOSED`
   * @example
   * const { failed } = await gateway.preload('/videos/launch.mp4');
   */
  preload(url: string, options?: PreloadOptions): Promise<PreloadResult>;
  /**
   * Purges a URL, and stores `body` for it on every gateway. A path means every host. The service
   * must have the content too, because a gateway may evict or revalidate it.
   * @throws {TypeError | RangeError} for invalid arguments, or if no route with `cache` matches
   * @throws {GatewayError} `GATEWAY_CLOSED`
   * @example
   * await gateway.push('/assets/app.css', css, { headers: { 'content-type': 'text/css' } });
   */
  push(url: string, body: string | Uint8Array, options?: PreloadOptions): Promise<PreloadResult>;
  /** The size of this gateway's cache. */
  cacheStatus(): CacheStatus;
}
