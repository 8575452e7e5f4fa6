/** Identifies a caller by its API key, or admits it anonymously, and finds its plan. */
import { hash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import type { AsyncLimiter, Priority } from '@ds/ratelimit';
import { addressKey, clientAddress, type NodeMiddleware, rateLimit } from '@ds/ratelimit/http';
import { isPreflight } from '../http/preflight.ts';
import { Problem } from '../http/problem.ts';
import type { Match } from '../http/route-table.ts';
import { isBelow, isPlain, lenientPath } from '../http/target.ts';
import { ANONYMOUS } from '../monitoring/metrics.ts';
import type { Settings } from '../settings/settings.ts';
import type { OpenVisits } from './open-visits.ts';
import type { Route } from './route.ts';
import type { Visit } from './visit.ts';

interface Caller {
  /** Undefined for requests without a key. */
  readonly name: string | undefined;
  readonly priority: Priority;
  readonly limit: NodeMiddleware<Visit> | undefined;
  /** The unfinished requests of its key. */
  readonly visits?: Set<Visit>;
}

const UNLIMITED: Caller = { name: undefined, priority: 'normal', limit: undefined };
/** No plan limits it, so it is the first to be shed. */
const PREFLIGHT: Caller = { ...UNLIMITED, priority: 'low' };

export class Authenticator {
  /** Callers by key hash. Without any, `X-Api-Key` belongs to the services. */
  readonly #callers: ReadonlyMap<string, Caller> | undefined;
  /** Callers without a key, by plan. */
  readonly #anonymous: ReadonlyMap<string, Caller>;
  /**
   * For each route, the prefixes of the routes that take precedence over it and need a key,
   * normalized as a lenient backend would read them.
   */
  readonly #guarded = new Map<Match<Route>, readonly string[]>();
  readonly #isSidecar: boolean;

  constructor(
    settings: Pick<Settings, 'plans' | 'callers' | 'trustedProxies'>,
    limiters: ReadonlyMap<string, AsyncLimiter>,
    openVisits: OpenVisits,
    isSidecar: boolean,
  ) {
    const { plans = {}, callers, trustedProxies = 0 } = settings;
    const key = (visit: Visit): string =>
      visit.callerName ?? `${ANONYMOUS} ${addressKey(clientAddress(visit, trustedProxies))}`;
    this.#anonymous = new Map(
      [...limiters].map(([plan, limiter]) => {
        const limit = rateLimit<Visit>(limiter, { name: plan, key });
        return [plan, { name: undefined, priority: plans[plan]!.priority ?? 'normal', limit }];
      }),
    );
    this.#callers =
      callers &&
      new Map(
        Object.entries(callers).map(([name, { keyHash, plan }]) => {
          const visits = openVisits.of(keyHash);
          return [keyHash.toLowerCase(), { ...this.#anonymous.get(plan)!, name, visits }];
        }),
      );
    this.#isSidecar = isSidecar;
  }

  authenticate(request: IncomingMessage, match: Match<Route> | undefined, path: string): Caller {
    if (!this.#callers) {
      if (!match) return UNLIMITED;
      const caller = this.#admitAnonymous(request, match, path);
      if (!caller) throw new Problem(400, 'the path must not contain an encoded dot segment');
      return caller;
    }
    const key = request.headers['x-api-key'];
    const caller = key
      ? this.#callers.get(hashOf(String(key)))
      : match && this.#admitAnonymous(request, match, path);
    if (!caller) throw new Problem(401, 'the header X-Api-Key is missing or has an unknown key');
    return caller;
  }

  /**
   * Admits a request without an API key, if its route needs none. Some backends read paths
   * leniently, for example by decoding them or ignoring case. If such a reading could lead outside
   * this route, the request still needs a key.
   */
  #admitAnonymous(request: IncomingMessage, match: Match<Route>, path: string): Caller | undefined {
    const { route, earlier } = match;
    if (needsKey(route) && !(route.settings.forwardPreflights && isPreflight(request)))
      return undefined;
    const guarded = this.#guarded.getOrInsertComputed(match, () =>
      earlier.filter(needsKey).map(({ prefix }) => lenientPath(prefix)),
    );
    if (!this.#isSidecar && isAmbiguous(path, guarded)) return undefined;
    if (needsKey(route)) return PREFLIGHT;
    const { anonymousPlan } = route.settings;
    return anonymousPlan === undefined ? UNLIMITED : this.#anonymous.get(anonymousPlan);
  }
}

/**
 * Whether a backend that decodes and normalizes paths leniently could read this path as one with a
 * dot segment, or as starting with a prefix in `guarded`, which needs a key.
 */
function isAmbiguous(path: string, guarded: readonly string[]): boolean {
  const isSimple = isPlain(path);
  if (isSimple && guarded.length === 0) return false;
  const lenient = isSimple ? path.toLowerCase() : lenientPath(path);
  if (!isSimple && /\/\.\.?(\/|$)/.test(lenient)) return true;
  return guarded.some((prefix) => isBelow(lenient, prefix));
}

export function needsKey({ settings }: Route): boolean {
  return !settings.public && settings.anonymousPlan === undefined;
}

/** Hashes an API key like `keyHash` in the settings. */
function hashOf(key: string): string {
  return hash('sha256', key, 'hex');
}
