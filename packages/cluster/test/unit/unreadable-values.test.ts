/** A client with a token can write arbitrary bytes, which members must tolerate. */
import { systemClock } from '@ds/clock';
import { RaftClient } from '@ds/raft';
import { encodeCommand } from '@ds/raft/coordination';
import { MemoryFileSystem } from '@ds/storage/memory';
import { MemoryNetwork } from '@ds/transport/memory';
import { expect, it } from 'vitest';
import { RemoteClient } from '../../src/api/client/remote-client.ts';
import { openMember } from '../../src/api/embedded/open-member.ts';

it('an undecodable value crashes no reader and is returned as bytes', async () => {
  const memberNetwork = new MemoryNetwork();
  const clientNetwork = new MemoryNetwork();
  const member = await openMember({
    bootstrap: true,
    name: 'one',
    self: 'a',
    members: ['a'],
    clock: systemClock,
    transport: memberNetwork.join('a'),
    clientTransport: clientNetwork.join('a'),
    fileSystem: new MemoryFileSystem(),
    directory: 'data',
  });
  const client = new RemoteClient({
    servers: ['a'],
    transport: clientNetwork.join('client/1'),
    clock: systemClock,
    onProblem: () => {},
  });
  const stranger = new RaftClient({ servers: ['a'], transport: clientNetwork.join('client/2') });
  await member.put('first', 1);
  const watches = [member, client].map((one) => one.watch('')[Symbol.asyncIterator]());
  for (const watch of watches) expect((await watch.next()).value.key).toBe('first');

  for (const value of [Uint8Array.of(0, 0x7b), Uint8Array.of(), Uint8Array.of(9, 1)]) {
    await stranger.propose(encodeCommand({ kind: 'put', key: 'kodd', value }));
    for (const watch of watches) {
      expect((await watch.next()).value).toMatchObject({ key: 'odd', value });
    }
    for (const one of [member, client]) {
      expect(await one.get('odd')).toEqual(value);
      expect((await one.entries('odd')).map((entry) => entry.value)).toEqual([value]);
    }
  }
  // JSON, but nothing that a member would write.
  const text = (json: string) => Uint8Array.of(0, ...new TextEncoder().encode(json));
  for (const json of ['1e999', `${'['.repeat(200)}${']'.repeat(200)}`]) {
    const value = text(json);
    await stranger.propose(encodeCommand({ kind: 'put', key: 'kodd', value }));
    for (const watch of watches) {
      expect((await watch.next()).value).toMatchObject({ key: 'odd', value: JSON.parse(json) });
    }
    expect(await client.entries('odd')).toEqual(await member.entries('odd'));
  }
  // An earlier release forwards a client's write of the down members; the ring must ignore it.
  const earlier = new RaftClient({ servers: ['a'], transport: memberNetwork.join('b') });
  await earlier.propose(encodeCommand({ kind: 'put', key: 'away', value: text('1') }));
  earlier.close();
  await expect.poll(() => member.ring()?.ownerOf('x').node, { timeout: 20_000 }).toBe('a');
  stranger.close();
  await client.close();
  await member.close();
});
