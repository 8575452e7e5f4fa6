/** The members' client URLs, as nodes report them to clients. */

export interface MemberDirectory {
  /** The Raft group id, which identifies the cluster; 0 until the node has joined. */
  readonly cluster: number;
  /** The log index of the membership. */
  readonly index: number;
  /** The URL is empty if the reporting node does not know it. */
  readonly members: readonly (readonly [member: string, url: string])[];
}

export const DIRECTORY_CHANNEL = 'kv-directory';

export function isDirectory(plain: unknown): plain is MemberDirectory {
  const { cluster, index, members } = (plain ?? {}) as Record<string, unknown>;
  const isPair = (pair: unknown): boolean =>
    Array.isArray(pair) && typeof pair[0] === 'string' && typeof pair[1] === 'string';
  return (
    Number.isSafeInteger(cluster) &&
    Number.isSafeInteger(index) &&
    Array.isArray(members) &&
    members.every(isPair)
  );
}

/** A client sends `'subscribe'` once per connection; the node then sends directories. */
export function decodeDirectoryMessage(plain: unknown): MemberDirectory | 'subscribe' {
  if (plain !== 'subscribe' && !isDirectory(plain))
    throw new TypeError('malformed member directory');
  return plain;
}

/**
 * Whether a client that was given the URLs `given` may dial `url`. It never downgrades from TLS,
 * and a remote node's loopback address would name the wrong machine.
 */
export function mayDial(url: string, given: readonly string[], scheme: 'http' | 'ws'): boolean {
  if (!URL.canParse(url)) return false;
  const target = new URL(url);
  const seeds = given.map((text) => new URL(text));
  const isSecure = ({ protocol }: URL): boolean => protocol === `${scheme}s:`;
  const isLoopback = ({ hostname }: URL): boolean =>
    /^(localhost|127(\.\d+){3}|\[::1\])$/.test(hostname);
  if (isLoopback(target) && !seeds.some(isLoopback)) return false;
  return isSecure(target) || (target.protocol === `${scheme}:` && !seeds.some(isSecure));
}
