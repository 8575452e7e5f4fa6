/** A test can await a close without advancing its `ManualClock`, even if housekeeping is overdue. */
import { ManualClock } from '@ds/clock/memory';
import { counter } from '@ds/crdt/document';
import { Rooms } from '@ds/crdt/rooms';
import { HashRing } from '@ds/hashring';
import { openJournal } from '@ds/journal';
import { connectJournal, serveJournal } from '@ds/journal/remote';
import { openKv, textKv } from '@ds/kv';
import { openReplicatedObjects } from '@ds/objects';
import { openLeaderless } from '@ds/replication';
import { seededRandom } from '@ds/sim';
import { MemoryFileSystem, MemoryStore } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';

const nodes = ['a', 'b', 'c'];

function createHosts() {
  const clock = new ManualClock({ wallMs: 1e12 });
  const network = new MemoryNetwork({ clock });
  const hosts = nodes.map((id) => ({
    clock,
    random: seededRandom(1, id),
    transport: network.join(id),
  }));

  /** Advances the clock by 100 ms, within which `work` must settle. */
  async function drive<T>(work: Promise<T>): Promise<T> {
    for (let ms = 0; ms < 100; ms += 1) {
      await new Promise(setImmediate);
      clock.advance(1);
    }
    return work;
  }
  return { clock, hosts, drive };
}

it('a leaderless node that has started with a tombstone closes', async () => {
  const { hosts, drive } = createHosts();
  const shop = { cluster: 'shop', view: { epoch: 1, nodes } };
  const options = hosts.map((host) => ({ ...host, ...shop, store: new MemoryStore() }));
  const [first, ...others] = await drive(Promise.all(options.map((each) => openLeaderless(each))));
  await drive(textKv(first!).put('cart', 'milk'));
  await drive(textKv(first!).delete('cart'));
  await first!.close();

  const restarted = await drive(openLeaderless(options[0]!));
  expect(restarted.status()).toMatchObject({ state: 'ready', tombstones: 1, unavailable: [] });
  for (const node of [restarted, ...others]) await node.close();
});

it('a data node that has started with old garbage closes', async () => {
  const { clock, hosts, drive } = createHosts();
  await using kv = await openKv({ store: new MemoryStore(), clock });
  const shared = { kv, view: new HashRing({ epoch: 1, nodes }), directory: 'objects' };
  const options = hosts.map((host) => ({ ...host, ...shared, fileSystem: new MemoryFileSystem() }));
  const opened = await drive(Promise.all(options.map((each) => openReplicatedObjects(each))));
  await drive(opened[0]!.put('report', new Uint8Array(100_000)));
  await drive(opened[0]!.delete('report'));
  for (const node of opened) await node.close();

  clock.advance(86_400_000);
  const restarted = await drive(openReplicatedObjects(options[0]!));
  await expect(restarted.close()).resolves.toBeUndefined();
});

it('rooms on a remote journal close', async () => {
  const { clock, hosts, drive } = createHosts();
  await using stored = await openJournal({ store: new MemoryStore(), clock });
  const server = serveJournal({ clock, transport: hosts[0]!.transport, journal: stored });
  const journal = connectJournal({ ...hosts[1]!, to: 'a' });
  const rooms = new Rooms({ ...hosts[2]!, journal, access: () => 'write' });
  await drive(rooms.change('room', { count: counter() }, ({ count }) => count.add(1)));

  await expect(rooms.close()).resolves.toBeUndefined();
  await drive(journal.close());
  await server.close();
});
