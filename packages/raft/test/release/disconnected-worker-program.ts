/** A primary that disconnects a worker with an open ring and group, and prints how that worker ends. */
import cluster from 'node:cluster';
import { MemoryFileSystem } from '@ds/storage/memory';
import { openProcessTransport, ProcessRelay } from '@ds/transport/processes';
import { openRaftMember } from '../../src/index.ts';
import { openRing } from '../../src/ring.ts';

if (cluster.isPrimary) {
  const worker = new ProcessRelay().add(cluster.fork());
  worker.on('message', (message) => message === 'ready' && worker.disconnect());
  worker.on('exit', (exitCode) => console.log(JSON.stringify({ exitCode })));
} else {
  const transport = await openProcessTransport({ self: 'a' });
  const files = { fileSystem: new MemoryFileSystem(), directory: 'ring' };
  await (await openRing({ ...files, members: ['a'], bootstrap: true, transport })).ready();
  const openMember = async (self: string) =>
    openRaftMember({
      ...files,
      directory: self,
      members: ['a', 'b'],
      bootstrap: true,
      transport: await openProcessTransport({ self, network: 'counter' }),
      initial: { count: 0 },
      execute: (state, by: number) => (state.count += by),
    });
  const [member] = await Promise.all([openMember('a'), openMember('b')]);
  await member.propose(1);
  process.send!('ready');
}
