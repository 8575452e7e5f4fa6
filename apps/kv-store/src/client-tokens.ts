/**
 * Client authentication: a token file with one name and secret per line.
 *
 * Secrets are stored as digests, and a presented secret is compared with all of them in constant
 * time to prevent timing attacks. Cost: one digest per check, and one comparison per client.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { setMaxListeners } from 'node:events';

const MIN_SECRET_BYTES = 16;
const MAX_CLIENTS = 1_000;

export interface TokenOwner {
  readonly id: string;
  /** Aborts when the token is revoked, which ends the connections and streams that it opened. */
  readonly until: AbortSignal;
}

interface Client {
  readonly digest: Buffer;
  readonly revocation: AbortController;
}

export class ClientTokens {
  #clients: ReadonlyMap<string, Client> = new Map();

  constructor(text: string) {
    this.read(text);
  }

  /**
   * Replaces the accepted tokens with those in `text`, and aborts `until` for removed or changed
   * ones. Lines have the form `NAME SECRET`; empty lines and `#` comments are ignored.
   * @throws {RangeError} naming the invalid line.
   */
  read(text: string): void {
    const clients = new Map<string, Client>();
    for (const [index, line] of text.split('\n').entries()) {
      if (/^\s*(#|$)/.test(line)) continue;
      const [, name, secret] = /^\s*([^\s/]{1,100})\s+(\S+)\s*$/.exec(line) ?? [];
      const where = `line ${index + 1}`;
      if (name === undefined || secret === undefined) {
        throw new RangeError(`${where} must be a name without '/', a space and a secret`);
      }
      if (Buffer.byteLength(name) > 100)
        throw new RangeError(`${where} has a name longer than 100 bytes`);
      if (Buffer.byteLength(secret) < MIN_SECRET_BYTES) {
        throw new RangeError(`${where} has a secret shorter than ${MIN_SECRET_BYTES} bytes`);
      }
      if (clients.has(name)) throw new RangeError(`${where} repeats the name '${name}'`);
      const former = this.#clients.get(name);
      const known = digest(secret);
      const stays = former !== undefined && timingSafeEqual(former.digest, known);
      clients.set(name, stays ? former : { digest: known, revocation: newRevocation() });
    }
    const { size } = clients;
    if (size < 1 || size > MAX_CLIENTS) {
      throw new RangeError(`the file must list 1 to ${MAX_CLIENTS} clients, got ${size}`);
    }
    const former = this.#clients;
    this.#clients = clients;
    for (const [name, client] of former)
      if (clients.get(name) !== client) client.revocation.abort();
  }

  /** The owner of `secret`, or `undefined` if it is unknown. */
  ownerOf(secret: string): TokenOwner | undefined {
    const asked = digest(secret);
    let owner: TokenOwner | undefined;
    for (const [id, { digest, revocation: leaving }] of this.#clients) {
      if (timingSafeEqual(digest, asked)) owner = { id, until: leaving.signal };
    }
    return owner;
  }
}

function digest(secret: string): Buffer {
  return createHash('sha256').update(secret).digest();
}

/** One client may have many watches; suppress Node's listener leak warning. */
function newRevocation(): AbortController {
  const revocation = new AbortController();
  setMaxListeners(0, revocation.signal);
  return revocation;
}
