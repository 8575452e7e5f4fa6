/**
 * Named client secrets, for the `authenticate` option of a client listener.
 *
 * Secrets are stored as digests, and a presented secret is compared with all of them in constant
 * time to prevent timing attacks. Cost: one digest per check, and one comparison per client.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { argument, name, text } from '@ds/internal';

/** The client that a token belongs to, usable as a {@link ClientIdentity}. */
export interface TokenOwner {
  /** The client's name in the map of secrets. */
  readonly id: string;
  /** Aborts when the token is revoked, which ends the connections that it opened. */
  readonly until: AbortSignal;
}

interface Client {
  readonly digest: Buffer;
  readonly revocation: AbortController;
}

/**
 * Maps bearer tokens to client names for the `authenticate` option, comparing them in constant
 * time.
 *
 * @example
 * ```ts
 * const tokens = new ClientTokens(new Map([['billing', secret]]));
 * await openClientListener({ self: 'a', listen, authenticate: (token) => tokens.ownerOf(token) });
 * ```
 */
export class ClientTokens {
  #clients: ReadonlyMap<string, Client> = new Map();

  /** `secrets` maps each client's name to its non-empty secret. */
  constructor(secrets: ReadonlyMap<string, string>) {
    this.replace(secrets);
  }

  /**
   * Replaces the accepted secrets, and disconnects the clients whose secret was removed or changed
   * by aborting their `until`.
   */
  replace(secrets: ReadonlyMap<string, string>): void {
    // The message of `argument` would show the secrets.
    if (!(secrets instanceof Map && [...secrets].flat().every((one) => name.accepts(one)))) {
      throw new TypeError('ClientTokens: secrets must be a Map from names to non-empty strings');
    }
    const former = this.#clients;
    const clients = new Map<string, Client>();
    for (const [id, secret] of secrets) {
      const known = former.get(id);
      const digest = digestOf(secret);
      const stays = known !== undefined && timingSafeEqual(known.digest, digest);
      clients.set(id, stays ? known : { digest, revocation: newRevocation() });
    }
    this.#clients = clients;
    for (const [id, client] of former) if (clients.get(id) !== client) client.revocation.abort();
  }

  /** The owner of `secret`, or `undefined` if it is unknown. */
  ownerOf(secret: string): TokenOwner | undefined {
    const asked = digestOf(argument('ownerOf: the secret', secret, text));
    let owner: TokenOwner | undefined;
    for (const [id, { digest, revocation }] of this.#clients) {
      if (timingSafeEqual(digest, asked)) owner = { id, until: revocation.signal };
    }
    return owner;
  }
}

function digestOf(secret: string): Buffer {
  return createHash('sha256').update(secret).digest();
}

/** One client may have many connections; suppress Node's listener leak warning. */
function newRevocation(): AbortController {
  const revocation = new AbortController();
  setMaxListeners(0, revocation.signal);
  return revocation;
}
