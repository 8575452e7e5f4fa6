import { Rendezvous } from '@ds/hashring';
import { openKv, scan } from '@ds/kv';
import type { SimDisk } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { digestAt, md5, outcome, pattern, textAt } from '../../src/conformance/context.ts';
import { openReplicatedObjects } from '../../src/index.ts';
import { Nodes, viewOf } from '../subjects.ts';

const THREE = ['a1', 'b1', 'c1'];
const FIVE = ['a1', 'a2', 'b1', 'b2', 'c1'];
/** For calls that must wait for an absent node. */
const IMPATIENT = { timeoutMs: 50 };

async function zonesOf(nodes: Nodes, key: string): Promise<string[]> {
  const chunks = (await nodes.at('a1').locate(key))!;
  return [
    ...new Set(
      chunks.map((chunk) =>
        chunk.nodes
          .map((id) => id[0])
          .sort()
          .join(''),
      ),
    ),
  ];
}

it('each chunk has a copy in every zone, and is read from the nearest', async () => {
  await using nodes = await Nodes.open(FIVE, { chunkBytes: 100 });
  await nodes.at('a1').put('k', pattern(950));
  expect(await zonesOf(nodes, 'k')).toEqual(['abc']);
  expect((await nodes.at('a1').locate('k'))!.at(-1)).toMatchObject({ start: 900, end: 950 });
  const calls = (): number[] => ['a1', 'a2', 'c1'].map((id) => nodes.disks.get(id)!.calls);
  const before = calls();
  expect(await digestAt(nodes.at('b1'), 'k')).toBe(md5(pattern(950)));
  expect(calls()).toEqual(before);
});

it('a put fails while only one zone can store it, and leaves nothing', async () => {
  await using nodes = await Nodes.open(FIVE);
  await nodes.stop('a1', 'b1', 'b2', 'c1');
  await nodes.start('a1', IMPATIENT);
  await expect(nodes.at('a1').put('k', 'x')).rejects.toThrow(/not all in one zone/);
  expect(await nodes.at('a1').head('k')).toBeUndefined();
  await nodes.at('a2').repair({ retentionMs: 0 });
  expect([...nodes.files('a1'), ...nodes.files('a2')]).toEqual([]);
});

it('a chunk that is corrupt on every node is read and rebuilt from their intact pieces', async () => {
  await using nodes = await Nodes.open(THREE);
  const body = pattern(600_000);
  await nodes.at('a1').put('k', body);
  for (const [id, position] of [
    ['a1', 100],
    ['b1', 590_000],
    ['c1', 200],
  ] as const) {
    nodes.disks.get(id)!.flipBit({ path: nodes.files(id)[0]!, position });
  }
  expect(await digestAt(nodes.at('a1'), 'k')).toBe(md5(body));
  const repaired = { damagedCopies: 3, createdCopies: 3, removedCopies: 3, lost: [] };
  expect(await nodes.at('b1').repair()).toMatchObject(repaired);
  expect(await nodes.at('b1').repair()).toMatchObject({ chunks: 1, damagedCopies: 0 });
});

it('an object without any copy is reported as lost, and returns with a disk', async () => {
  await using nodes = await Nodes.open(THREE);
  await nodes.at('a1').put('k', 'content');
  await nodes.stop(...THREE);
  const original = nodes.disks.get('c1')!;
  nodes.disks.clear();
  for (const id of THREE) await nodes.start(id);
  expect(await outcome(textAt(nodes.at('a1'), 'k'))).toBe('OBJECTS_CORRUPT');
  expect((await nodes.at('a1').repair()).lost).toEqual(['k']);

  await nodes.stop('c1');
  nodes.disks.set('c1', original);
  await nodes.start('c1');
  expect(await nodes.at('a1').repair()).toMatchObject({ lost: [], createdCopies: 2 });
  expect(await textAt(nodes.at('a1'), 'k')).toBe('content');
});

it('a node that missed a deletion removes its copy when it returns', async () => {
  await using nodes = await Nodes.open(THREE);
  await nodes.at('a1').put('k', 'x');
  await nodes.stop('c1');
  await nodes.at('a1').delete('k');
  const collect = () => nodes.at('a1').repair({ retentionMs: 0 });
  expect(await collect()).toMatchObject({
    removedCopies: 2,
    pendingGarbage: 1,
    unreachable: ['c1'],
  });
  expect(await (await nodes.start('c1')).get('k')).toBeUndefined();
  expect(await collect()).toMatchObject({ removedCopies: 1, pendingGarbage: 0, orphans: 0 });
});

it('a replaced version stays readable for retentionMs, and then fails the read', async () => {
  await using nodes = await Nodes.open(THREE);
  const store = nodes.at('a1');
  await store.put('k', 'old');
  const [early, late] = [(await store.get('k'))!, (await store.get('k'))!];
  await store.put('k', 'new');
  await store.repair();
  expect(await early.text()).toBe('old');
  await store.repair({ retentionMs: 0 });
  expect(await outcome(late.text())).toBe('OBJECTS_CHANGED');
});

it('a drained node loses its copies only after others have them', async () => {
  await using nodes = await Nodes.open(FIVE, { chunkBytes: 10 });
  await nodes.at('a1').put('k', pattern(200));
  const drained = nodes.view.nodes.map((node) => ({ ...node, weight: node.id === 'b1' ? 0 : 1 }));
  nodes.view = new Rendezvous({ epoch: 2, nodes: drained });
  const held = nodes.files('b1');
  const { capacityBytes } = nodes.disks.get('b2')!.status();
  for (const id of ['a1', 'a2', 'b2']) nodes.disks.get(id)!.configure({ capacityBytes: 1 });
  await nodes.at('a1').repair();
  expect(nodes.files('b1')).toEqual(held);

  for (const disk of nodes.disks.values()) disk.configure({ capacityBytes });
  expect(await nodes.at('a1').repair()).toMatchObject({
    createdCopies: held.length,
    underReplicated: 0,
  });
  expect([nodes.files('b1'), await zonesOf(nodes, 'k')]).toEqual([[], ['abc']]);
});

it('an old backup of the name node erases no newer object', async () => {
  await using nodes = await Nodes.open(THREE);
  const [current, old] = [nodes.kv, await openKv({ store: new MemoryStore() })];
  for await (const { key, value } of scan(current)) await old.put(key, value);
  await nodes.at('a1').put('k', 'newer');
  const restartOn = async (kv: typeof current): Promise<void> => {
    await nodes.stop(...THREE);
    nodes.kv = kv;
    for (const id of THREE) await nodes.start(id);
  };
  await restartOn(old);
  expect(await nodes.at('a1').repair({ retentionMs: 0 })).toMatchObject({
    orphans: 3,
    removedCopies: 0,
  });
  await restartOn(current);
  expect(await textAt(nodes.at('a1'), 'k')).toBe('newer');
  await restartOn(old);
  expect(await nodes.at('a1').repair({ removeOrphans: true })).toMatchObject({ removedCopies: 3 });
});

/** Returns a function that restarts the nodes on a `Kv` with today's records. */
async function backUp(nodes: Nodes): Promise<() => Promise<void>> {
  const { entries } = await nodes.kv.range();
  return async () => {
    await nodes.stop(...THREE);
    nodes.kv = await openKv({ store: new MemoryStore() });
    for (const { key, value } of entries) await nodes.kv.put(key, value);
    for (const id of THREE) await nodes.start(id);
  };
}

async function replaceDisk(nodes: Nodes, id: string, disk?: SimDisk): Promise<void> {
  await nodes.stop(id);
  if (disk) nodes.disks.set(id, disk);
  else nodes.disks.delete(id);
  await nodes.start(id);
}

it('a restored name node reads and adopts the copies that repair has made since', async () => {
  await using nodes = await Nodes.open(THREE);
  await nodes.at('a1').put('k', 'content');
  const restore = await backUp(nodes);
  for (const id of THREE) {
    await replaceDisk(nodes, id);
    await nodes.at(id).repair();
  }
  await restore();
  expect(await textAt(nodes.at('a1'), 'k')).toBe('content');
  const adopted = { adoptedCopies: 3, createdCopies: 0, removedCopies: 0, lost: [] };
  expect(await nodes.at('a1').repair({ scrub: false })).toMatchObject(adopted);
  expect(await nodes.at('a1').repair()).toMatchObject({ adoptedCopies: 0, damagedCopies: 0 });
});

it('a superseded copy that is the last one is kept until it has been replaced', async () => {
  await using nodes = await Nodes.open(THREE);
  await nodes.at('a1').put('k', 'content');
  const oldest = nodes.disks.get('c1')!;
  await replaceDisk(nodes, 'c1');
  await nodes.at('a1').repair();
  for (const id of THREE) await replaceDisk(nodes, id, id === 'c1' ? oldest : undefined);

  const { capacityBytes } = oldest.status();
  for (const disk of nodes.disks.values()) disk.configure({ capacityBytes: 1 });
  expect(await nodes.at('a1').repair()).toMatchObject({ lost: [], removedCopies: 0 });
  expect(await textAt(nodes.at('a1'), 'k')).toBe('content');
  for (const disk of nodes.disks.values()) disk.configure({ capacityBytes });
  expect(await nodes.at('a1').repair()).toMatchObject({ createdCopies: 3, removedCopies: 1 });
});

it('an object is not reported as lost while a node that may have it is away', async () => {
  await using nodes = await Nodes.open(THREE, { replicas: 1 });
  await nodes.at('a1').put('k', 'content');
  const holder = (await nodes.at('a1').locate('k'))![0]!.nodes[0]!;
  const away = THREE.find((id) => id !== holder)!;
  await replaceDisk(nodes, holder);
  await nodes.stop(away);
  expect(await nodes.at(holder).repair()).toMatchObject({ lost: [], underReplicated: 1 });
  await nodes.start(away);
  expect((await nodes.at(holder).repair()).lost).toEqual(['k']);
});

it('a directory is rejected beside an empty Kv, another store, or on another node', async () => {
  await using nodes = await Nodes.open(THREE);
  await using other = await Nodes.open(['a1']);
  const own = nodes.kv;
  await nodes.stop('a1');
  nodes.kv = await openKv({ store: new MemoryStore() });
  await expect(nodes.start('a1')).rejects.toThrow(/the Kv has none/);
  expect((await nodes.kv.range()).entries).toEqual([]);
  nodes.kv = other.kv;
  expect(await outcome(nodes.start('a1'))).toBe('OBJECTS_FOREIGN');
  nodes.kv = own;
  nodes.disks.set('d1', nodes.disks.get('a1')!);
  await expect(nodes.start('d1')).rejects.toThrow(/chunks of node a1/);
  expect(await outcome(nodes.start('a1'))).toBe('ok');
});

it('a client needs no directory, and the data nodes of another store reject it', async () => {
  await using nodes = await Nodes.open(THREE);
  const options = { view: viewOf(THREE), kv: nodes.kv };
  await using client = await openReplicatedObjects({
    ...options,
    transport: nodes.network.join('x'),
  });
  await client.put('k', 'from a client');
  expect(await textAt(nodes.at('c1'), 'k')).toBe('from a client');

  const kv = await openKv({ store: new MemoryStore() });
  await using stranger = await openReplicatedObjects({
    ...options,
    kv,
    transport: nodes.network.join('y'),
  });
  await expect(stranger.put('k', 'x')).rejects.toThrow(/belongs to store/);
  expect(await stranger.repair({ removeOrphans: true })).toMatchObject({ removedCopies: 0 });
});

it('a key that the Kv cannot hold is rejected before anything is written', async () => {
  await using nodes = await Nodes.open(THREE);
  const store = nodes.at('a1');
  const longest = 'k'.repeat(nodes.kv.guarantees.maxKeyBytes - 'objects/default/o/'.length);
  await store.put(longest, '');
  await expect(store.put(`${longest}k`, 'x')).rejects.toThrow(`allows ${longest.length}`);
  expect(nodes.files('a1')).toEqual([]);
  expect((await store.list({ prefix: longest })).objects).toHaveLength(1);
  expect((await store.list({ after: longest })).objects).toHaveLength(0);
  expect((await store.list({ prefix: `${longest}k` })).objects).toHaveLength(0);
});
