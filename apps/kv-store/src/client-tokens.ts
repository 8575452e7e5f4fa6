/**
 * Who may come in at a node's doors for clients: names and secrets, one client a line, from a file
 * that only the nodes can read.
 *
 * Secrets are kept as digests and compared in constant time, each with all of them, so how long an
 * answer takes tells nothing about them. Cost: one digest and one comparison per client and
 * connection.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import { setMaxListeners } from 'node:events';

const MIN_SECRET_BYTES = 16;
const MAX_CLIENTS = 1_000;

export interface TokenOwner {
  readonly id: string;
  /** Aborted when the secret is taken away: what it has opened ends then. */
  readonly revoked: AbortSignal;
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
   * Lets in those whom `text` names from now on, and nobody else; whoever is in with another secret
   * is told by `until`. Reads lines of `NAME SECRET`; empty ones and those that begin with `#` say
   * nothing.
   * @throws {RangeError} naming the line that makes no sense.
   */
  read(text: string): void {
    const clients = new Map<string, Client>();
    for (const [index, line] of text.split('\n').entries()) {
      if (/^\s*(#|$)/.test(line)) continue;
      const [, name, secret] = /^\s*([^\s/]{1,100})\s+(\S+)\s*$/.exec(line) ?? [];
      const where = `line ${index + 1}`;
      if (name === undefined || secret === undefined) {
        throw new RangeError(`${where} is not a name without '/', a space and a secret`);
      }
      if (Buffer.byteLength(name) > 100) throw new RangeError(`${where} has too long a name`);
      if (Buffer.byteLength(secret) < MIN_SECRET_BYTES) {
        throw new RangeError(`${where} has a secret of less than ${MIN_SECRET_BYTES} bytes`);
      }
      if (clients.has(name)) throw new RangeError(`${where} names '${name}' a second time`);
      const former = this.#clients.get(name);
      const known = digest(secret);
      const stays = former !== undefined && timingSafeEqual(former.digest, known);
      clients.set(name, stays ? former : { digest: known, revocation: newRevocation() });
    }
    const { size } = clients;
    if (size < 1 || size > MAX_CLIENTS) {
      throw new RangeError(`it names 1 to ${MAX_CLIENTS} clients, got ${size}`);
    }
    const former = this.#clients;
    this.#clients = clients;
    for (const [name, client] of former) if (clients.get(name) !== client) client.revocation.abort();
  }

  /** Whose secret this is; `undefined` for nobody's. */
  ownerOf(secret: string): TokenOwner | undefined {
    const asked = digest(secret);
    let owner: TokenOwner | undefined;
    for (const [id, { digest, revocation: leaving }] of this.#clients) {
      if (timingSafeEqual(digest, asked)) owner = { id, revoked: leaving.signal };
    }
    return owner;
  }
}

function digest(secret: string): Buffer {
  return createHash('sha256').update(secret).digest();
}

/** A client may have any number of watches: that is no leak. */
function newRevocation(): AbortController {
  const revocation = new AbortController();
  setMaxListeners(0, revocation.signal);
  return revocation;
}
