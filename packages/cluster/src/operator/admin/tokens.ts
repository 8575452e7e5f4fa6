/** Creates, lists, changes and revokes named tokens. Each change is one conditional write. */

import { randomBytes, randomInt } from 'node:crypto';
import {
  argument,
  arrayOf,
  checkOptions,
  eitherSignal,
  matching,
  show,
  signal as signalKind,
  text,
  validator,
} from '@ds/internal';
import { type CoordinationCommand, decodeResult, encodeCommand } from '@ds/raft/coordination';
import type { MemberHandle, WaitOptions } from '../../interfaces/cluster.ts';
import { type AccessControl, accessControls } from '../../member/access/access-control.ts';
import type { Actor } from '../../member/access/audit-log.ts';
import { parseGrant } from '../../member/access/grants.ts';
import { ID_DIGITS, refuseSecret, TOKENS, tokenText } from '../../member/access/token-format.ts';
import { hashOf, type Token, type TokenRecord } from '../../member/access/token-table.ts';
import { serviceContexts } from '../../services/service-context.ts';
import { whyUnenforceable } from '../../stores/authorize-stores.ts';
import type { StoreHost } from '../../stores/host/host.ts';
import { storeHostOf } from '../../stores/lazy-stores.ts';
import { threadedMemberOf } from '../operated-member.ts';

/** A named token, without its secret. */
export interface TokenInfo {
  /** The name that errors and the audit log use. */
  readonly name: string;
  /** The public part of the token, which is also in the `self` of its clients. */
  readonly id: string;
  /** Such as `'write:store:orders:eu/'`; see docs/security.md. */
  readonly grants: readonly string[];
  /** When it was created, in milliseconds since the epoch. */
  readonly createdAtMs: number;
  /** When it was revoked. Absent while it is valid. */
  readonly revokedAtMs?: number | undefined;
}

/** The named tokens of a cluster. Every call waits for a majority of the voters. */
export interface Tokens {
  /**
   * Resolves with the token for `connectCluster`. Only its hash is stored, so it cannot be shown again.
   * @throws {RangeError} if a grant is malformed or cannot be enforced, or a valid token has the name
   */
  create(name: string, grants: readonly string[], options?: WaitOptions): Promise<string>;
  /** All tokens by name, including the revoked ones. */
  list(options?: WaitOptions): Promise<TokenInfo[]>;
  /** Adds grants, also for the clients that are connected. It fails as `create` does. */
  grant(name: string, grants: readonly string[], options?: WaitOptions): Promise<TokenInfo>;
  /** Removes grants, each spelt as `list` shows it. @throws {RangeError} if the token lacks one */
  ungrant(name: string, grants: readonly string[], options?: WaitOptions): Promise<TokenInfo>;
  /** Ends the token and its connections for good. A new token may then take its name. */
  revoke(name: string, options?: WaitOptions): Promise<void>;
}

const NAME = matching(
  "1 to 64 ASCII letters, digits, '_', '-' or '.', of which the first is a letter or digit",
  /^[A-Za-z0-9][\w.-]{0,63}$/,
);
const MEMBER = validator<MemberHandle>('a member from openCluster', (value) =>
  accessControls.has(value as object),
);
const GRANTS = arrayOf(text);
/** Each request is compared with all grants of its token. */
const MAX_GRANTS = 256;

/**
 * The named tokens of the cluster of a member.
 *
 * @example
 * ```ts
 * const token = await tokensOf(cluster).create('billing', ['write:store:orders', 'write:queue:emails']);
 * ```
 */
export function tokensOf(cluster: MemberHandle): Tokens {
  return (
    threadedMemberOf(cluster)?.tokens ??
    new ClusterTokens(argument('tokensOf: the cluster', cluster, MEMBER), {})
  );
}

export class ClusterTokens implements Tokens {
  readonly #cluster: MemberHandle;
  readonly #access: AccessControl;
  readonly #actor: Actor;

  constructor(cluster: MemberHandle, actor: Actor) {
    this.#cluster = cluster;
    this.#access = accessControls.get(cluster)!;
    this.#actor = actor;
  }

  async create(name: string, grants: readonly string[], options?: WaitOptions): Promise<string> {
    grantsOf('create', grants).forEach(parseGrant);
    let id: string;
    do
      id = randomInt(36 ** ID_DIGITS)
        .toString(36)
        .padStart(ID_DIGITS, '0');
    while (this.#access.tokens.get(id));
    const token = tokenText(id, randomBytes(32).toString('hex'));
    await this.#change('create', name, grants, options, async (former, host, signal) => {
      if (former && former.revokedAtMs === undefined) {
        throw new RangeError(`token '${name}' exists; change its grants, or revoke it first`);
      }
      await checkGrants(host, grants, grants, signal);
      return {
        format: 1,
        name,
        id,
        hash: hashOf(token),
        sealKey: randomBytes(16).toString('hex'),
        grants: [...new Set(grants)],
        createdAtMs: host.parts.agreedClock.now(),
      };
    });
    return token;
  }

  async list(options?: WaitOptions): Promise<TokenInfo[]> {
    const { signal } = checkOptions('list', options, { signal: signalKind });
    serviceContexts.get(this.#cluster)?.closed.throwIfAborted();
    await this.#access.parts.node.readIndex({ signal });
    return this.#access.tokens.all().map(({ record }) => infoOf(record));
  }

  async grant(name: string, grants: readonly string[], options?: WaitOptions): Promise<TokenInfo> {
    grantsOf('grant', grants).forEach(parseGrant);
    return this.#change('grant', name, grants, options, async (former, host, signal) => {
      const record = valid(name, former);
      const all = [...new Set([...record.grants, ...grants])];
      await checkGrants(host, grants, all, signal);
      return { ...record, grants: all };
    });
  }

  async ungrant(
    name: string,
    grants: readonly string[],
    options?: WaitOptions,
  ): Promise<TokenInfo> {
    grantsOf('ungrant', grants);
    return this.#change('ungrant', name, grants, options, async (former) => {
      const record = valid(name, former);
      // A misspelt grant must not pass for a removed one.
      const unknown = grants.find((grant) => !record.grants.includes(grant));
      if (unknown !== undefined) {
        const present = `its grants are [${record.grants.join(', ')}]`;
        throw new RangeError(`token '${name}' has no grant ${show(unknown)}; ${present}`);
      }
      return { ...record, grants: record.grants.filter((grant) => !grants.includes(grant)) };
    });
  }

  async revoke(name: string, options?: WaitOptions): Promise<void> {
    await this.#change('revoke', name, [], options, async (former, host) => {
      if (former?.revokedAtMs !== undefined) return former;
      return { ...valid(name, former), grants: [], revokedAtMs: host.parts.agreedClock.now() };
    });
  }

  async #change(
    verb: string,
    name: string,
    grants: readonly string[],
    options: WaitOptions | undefined,
    next: (
      former: TokenRecord | undefined,
      host: StoreHost,
      signal: AbortSignal,
    ) => Promise<TokenRecord>,
  ): Promise<TokenInfo> {
    refuseSecret(`${verb}: the name`, name);
    argument(`${verb}: the name`, name, NAME);
    const given = checkOptions(verb, options, { signal: signalKind });
    const host = await storeHostOf(this.#cluster);
    const signal = eitherSignal(given.signal, host.closed);
    const { node, client } = host.parts;
    for (;;) {
      await node.readIndex({ signal });
      const former = this.#find(name);
      const record = await next(former?.record, host, signal);
      const put: CoordinationCommand = {
        kind: 'put',
        key: TOKENS + name,
        value: JSON.stringify(record),
        ifVersion: former?.version ?? this.#unreadableVersion(name),
      };
      const { status } = decodeResult(await client.propose(encodeCommand(put), { signal }));
      if (status === 'conflict') continue;
      const action = [verb, 'token', `'${name}'`, `(${record.id})`, ...grants].join(' ');
      this.#access.parts.audit.changed(action, this.#actor);
      // Its round of heartbeats also tells the followers that the change is committed.
      await node.readIndex({ signal });
      return infoOf(record);
    }
  }

  #find(name: string): Token | undefined {
    return this.#access.tokens.all().find(({ record }) => record.name === name);
  }

  /** 0, unless the name has a record that this release cannot read. `create` replaces that. */
  #unreadableVersion(name: string): number {
    return this.#access.parts.machine.lookup(TOKENS + name)?.version ?? 0;
  }
}

function grantsOf(verb: string, given: readonly string[]): readonly string[] {
  refuseSecret(`${verb}: a grant`, given);
  return argument(`${verb}: the grants`, given, GRANTS);
}

function valid(name: string, record: TokenRecord | undefined): TokenRecord {
  if (record && record.revokedAtMs === undefined) return record;
  const problem = record ? `token '${name}' is revoked` : `there is no token '${name}'`;
  throw new RangeError(`${problem}; see \`ds-cluster tokens\``);
}

/** @param all the token's grants, including those that are `added` */
async function checkGrants(
  host: StoreHost,
  added: readonly string[],
  all: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  if (all.length > MAX_GRANTS) {
    throw new RangeError(`a token has at most ${MAX_GRANTS} grants, got ${all.length}; use a *`);
  }
  await host.started(signal);
  await host.catalog.sync(signal);
  const grants = all.map(parseGrant);
  for (const grant of added) {
    for (const store of host.catalog.stores.values()) {
      const why = whyUnenforceable(parseGrant(grant), grants, store);
      if (why) throw new RangeError(`the grant ${show(grant)} cannot be enforced: ${why}`);
    }
  }
}

function infoOf({ name, id, grants, createdAtMs, revokedAtMs }: TokenRecord): TokenInfo {
  return { name, id, grants, createdAtMs, ...(revokedAtMs !== undefined && { revokedAtMs }) };
}
