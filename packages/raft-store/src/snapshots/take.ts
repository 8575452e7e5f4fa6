/**
 * A member's side of `store.snapshot()`. It takes a cut (coordinator/cut.ts), in which the snapshot
 * of each shard is a pin on its leader (replica/pins.ts), and tells the holder where the pins are.
 * A client leaves this to a member, because a barrier holds back every writer of the store.
 */
import { orAborted } from '@ds/internal';
import { KvError } from '@ds/kv';
import { takeCut } from '../coordinator/cut.ts';
import type { Router } from '../coordinator/router.ts';
import { utf8 } from '../format/codec.ts';
import type { Reply, RequestKind } from '../format/messages.ts';
import {
  decodePin,
  encodeJson,
  type Pin,
  type SnapshotPins,
  type SnapshotRequest,
} from '../format/snapshots.ts';

export async function takeSnapshot(
  router: Router,
  { lifetimeMs }: SnapshotRequest,
  signal: AbortSignal,
): Promise<SnapshotPins> {
  async function snapshotOf(
    shard: number,
    until: AbortSignal,
  ): Promise<Pin & { close(): Promise<void> }> {
    const request = encodeJson({ id: router.newTransactionId(), lifetimeMs });
    const pinning = router
      .route(shard)
      .link.request('pin', request, router.begin().deadlineMs)
      .then(decodePin);
    const close = async (): Promise<void> => {
      // If this is lost, the lease ends the pin.
      void Promise.allSettled([pinning.then((pin) => unpin(router, shard, pin))]);
    };
    try {
      return { ...(await orAborted(pinning, until)), close };
    } catch (error) {
      await close();
      throw error;
    }
  }

  const { snapshots, layout } = (await takeCut([{ router, snapshotOf }], signal)).stores[0]!;
  // During an alteration, the shards may have different configurations. The snapshot offers only
  // the indexes that are ready on all of them.
  const configs = snapshots.map(({ config }) => config);
  const isEverywhere = (id: number): boolean =>
    configs.every(({ indexes }) => indexes.some((index) => index.id === id && index.isReady));
  if (configs.some((config) => config.layout.epoch !== layout.epoch || config.previous)) {
    await Promise.all(snapshots.map((pin) => pin.close()));
    throw new KvError('KV_UNAVAILABLE', `store '${router.name}' is being resharded; try again`);
  }
  return {
    pins: snapshots.map(({ id, member }) => ({ id, member })),
    config: { ...configs[0]!, indexes: configs[0]!.indexes.filter(({ id }) => isEverywhere(id)) },
    timeMs: Math.max(...snapshots.map(({ timeMs }) => timeMs)),
  };
}

/**
 * One request to the replica on `member`, whether or not it leads. Never rejects.
 * @param isRelayed whether it is a client's request
 */
export function askReplica(
  { network }: Router,
  shard: number,
  member: string,
  kind: RequestKind,
  body: Uint8Array,
  isRelayed = false,
): Promise<Reply> {
  if (member !== network.self) return network.send(member, shard, kind, body, isRelayed);
  const absent = {
    status: 'redirect',
    leader: null,
    body: utf8('the replica is not serving'),
  } as const;
  return network.directory.local(shard)?.handle(kind, body, !isRelayed) ?? Promise.resolve(absent);
}

export function unpin(
  router: Router,
  shard: number,
  pin: Pick<Pin, 'id' | 'member'>,
): Promise<Reply> {
  return askReplica(router, shard, pin.member, 'unpin', utf8(pin.id));
}
