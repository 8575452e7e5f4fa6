/**
 * Grants: what a named token may do. A grant is text, the same in the API, on the command line and
 * in the cluster's state:
 *
 *     ACCESS:RESOURCE:NAME            write:queue:emails     read:lock:billing/*
 *     ACCESS:store:NAME:KEY-PREFIX    write:store:orders:eu/
 *
 * A name that ends in `*` stands for all names that start with the rest.
 */
import { show } from '@ds/internal';

const LEVELS = ['read', 'write', 'create'] as const;
const RESOURCES = ['store', 'queue', 'topic', 'saga', 'cache', 'limiter', 'lock', 'key'] as const;

/** Each level includes the ones before it. Only stores have `create`. */
export type Access = (typeof LEVELS)[number];
export type Resource = (typeof RESOURCES)[number];

/** What a request needs. */
export interface Need {
  readonly access: Access;
  readonly resource: Resource;
  readonly name: string;
}

export interface Grant {
  readonly access: Access;
  readonly resource: Resource;
  /** Without its `*`. */
  readonly name: string;
  readonly isWildcard: boolean;
  /** Of the keys of a store; empty for all. */
  readonly prefix: string;
}

const MAX_GRANT_LENGTH = 1_000;
const STORE_PATTERN = /^([A-Za-z0-9][\w.-]{0,63}\*?|\*)$/;

/** @throws {RangeError} if the grant is malformed, or of a kind that members cannot enforce */
export function parseGrant(text: string): Grant {
  const reject = (problem: string): never => {
    throw new RangeError(`the grant ${show(text)} ${problem}`);
  };
  const [, access, resource, rest] = /^([a-z]+):([a-z]+):(.+)$/s.exec(text) ?? [];
  if (resource === 'objects') {
    reject('cannot be enforced: only members open object stores; use the keys of an S3 endpoint');
  }
  if (!isOneOf(LEVELS, access) || !isOneOf(RESOURCES, resource) || rest === undefined) {
    const parts = `ACCESS is one of ${LEVELS.join(', ')}, and RESOURCE one of ${RESOURCES.join(', ')}`;
    return reject(`must be ACCESS:RESOURCE:NAME, such as write:queue:emails; ${parts}`);
  }
  if (text.length > MAX_GRANT_LENGTH || text.includes('\0') || !text.isWellFormed()) {
    reject(`must be well-formed text of up to ${MAX_GRANT_LENGTH} characters without NUL`);
  }
  const colon = resource === 'store' ? rest.indexOf(':') : -1;
  const [pattern, prefix] = colon < 0 ? [rest, ''] : [rest.slice(0, colon), rest.slice(colon + 1)];
  if (resource === 'store' && !STORE_PATTERN.test(pattern)) {
    reject('must name a store; a key prefix follows a colon, as in write:store:orders:eu/');
  }
  // An unset variable in a script must not widen a grant to the whole store.
  if (colon >= 0 && prefix === '') reject('has an empty key prefix; omit the colon for all keys');
  if (prefix.endsWith('*')) reject('has a key prefix, which is literal; omit the *');
  if (access === 'create' && (resource !== 'store' || prefix !== '')) {
    reject('must use read or write: create applies only to a whole store');
  }
  if (resource === 'saga' && pattern !== '*') {
    reject(`cannot be enforced: workers share and take over all sagas; grant ${access}:saga:*`);
  }
  const isWildcard = pattern.endsWith('*');
  return {
    access,
    resource,
    name: isWildcard ? pattern.slice(0, -1) : pattern,
    isWildcard,
    prefix,
  };
}

/** Whether `grant` gives `access` to the resource `name`, or to some keys of it. */
export function covers(grant: Grant, access: Access, resource: Resource, name: string): boolean {
  return (
    grant.resource === resource &&
    LEVELS.indexOf(grant.access) >= LEVELS.indexOf(access) &&
    (grant.isWildcard ? name.startsWith(grant.name) : name === grant.name)
  );
}

function isOneOf<T extends string>(choices: readonly T[], text: string | undefined): text is T {
  return choices.includes(text as T);
}
