/** Shard servers and routers, for the scenarios of a move and of a transaction. */
import { connectKv, type Entry, type Kv, openKv, serveKv } from '@ds/kv';
import { openSharded, type ShardedKv } from '@ds/shard';
import type { NodeEnvironment } from '@ds/sim';
import { routine } from '../labels.ts';
import { openStore, persist, poll } from '../machine.ts';
import type { Label } from '../recording.ts';

const TIMEOUT_MS = 1_000;

/** Serves a single-node store. Returns a getter of everything in it, including system keys. */
export async function serveShard(
  environment: NodeEnvironment,
): Promise<() => readonly Entry[] | undefined> {
  const { self, transport, clock, random } = environment;
  const kv = await openKv({ store: await openStore(environment), clock, random });
  serveKv(kv, { transport, name: self, clock, random });
  return poll(clock, async () => (await kv.range()).entries);
}

/** Opens a router over s1 and s2, and waits for them if they are down. */
export async function openRouter(
  { transport, clock, random }: NodeEnvironment,
  mapNode: string,
  splitAt: readonly string[] = [],
): Promise<ShardedKv> {
  const connect = (name: string): Promise<Kv> =>
    persist(clock, () =>
      connectKv({ transport, name, servers: [name], clock, random, timeoutMs: TIMEOUT_MS }),
    );
  const [s1, s2, own] = await Promise.all([
    connect('s1'),
    connect('s2'),
    mapNode === 's1' ? undefined : connect(mapNode),
  ]);
  const layout = { name: 'lab', map: own ?? s1, shards: { s1, s2 }, splitAt };
  return persist(clock, () => openSharded({ ...layout, clock, random, timeoutMs: 3 * TIMEOUT_MS }));
}

/** One key that a call reads or writes. */
export interface Access {
  readonly type: 'get' | 'put' | 'delete';
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

type Call = [id: number, request: [kind: number, ...unknown[]]];
type Result = [id: number, response: [isOk: boolean, body: unknown] | null];

/**
 * Labels the frames of `connectKv` (see docs/remote-protocol.md of `@ds/kv`) by the first access that
 * `describe` names. The others are routine, and so are their results.
 */
export function kvLabels(
  describe: (access: Access) => Label | undefined,
): (message: unknown, channel: string) => Label {
  const named = new Set<string>();
  return (message, channel) => {
    if (!channel.endsWith('/calls')) return routine('hello');
    const [tag, session, items = []] = message as [string, number, unknown[]?];
    const nameOf = (id: number): string => `${channel} ${session} ${id}`;
    if (tag === 'calls') {
      const labels = (items as Call[]).flatMap(([id, request]) => {
        const label = accessesOf(request).map(describe).find(Boolean);
        if (label) named.add(nameOf(id));
        return label ?? [];
      });
      return labels[0] ?? routine('bookkeeping');
    }
    const result = (items as Result[]).find(([id]) => named.has(nameOf(id)));
    if (result === undefined) return routine('reply');
    return result[1]?.[0] ? { text: 'ok', tone: 'good' } : { text: 'rejected', tone: 'bad' };
  };
}

function accessesOf([kind, ...fields]: Call[1]): Access[] {
  if (kind === 1) return [{ type: 'get', key: fields[4] as Uint8Array, value: null }];
  if (kind !== 3 && kind !== 8) return [];
  const writes = fields[5] as [Access['type'] | 'check', Uint8Array, Uint8Array | null][];
  return writes.flatMap(([type, key, value]) => (type === 'check' ? [] : [{ type, key, value }]));
}
