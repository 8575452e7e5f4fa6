/** Assembles the response cache of one gateway. It outlives reloads of the settings. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { type Clock, systemClock } from '@ds/clock';
import { SuspendAwareClock } from '@ds/clock/internal';
import { checkOptions, integer } from '@ds/internal';
import { type ObjectStore, openDirectoryObjects } from '@ds/objects';
import type { Transport } from '@ds/transport';
import { GatewayError } from '../errors.ts';
import type { Forward, Responder } from '../http/exchange.ts';
import { parsePattern, RouteTable } from '../http/route-table.ts';
import type { CacheOptions } from '../settings/cache-settings.ts';
import type { RouteSettings, Settings } from '../settings/settings.ts';
import { serveAdmin } from './admin-api.ts';
import type { CacheControls } from './controls.ts';
import { LargeBodies } from './large-bodies.ts';
import { Preloader, PURGE_TIMEOUT_MS } from './preloader.ts';
import { PublicPages } from './public-pages.ts';
import { type PublicUrl, parsePurge, resourceOf } from './purge.ts';
import { PurgeLog } from './purge-log.ts';
import { ResponseStore } from './response-store.ts';
import { type CacheParts, RouteCache } from './route-cache.ts';

export interface CacheContext {
  readonly self: string;
  /** Authenticated, between the gateways. */
  readonly transport: Transport;
  /** The current settings. */
  readonly settings: () => Settings;
  readonly options: CacheOptions | undefined;
  readonly onProblem: (problem: string) => void;
}

export interface EdgeCache {
  readonly controls: CacheControls;
  /** Puts the cache in front of a route. Called again when the route's settings change. */
  wrap(path: string, settings: RouteSettings, forward: Forward): Responder;
  /** Answers a request to the internal listener, or returns false. */
  serveInternal(request: IncomingMessage, response: ServerResponse): boolean;
  close(): Promise<void>;
}

const MIB = 2 ** 20;

/** A response also ages while the host is suspended. */
function countingSuspends(clock: Clock): Clock {
  const elapsed = new SuspendAwareClock(clock);
  return {
    now: () => clock.now(),
    monotonic: () => elapsed.monotonic(),
    setTimer: (delayMs, fire) => clock.setTimer(delayMs, fire),
  };
}

export async function openEdgeCache(context: CacheContext): Promise<EdgeCache> {
  const { self, transport, settings, onProblem } = context;
  const { objects: given, clock = systemClock } = context.options ?? {};
  const { directory, maxMemoryBytes = 128 * MIB, ...sizes } = settings().cache ?? {};
  const { largeBodyBytes = MIB, maxObjectBytes = 10_240 * MIB } = sizes;
  if (directory !== undefined && given !== undefined) {
    throw new TypeError('cache: the setting directory and the option objects conflict; remove one');
  }
  let own: ObjectStore | undefined;
  const objects = async () => given ?? (own = await openOwnObjects(self, directory!));
  const hasObjects = given !== undefined || directory !== undefined;
  const large = hasObjects ? new LargeBodies({ objects, self, clock, onProblem }) : undefined;
  await large?.start();
  const ageClock = countingSuspends(clock);
  const store = new ResponseStore({ clock: ageClock, maxMemoryBytes, maxObjectBytes });
  const gateways = (): string[] => Object.keys(settings().gateways);
  const caches = new Map<string, RouteCache>();
  let isClosed = false;

  const log = new PurgeLog({
    transport,
    clock,
    gateways,
    random: Math.random,
    // The log keeps the plain clock, because an uptime that is too long would make peers doubt too little.
    doubt: (untilMs) => store.doubt(untilMs - clock.monotonic() + ageClock.monotonic()),
    apply: (purge) => store.purge(purge),
  });
  const parts: CacheParts = {
    store,
    clock: ageClock,
    invalidate: (purge) => log.append(purge),
    space: {
      large,
      maxSmallBytes: Math.floor(Math.min(large ? largeBodyBytes : Infinity, maxMemoryBytes / 8)),
      maxLargeBytes: maxObjectBytes / 4,
      makeRoom: (missingBytes) => store.makeRoom(missingBytes),
      writers: new Map(),
      buffers: { freeBytes: maxMemoryBytes },
    },
  };

  // Without an object store, a page of a route with `cacheMs` may take half of the memory.
  const maxPageBytes = large ? parts.space.maxSmallBytes : Math.floor(maxMemoryBytes / 2);
  const pageParts = { ...parts, space: { ...parts.space, maxSmallBytes: maxPageBytes } };

  function cacheOf({ host, target }: PublicUrl): RouteCache | undefined {
    const { routes } = settings();
    const patterns = Object.keys(routes).map((path) => ({ path, ...parsePattern(path) }));
    const match = new RouteTable(patterns).find(host, resourceOf('', target).path);
    return match && routes[match.route.path]!.cache && caches.get(match.route.path);
  }

  function whileOpen<Result>(who: string, act: () => Promise<Result>): Promise<Result> {
    if (!isClosed) return act();
    const message = `${who}: the gateway '${self}' is closed; use one that is running`;
    return Promise.reject(new GatewayError('GATEWAY_CLOSED', message));
  }

  const preloader = new Preloader({ transport, clock, gateways, log, cacheOf });
  const controls: CacheControls = {
    purge: (target, options) =>
      whileOpen('purge', async () => {
        const fields = { timeoutMs: integer(0, 2 ** 31 - 1) };
        const { timeoutMs = PURGE_TIMEOUT_MS } = checkOptions('purge', options, fields);
        log.append(parsePurge(target));
        return { pending: await log.pendingAfter(timeoutMs) };
      }),
    preload: (url, options) => whileOpen('preload', () => preloader.preload(url, options)),
    push: (url, body, options) => whileOpen('push', () => preloader.push(url, body, options)),
    cacheStatus: () => store.status(),
  };

  return {
    controls,
    wrap(path, route, forward) {
      for (const known of caches.keys()) {
        if (known === path || !Object.hasOwn(settings().routes, known)) caches.delete(known);
      }
      if (route.cacheMs !== undefined)
        return new PublicPages(pageParts, route.cacheMs, forward).ask;
      if (route.cache === undefined) return forward;
      const cache = new RouteCache(parts, route.cache, forward);
      caches.set(path, cache);
      return cache.ask;
    },
    serveInternal: (request, response) =>
      serveAdmin(controls, settings().cache?.adminKeyHash, request, response),
    async close() {
      isClosed = true;
      preloader.close();
      log.close();
      store.close();
      await large?.close();
      await own?.close();
    },
  };
}

function openOwnObjects(self: string, directory: string): Promise<ObjectStore> {
  // Gateways share their settings, and may share a machine.
  const name = encodeURIComponent(self).replaceAll('.', '%2E');
  return openDirectoryObjects({ directory: join(directory, name) });
}
