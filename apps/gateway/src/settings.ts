/** What the gateways are told, by one file for all of them. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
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

export interface Settings {
  readonly gateways: Readonly<Record<string, Addresses>>;
  readonly plans: Readonly<Record<string, Plan>>;
  readonly callers: Readonly<Record<string, Caller>>;
  /** By the beginning of their paths; the longest that fits counts. */
  readonly routes: Readonly<Record<string, RouteSettings>>;
}

/** Both are `host:port`. */
export interface Addresses {
  /** For callers. */
  readonly listen: string;
  /** For the other gateways, for health checks and metrics: out of reach of callers. */
  readonly internal: string;
}

/** What a caller may ask for, over all gateways together. */
export interface Plan {
  readonly limit: number;
  readonly per: Period;
  /** How much of it at one moment. @default limit */
  readonly burst?: number;
  /** Who is turned away first when a service is busy. @default 'normal' */
  readonly priority?: Priority;
}

export interface Caller {
  readonly plan: string;
  /** SHA-256 of the caller's key, in hexadecimal: whoever reads this file cannot call. */
  readonly keyHash: string;
}

export interface RouteSettings {
  /** Its name in the file of services. */
  readonly service: string;
  /**
   * Keeps answers to GET for so long, except those of which the service says `no-store`, `no-cache`
   * or `private`. They have to be the same for all callers, and to have 64 MiB at most.
   * @default they are not kept
   */
  readonly cacheMs?: number;
  /** Requests at a time to each process of the service, from each gateway. @default 100 */
  readonly maxConcurrent?: number;
  /** For each attempt. @default 2_000 */
  readonly timeoutMs?: number;
}

/** What `sha256sum` says when the variable with the key was empty. */
const OF_NO_KEY = createHash('sha256').digest('hex');

const NAMED = required(recordOf(validator('an object', (value) => Object(value) === value)));
const ADDRESS = required(
  validator<string>("'host:port'", (value) => /^\S+:\d+$/.test(String(value)), 'string'),
);

const SETTINGS: Fields<Settings> = { gateways: NAMED, plans: NAMED, callers: NAMED, routes: NAMED };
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
    validator('64 hexadecimal digits', (value) => /^[\da-f]{64}$/.test(String(value)), 'string'),
  ),
};
const ROUTE: Fields<RouteSettings> = {
  service: required(name),
  cacheMs: positive,
  maxConcurrent: integer(1),
  timeoutMs: positive,
};

/** @throws {Error} one sentence that names the file, and what is wrong in it */
export function readSettings(file: string): Settings {
  const text = readFileSync(file, 'utf8');
  try {
    const settings = JSON.parse(text) as Settings;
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
  const byKey = new Map<string, string>([[OF_NO_KEY, 'whoever sends no key']]);
  for (const [caller, { plan, keyHash }] of Object.entries(settings.callers)) {
    if (!Object.hasOwn(settings.plans, plan)) {
      throw new RangeError(`caller '${caller}': there is no plan '${plan}'`);
    }
    // Services get it in a header.
    if (!/^[!-~]+$/.test(caller))
      throw new RangeError(`caller '${caller}': its name has to be ASCII`);
    const other = byKey.get(keyHash);
    if (other) throw new RangeError(`caller '${caller}' has the same keyHash as ${other}`);
    byKey.set(keyHash, `'${caller}'`);
  }
  for (const path of Object.keys(settings.routes)) {
    // As it arrives, or no request would ever fit.
    const { pathname } = new URL(path, 'http://gateway');
    if (path !== pathname) throw new RangeError(`route '${path}' has to be written '${pathname}'`);
  }
}

function checkEach<T>(what: string, all: Readonly<Record<string, T>>, fields: Fields<T>): void {
  for (const [id, each] of Object.entries(all)) checkOptions(`${what} '${id}'`, each, fields);
}
