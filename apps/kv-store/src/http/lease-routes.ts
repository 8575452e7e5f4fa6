/**
 * The `/leases` routes: grant, keep-alive and revoke. Each is a command in the log, which also
 * records elapsed time while leases exist.
 */
import { decodeResult, encodeCommand } from '@ds/raft/coordination';
import { KvError } from '../errors.ts';
import { parseQuery } from '../formats/percent-encoding.ts';
import { readAnswer } from '../formats/write-result.ts';
import type { KvNode } from '../node/kv-node.ts';
import { leaseNamed, nameLease } from '../node/lease-name.ts';

const MIN_TTL_MS = 1_000;
const MAX_TTL_MS = 86_400_000;

/** `POST /leases?ttl=`: grants a lease. */
export async function grantLease(node: KvNode, query: string): Promise<object> {
  const ttl = parseQuery(query, ['ttl']).get('ttl');
  const ttlMs = Number(ttl ?? Number.NaN);
  if (!(Number.isInteger(ttlMs) && ttlMs >= MIN_TTL_MS && ttlMs <= MAX_TTL_MS)) {
    const given = ttl === undefined ? 'got none' : `got '${ttl}'`;
    const text = `ttl must be ${MIN_TTL_MS} to ${MAX_TTL_MS} ms, as in ?ttl=10000; ${given}`;
    throw new KvError('KV_BAD_REQUEST', text);
  }
  const { version } = readAnswer(await node.write(encodeCommand({ kind: 'grant', ttlMs })));
  return { lease: nameLease(node, version), ttlMs };
}

/**
 * `PUT /leases/:lease` renews a lease, `DELETE` revokes it.
 * @throws {KvError} `KV_NO_LEASE` if it has expired or was revoked.
 */
export async function changeLease(node: KvNode, method: string, name: string): Promise<object> {
  const lease = leaseNamed(node, name);
  const kind = method === 'PUT' ? 'keep-alive' : 'revoke';
  const answer = await node.write(encodeCommand({ kind, lease }));
  readAnswer(answer);
  return kind === 'revoke' ? { lease: name } : { lease: name, ttlMs: decodeResult(answer).number };
}
