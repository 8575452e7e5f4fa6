/** Shard servers and routers, for the scenarios of a move and of a transaction. */
import { connectKv, type Entry, type Kv, openKv, serveKv } from '@ds/kv';
import { openSharded, type ShardedKv } from '@ds/shard';
import type { NodeEnvironment } from '@ds/sim';
import { routine } from '../labels.ts';
import { openStore, persist, poll } from '../machine.ts';
import type { Field, Label } from '../recording.ts';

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

/** How a scenario words the accesses of its messages. */
export interface Wording {
  /** Undefined for a routine access. */
  describe(access: Access): Label | undefined;
  /** Names a key, which may be binary if it belongs to the protocol. */
  printKey(key: Uint8Array): string;
  printValue(key: Uint8Array, value: Uint8Array): string;
}

type Call = [id: number, request: [kind: number, ...unknown[]]];
type Result = [id: number, response: [isOk: boolean, body: unknown] | null];

/**
 * Labels the frames of `connectKv` (see docs/remote-protocol.md of `@ds/kv`) by the first access that
 * the scenario describes. The others are routine, and so are their results.
 */
export function kvLabels(wording: Wording): (message: unknown, channel: string) => Label {
  const { describe, printKey, printValue } = wording;
  const sent = new Map<string, readonly Access[]>();
  const labelOf = (accesses: readonly Access[]) => accesses.map(describe).find(Boolean);
  const print = (key: Uint8Array, value: Uint8Array | null): string =>
    printKey(key) + (value ? `: ${printValue(key, value)}` : '');

  function fieldsOfCall(accesses: readonly Access[]): Field[] {
    if (accesses.length === 0) return [['scan', 'a range of keys']];
    return accesses.map(({ type, key, value }) => [type, print(key, value)]);
  }

  function fieldOfResult([first]: readonly Access[], response: Result[1]): Field {
    const [isOk, body] = response ?? [false, ['no response']];
    if (!isOk) return ['error', `${(body as unknown[])[0]}`];
    if (first === undefined) return ['scanned', 'a range of keys'];
    if (first.type !== 'get') return ['written', printKey(first.key)];
    const entry = body as [key: Uint8Array, value: Uint8Array] | null;
    return entry ? ['found', print(first.key, entry[1])] : ['absent', printKey(first.key)];
  }

  return (message, channel) => {
    if (!channel.endsWith('/calls')) {
      return { ...routine('hello'), meaning: 'A client and a store open a session.' };
    }
    const [tag, session, items = []] = message as [string, number, unknown[]?];
    if (tag === 'reset') return routine('unknown session');
    const nameOf = (id: number): string => `${channel} ${session} ${id}`;
    if (tag === 'calls') {
      const calls = (items as Call[]).map(([id, request]) => {
        const accesses = accessesOf(request);
        sent.set(nameOf(id), accesses);
        return accesses;
      });
      const label = labelOf(calls.flat()) ?? routine('bookkeeping');
      return { ...label, fields: calls.flatMap(fieldsOfCall) };
    }

    const results = (items as Result[]).map(([id, response]) => {
      return { accesses: sent.get(nameOf(id)) ?? [], response };
    });
    const fields = results.map(({ accesses, response }) => fieldOfResult(accesses, response));
    const named = results.find(({ accesses }) => labelOf(accesses));
    if (named === undefined) return { ...routine('reply'), fields };
    const meaning = `The answer to "${labelOf(named.accesses)!.text}".`;
    if (named.response?.[0]) return { text: 'ok', tone: 'good', meaning, fields };
    return { text: 'rejected', tone: 'bad', meaning, fields };
  };
}

function accessesOf([kind, ...fields]: Call[1]): Access[] {
  if (kind === 1) return [{ type: 'get', key: fields[4] as Uint8Array, value: null }];
  if (kind !== 3 && kind !== 8) return [];
  const writes = fields[5] as [Access['type'] | 'check', Uint8Array, Uint8Array | null][];
  return writes.flatMap(([type, key, value]) => (type === 'check' ? [] : [{ type, key, value }]));
}
