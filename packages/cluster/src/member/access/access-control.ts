/**
 * A member's access control: it authenticates named tokens, and tells the servers what a client may do.
 *
 * Servers get the clients' transport as `checked`, and must ask `rightsOf` about every request.
 *
 * A member that knows of a change of tokens which it has not applied cannot tell what a token may do.
 * It then exchanges no messages with such clients, which turn to the other members. A member
 * that is merely isolated keeps serving them, so that stores work without a quorum.
 */
import type { Clock } from '@ds/clock';
import { sharedByCopies } from '@ds/internal';
import type { RaftNode } from '@ds/raft';
import type { CoordinationMachine } from '@ds/raft/coordination';
import type { Channel, Transport } from '@ds/transport';
import type { ClientIdentity } from '@ds/transport-ws';
import { pause, within } from '../polling.ts';
import { view } from '../transport-view.ts';
import type { AuditLog } from './audit-log.ts';
import { Rights } from './rights.ts';
import { SealedIds } from './sealed-ids.ts';
import { identityOf, idOfClient } from './token-format.ts';
import { type Token, TokenTable } from './token-table.ts';

export type ClientTransport = Transport & { addressOf?(client: string): string | undefined };

export interface AccessControlParts {
  readonly node: RaftNode;
  readonly machine: CoordinationMachine;
  readonly clientTransport: ClientTransport | undefined;
  readonly clock: Clock;
  readonly audit: AuditLog;
  readonly onProblem: (problem: string) => void;
}

/** How long a handshake waits for a quorum, before it trusts this member's own copy of a token. */
const CONFIRM_MS = 500;

/** By member. */
export const accessControls: WeakMap<object, AccessControl> = /* @__PURE__ */ sharedByCopies(
  'cluster/access-controls',
  () => new WeakMap(),
);

export class AccessControl {
  readonly parts: AccessControlParts;
  readonly tokens: TokenTable;
  /** Set by the health monitor while another member has applied a later change of tokens. */
  isOutdated = false;
  readonly checked: Transport | undefined;
  readonly #rights = new Map<string, Rights>();
  readonly #unsubscribe: (() => void) | undefined;

  constructor(parts: AccessControlParts) {
    const { machine, clientTransport: transport, onProblem } = parts;
    this.parts = parts;
    this.tokens = new TokenTable(machine, onProblem);
    this.checked =
      transport && view(transport, (name, decode) => this.#gated(transport.channel(name, decode)));
    this.#unsubscribe = transport?.onPeer(({ peer }) => this.#rights.delete(peer));
  }

  /** Undefined for a client with the plain token, which may do everything. */
  rightsOf(client: string): Rights | undefined {
    const id = idOfClient(client);
    if (id === undefined) return undefined;
    const token = this.tokens.get(id) ?? deletedToken(id);
    let rights = this.#rights.get(client);
    if (rights?.token !== token) {
      const { audit, clientTransport } = this.parts;
      rights = new Rights(token, audit, clientTransport?.addressOf?.(client));
      this.#rights.set(client, rights);
    }
    return rights;
  }

  /**
   * Resolves with undefined to refuse a client. The client takes that as final, so a member refuses
   * an unknown token only when it has applied all earlier changes, and otherwise waits.
   */
  async identify(
    text: string,
    address: string | undefined,
    signal: AbortSignal,
  ): Promise<ClientIdentity | undefined> {
    const { node, clock, audit } = this.parts;
    let token = this.tokens.find(text);
    if (!token?.revocation.signal.aborted) {
      const confirm = async (limit: AbortSignal): Promise<void> => {
        // It fails while there is no leader.
        while (
          !(await node.readIndex({ signal: limit }).then(
            () => true,
            () => false,
          ))
        ) {
          await pause(clock, limit);
        }
      };
      const mayTrust = token !== undefined && !this.isOutdated;
      await (mayTrust ? within(clock, CONFIRM_MS, signal, confirm) : confirm(signal));
      token = this.tokens.find(text);
    }
    if (token && !token.revocation.signal.aborted) {
      return { id: identityOf(token.record.id), until: token.revocation.signal };
    }
    const action = `connect with ${token ? 'a revoked' : 'an unknown'} token`;
    audit.refused(action, { token: token?.record.name, address });
    return undefined;
  }

  close(): void {
    this.#unsubscribe?.();
    this.tokens.close();
  }

  #gated<M>(channel: Channel<M>): Channel<M> {
    const isBarred = (client: string): boolean =>
      this.isOutdated && idOfClient(client) !== undefined;
    return {
      name: channel.name,
      send: (to, message) => (isBarred(to) ? 'unreachable' : channel.send(to, message)),
      onMessage: (handle) =>
        channel.onMessage((from, message) => (isBarred(from) ? undefined : handle(from, message))),
      onDrain: (listener) => channel.onDrain(listener),
      isClosed: () => channel.isClosed(),
      close: () => channel.close(),
    };
  }
}

/** For the last messages of a client whose token has been replaced by another of the same name. */
function deletedToken(id: string): Token {
  const record = { format: 1, name: id, id, hash: '', sealKey: '', grants: [] } as const;
  return {
    record: { ...record, createdAtMs: 0, revokedAtMs: 0 },
    version: 0,
    grants: [],
    ids: new SealedIds(''),
    revocation: new AbortController(),
  };
}
