/** The settings file, which all gateways share. */
import { createHash } from 'node:crypto';
import {
  checkOptions,
  type Fields,
  integer,
  name,
  oneOf,
  positive,
  recordOf,
  required,
  validator,
} from '@ds/internal';
import type { Period, Priority } from '@ds/ratelimit';
import { readJsonFile } from './json-file.ts';
import { prefixOf } from './target.ts';

export interface Settings {
  readonly gateways: Readonly<Record<string, Addresses>>;
  readonly plans: Readonly<Record<string, Plan>>;
  readonly callers: Readonly<Record<string, Caller>>;
  /** Routes by path prefix. The longest match wins. */
  readonly routes: Readonly<Record<string, RouteSettings>>;
  /** Proxies in front of the gateway that append to `X-Forwarded-For`. @default 0 */
  readonly trustedProxies?: number;
}

/** Both are `host:port`. */
export interface Addresses {
  /** The public address, for callers. */
  readonly listen: string;
  /** For other gateways, health checks and metrics. Callers must not be able to reach it. */
  readonly internal: string;
}

/** A caller's rate limit, across all gateways. */
export interface Plan {
  readonly limit: number;
  readonly per: Period;
  /** The largest burst. @default limit */
  readonly burst?: number;
  /** Lower priorities are shed first when a service is overloaded. @default 'normal' */
  readonly priority?: Priority;
}

export interface Caller {
  readonly plan: string;
  /** Hexadecimal SHA-256 of the caller's API key, so that the file reveals no keys. */
  readonly keyHash: string;
}

export interface RouteSettings {
  /** The service's name in the services file. */
  readonly service: string;
  /** Admits requests without a key, and limits them by this plan per client address. */
  readonly anonymousPlan?: string;
  /** Replaces the route's prefix in backend requests; `/` removes it. @default unchanged */
  readonly rewrite?: string;
  /**
   * Maximum TTL for responses to GET, except those marked `no-store`, `no-cache` or `private`. They must be
   * the same for all callers, and at most 64 MiB.
   * @default no caching
   */
  readonly cacheMs?: number;
  /** Maximum concurrent requests per backend and gateway. @default 100 */
  readonly maxConcurrent?: number;
  /** Timeout per attempt. @default 2_000 */
  readonly timeoutMs?: number;
}

/** The hash of an empty key, which results from hashing an unset shell variable. */
const OF_NO_KEY = createHash('sha256').digest('hex');

const NAMED = required(recordOf(validator('an object', (value) => Object(value) === value)));
const ADDRESS = required(
  validator<string>("'host:port'", (value) => /^\S+:\d+$/.test(String(value)), 'string'),
);

const SETTINGS: Fields<Settings> = {
  gateways: NAMED,
  plans: NAMED,
  callers: NAMED,
  routes: NAMED,
  trustedProxies: integer(0, 100),
};
const GATEWAY: Fields<Addresses> = { listen: ADDRESS, internal: ADDRESS };
const PLAN: Fields<Plan> = {
  limit: required(integer(1)),
  per: required(oneOf('second', 'minute', 'hour', 'day', 'month')),
  burst: integer(1),
  priority: oneOf('high', 'normal', 'low'),
};
const CALLER: Fields<Caller> = {
  plan: required(name),
  keyHash: required(
    validator('64 hexadecimal digits', (value) => /^[\da-f]{64}$/i.test(String(value)), 'string'),
  ),
};
const ROUTE: Fields<RouteSettings> = {
  service: required(name),
  anonymousPlan: name,
  rewrite: validator('a path that starts with /', (value) => /^\//.test(String(value)), 'string'),
  cacheMs: positive,
  maxConcurrent: integer(1),
  timeoutMs: positive,
};

/** @throws {Error} with the file name and the invalid setting */
export function readSettings(file: string): Settings {
  try {
    const settings = readJsonFile(file) as Settings;
    checkSettings(settings);
    return settings;
  } catch (cause) {
    throw new Error(`${file}: ${(cause as Error).message}`, { cause });
  }
}

function checkSettings(settings: Settings): void {
  checkOptions('this file', settings, SETTINGS);
  checkEach('gateway', settings.gateways, GATEWAY);
  checkEach('plan', settings.plans, PLAN);
  checkEach('caller', settings.callers, CALLER);
  checkEach('route', settings.routes, ROUTE);
  const byKey = new Map<string, string>([[OF_NO_KEY, 'the empty key']]);
  for (const [caller, { plan, keyHash }] of Object.entries(settings.callers)) {
    if (!Object.hasOwn(settings.plans, plan)) {
      throw new RangeError(`caller '${caller}': there is no plan '${plan}'`);
    }
    // The name is sent to services in a header.
    if (!/^[!-~]+$/.test(caller))
      throw new RangeError(`caller '${caller}': its name must be printable ASCII without spaces`);
    const other = byKey.get(keyHash.toLowerCase());
    if (other) throw new RangeError(`caller '${caller}' has the same keyHash as ${other}`);
    byKey.set(keyHash.toLowerCase(), `'${caller}'`);
  }
  const byPrefix = new Map<string, string>();
  for (const [path, { anonymousPlan, rewrite }] of Object.entries(settings.routes)) {
    checkPattern(`route '${path}'`, path);
    if (rewrite !== undefined) checkPattern(`route '${path}': rewrite '${rewrite}'`, rewrite);
    if (anonymousPlan !== undefined && !Object.hasOwn(settings.plans, anonymousPlan)) {
      throw new RangeError(`route '${path}': there is no plan '${anonymousPlan}'`);
    }
    const other = byPrefix.get(prefixOf(path));
    if (other)
      throw new RangeError(`route '${path}' matches the same paths as '${other}'; remove one`);
    byPrefix.set(prefixOf(path), path);
  }
}

/** Wildcards, parameters and regular expressions of other routers, which would match literally. */
const UNSUPPORTED = /[*{}<>^|[\]]|\/[:(]|\.\+|\$(\d|$)/;

function checkPattern(subject: string, path: string): void {
  if (UNSUPPORTED.test(path.replace(/\/\*{1,2}$/, ''))) {
    const remedy = "write a prefix such as '/api', which covers all paths below it";
    throw new RangeError(`${subject}: wildcards and parameters are not supported; ${remedy}`);
  }
  // Requests are matched after normalization, so an unnormalized route would never match.
  const { pathname } = new URL(path, 'http://gateway');
  if (path !== pathname) throw new RangeError(`${subject} must be written '${pathname}'`);
}

function checkEach<T>(what: string, all: Readonly<Record<string, T>>, fields: Fields<T>): void {
  for (const [id, each] of Object.entries(all)) checkOptions(`${what} '${id}'`, each, fields);
}
