/** What one client may do, by the current grants of its named token. */
import { byteString, show } from '@ds/internal';
import type { StoreRights } from '@ds/raft-store/internal';
import { REQUESTS as SAGA_REQUESTS } from '@ds/saga/internal/access';
import type { ClusterError } from '../../errors.ts';
import type { Actor, AuditLog } from './audit-log.ts';
import { needOfOutbox } from './authorize-journal.ts';
import { permissionDenied } from './denials.ts';
import { type Access, covers, type Resource } from './grants.ts';
import type { Token } from './token-table.ts';

const encoder = new TextEncoder();
/** A client may ask about any number of names. */
const MAX_CACHED_STORES = 1_000;

export class Rights {
  readonly token: Token;
  readonly #audit: AuditLog;
  readonly #actor: Actor;
  readonly #stores = new Map<string, StoreRights>();

  constructor(token: Token, audit: AuditLog, address: string | undefined) {
    this.token = token;
    this.#audit = audit;
    this.#actor = { token: token.record.name, address };
  }

  /** For a store, it must hold for all keys. */
  has(access: Access, resource: Resource, name: string): boolean {
    return this.token.grants.some(
      (grant) => grant.prefix === '' && covers(grant, access, resource, name),
    );
  }

  /** Whether it holds for every name that starts with `prefix`. */
  hasAll(access: Access, resource: Resource, prefix: string): boolean {
    return this.token.grants.some(
      (grant) => grant.isWildcard && covers(grant, access, resource, prefix),
    );
  }

  /** Whether it holds for some name. */
  hasAny(access: Access, ...resources: Resource[]): boolean {
    return this.token.grants.some((grant) =>
      resources.some((resource) => covers(grant, access, resource, grant.name)),
    );
  }

  /** @throws {ClusterError} `CLUSTER_PERMISSION_DENIED` */
  require(access: Access, resource: Resource, name: string): void {
    if (!this.has(access, resource, name)) throw this.deny(`${access} ${resource} ${show(name)}`);
  }

  /** Adds an administrative change of this client to the audit log. */
  record(action: string): void {
    this.#audit.changed(action, this.#actor);
  }

  /** Records the refusal, and returns its error. */
  deny(action: string): ClusterError {
    this.#audit.refused(action, this.#actor);
    const { name, revokedAtMs } = this.token.record;
    return permissionDenied(name, action, revokedAtMs !== undefined);
  }

  ofStore(name: string): StoreRights {
    let rights = this.#stores.get(name);
    if (rights === undefined) {
      const { record, grants, ids } = this.token;
      const prefixes = (access: Access): string[] =>
        grants
          .filter((grant) => covers(grant, access, 'store', name))
          .map(({ prefix }) => byteString(encoder.encode(prefix)));
      rights = {
        owner: record.id,
        read: prefixes('read'),
        write: prefixes('write'),
        seal: (scope, id) => ids.seal(scope, id),
        unseal: (scope, sealed) => ids.unseal(scope, sealed),
        mayWriteStream: (stream) => {
          const need = needOfOutbox(stream);
          return need !== undefined && this.has(need.access, need.resource, need.name);
        },
        mayAppendTo: (to) =>
          this.has('write', 'queue', to) ||
          this.has('write', 'topic', to) ||
          (to === SAGA_REQUESTS && this.has('write', 'saga', '*')),
        mayComplete: (work) =>
          // Its name is that of the queue, a slash, and the job's.
          grants.some(
            (grant) =>
              covers(grant, 'write', 'queue', grant.name) &&
              work.startsWith(grant.isWildcard ? grant.name : `${grant.name}/`),
          ),
        deny: (action) => this.deny(action).message,
      };
      if (this.#stores.size >= MAX_CACHED_STORES) this.#stores.clear();
      this.#stores.set(name, rights);
    }
    return rights;
  }
}
