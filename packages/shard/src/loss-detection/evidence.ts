/**
 * The records by which a router recognises a shard that is empty, belongs to another store, or was
 * restored from a backup. Together they are called the shard's evidence.
 *
 * A restored shard looks correct from the inside, so each record is compared with one kept
 * elsewhere:
 * - The shard's identity is compared with its entry in the map.
 * - Its ownership keys are compared with the map's ranges. They may differ only while the map lists
 *   the shard as unsettled, which means that a mover is changing it.
 * - Its seal is compared with a copy in the map. The seal is a counter that a mover raises once the
 *   shard has a whole piece. This check also works while the shard is unsettled.
 * - Its watermark is compared with a copy in another store, called its witness. The watermark is a
 *   counter that routers advance as they write.
 *
 * Invariant: each record is written to the shard before its copy. So a shard that is behind a copy
 * which was read earlier has lost data.
 */

import { type Kv, scan, type Version } from '@ds/kv';
import { Refusal, ShardError } from '../errors.ts';
import { decodeDocument, encodeDocument, isCount } from '../format/document.ts';
import { compare, isSameSpan, type Span, subtract, toBytes } from '../format/keys.ts';
import { systemKey } from '../format/layout.ts';
import { rangesOfShard, type ShardEntry, type ShardMap } from '../format/map.ts';
import {
  decodeIdentity,
  decodeOwnership,
  IDENTITY_KEY,
  type Identity,
  type Ownership,
  ownershipKey,
} from '../format/ownership.ts';

/** These follow the identity, so that one range reads all three. */
export const SEAL_KEY: Uint8Array = /* @__PURE__ */ systemKey('identity', Uint8Array.of(1));
export const WATERMARK_KEY: Uint8Array = /* @__PURE__ */ systemKey('identity', Uint8Array.of(2));

/**
 * How much a shard's watermark, the counter that reveals a restore, grows at a time. It grows by
 * `WRITE_STEP` right after a write, and by `TRAILING_STEP` some time after the last write of a
 * burst. A backup that lacks only a trailing step may have been taken after that last write, so it
 * is not known to lack any write.
 */
export const WRITE_STEP = 2;
export const TRAILING_STEP = 1;

/** A seal or watermark of the shard `number`. A replaced shard starts again from 0. */
export interface Counter {
  readonly number: number;
  readonly value: number;
}

export interface Evidence {
  readonly identity: Identity | undefined;
  readonly identityVersion: Version | undefined;
  readonly seal: number;
  /** The seal under any shard number. An interrupted recovery has already changed the number. */
  readonly lastSeal: number;
  readonly watermark: number;
  readonly watermarkVersion: Version | undefined;
}

export function witnessKey(storeId: string, id: string): Uint8Array {
  return systemKey('witness', toBytes('the shard id', `${storeId}/${id}`));
}

export function encodeCounter({ number, value }: Counter): Uint8Array {
  return encodeDocument('counter', { number, value });
}

/** @throws {KvError} `KV_CORRUPT` */
export function decodeCounter(stored: Uint8Array): Counter {
  return decodeDocument<Counter>('counter', stored, (c) => isCount(c.number) && isCount(c.value));
}

/**
 * Decodes a stored seal or watermark. Returns 0 if there is none, or if it was written under
 * another shard number, as before the shard was replaced.
 */
export function counterOf(stored: { value: Uint8Array } | undefined, number?: number): number {
  const counter = stored && decodeCounter(stored.value);
  return counter && counter.number === number ? counter.value : 0;
}

export async function readEvidence(kv: Kv, signal: AbortSignal | undefined): Promise<Evidence> {
  const entries = await readAll(kv, IDENTITY_KEY, signal);
  const [stored, seal, watermark] = [IDENTITY_KEY, SEAL_KEY, WATERMARK_KEY].map((wanted) =>
    entries.find(({ key }) => compare(key, wanted) === 0),
  );
  const identity = stored && decodeIdentity(stored.value);
  return {
    identity,
    identityVersion: stored?.version,
    seal: counterOf(seal, identity?.number),
    lastSeal: seal ? decodeCounter(seal.value).value : 0,
    watermark: counterOf(watermark, identity?.number),
    watermarkVersion: watermark?.version,
  };
}

/** A shard's ownership keys, by the hex of their key. */
export async function readOwnership(
  kv: Kv,
  signal: AbortSignal | undefined,
): Promise<Map<string, Ownership>> {
  const entries = await readAll(kv, systemKey('ownership'), signal);
  return new Map(entries.map(({ key, value }) => [key.toHex(), decodeOwnership(value)]));
}

export function lockKey({ storeId }: Pick<ShardMap, 'storeId'>): Uint8Array {
  return systemKey('move', toBytes('the store id', storeId));
}

/**
 * Reads a shard's lock key. It holds the number of the last mover's attempt that has changed the
 * shard, or 0 if none has. That number is also an epoch of the map.
 */
export async function readLock(
  kv: Kv,
  map: Pick<ShardMap, 'storeId'>,
  signal: AbortSignal | undefined,
): Promise<{ attempt: number; version?: Version }> {
  const held = await kv.get(lockKey(map), { consistency: 'linearizable', signal });
  if (!held) return { attempt: 0 };
  const lock = decodeDocument<{ attempt: number }>('lock', held.value, (l) => isCount(l.attempt));
  return { attempt: lock.attempt, version: held.version };
}

async function readAll(kv: Kv, prefix: Uint8Array, signal: AbortSignal | undefined) {
  const entries = [];
  for await (const entry of scan(kv, { prefix }, { consistency: 'linearizable', signal })) {
    entries.push(entry);
  }
  return entries;
}

export function isSettled(map: ShardMap, id: string): boolean {
  // While the store is being created, or a mover has listed the shard, its ownership keys may
  // differ from the map without any fault.
  return !map.creating && !map.unsettled?.some(({ shard }) => shard === id);
}

/** Whether a shard has exactly the ownership keys of its ranges. */
export function agreesWithMap(
  map: ShardMap,
  id: string,
  held: ReadonlyMap<string, Ownership>,
): boolean {
  const ranges = rangesOfShard(map, id);
  return (
    ranges.length === held.size &&
    ranges.every((range) => {
      const ownership = held.get(ownershipKey(range.id).toHex());
      return ownership?.state === 'serving' && isSameSpan(ownership, range);
    })
  );
}

/**
 * The spans that a shard serves because of moves that the map does not know of, since the map was
 * restored from a backup. Comparing epochs finds such a map only until it has been changed often
 * enough to catch up, so this function compares the shard's seal with the map's copy.
 */
export function forgottenSpans(
  map: ShardMap,
  id: string,
  evidence: Evidence,
  held: Iterable<Ownership>,
): Span[] {
  const entry = map.shards.find((each) => each.id === id);
  const seal = evidence.identity?.number === entry?.number ? evidence.seal : evidence.lastSeal;
  if (seal <= (entry?.seal ?? 0)) return [];
  // A piece is sealed before its commit, but served only afterwards.
  const ranges = rangesOfShard(map, id);
  return [...held].flatMap((each) => (each.state === 'serving' ? subtract(each, ranges) : []));
}

/** The reason why a store is not the shard `entry`, if there is one. */
export function identityFault(
  map: ShardMap,
  { id, number }: ShardEntry,
  identity: Identity | undefined,
): Error | undefined {
  const replace = map.fixed
    ? 'rebuildMap() with acceptDataLoss'
    : `replaceShard('${id}') on a router opened without it`;
  const remedy = `pass the right store, restore it or, if it is lost, call ${replace}`;
  if (!identity) {
    const message = `the store given as shard '${id}' has no identity, so it is another store or has lost its data; ${remedy}`;
    return new ShardError('SHARD_FOREIGN', message);
  }
  const isOurs = identity.storeId === map.storeId;
  if (isOurs && identity.shard === id) {
    return identity.number === number ? undefined : staleShard(id, 'was replaced since');
  }
  const owner = isOurs ? 'it' : `another sharded store, '${identity.name}'`;
  const message = `the store given as shard '${id}' of '${map.name}' is shard '${identity.shard}' (number ${identity.number}) of ${owner}; check the options name, map and shards, then ${remedy}`;
  return new ShardError('SHARD_FOREIGN', message);
}

/**
 * Returns an error if the records read from a store show that it is not the shard `entry`, or is an
 * old copy of it. Otherwise returns undefined.
 */
export function evidenceFault(
  map: ShardMap,
  entry: ShardEntry,
  { identity, seal, watermark }: Evidence,
  witnessed: number,
): Error | undefined {
  const fault = identityFault(map, entry, identity);
  if (fault) return fault;
  // The map has committed a piece to this shard that the store never received.
  if (seal < (entry.seal ?? 0)) return staleShard(entry.id, 'has received data since');
  // The watermark is a counter that routers advance in the shard first, and then copy elsewhere. A
  // store whose watermark is lower than a copy has therefore lost writes.
  const expected = Math.max(witnessed, entry.watermark ?? 0);
  if (watermark >= expected) return undefined;
  return staleShard(entry.id, `was written since (watermark ${watermark}, expected ${expected})`);
}

export function staleShard(id: string, change: string): Refusal {
  return new Refusal({
    kind: 'stale-data',
    node: id,
    message: `the store given as shard '${id}' is an old copy: the shard ${change}`,
    remedy: 'pass its current store, or call recover(), which lists what may be missing',
  });
}
