/** Starts each member in a process of its own, with default options, and connects one client. */
import { fork } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { type ClusterHandle, connectCluster } from '@ds/cluster';
import { inFolder } from '../folder.ts';

async function freeAddress(): Promise<string> {
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const { port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  return `ws://127.0.0.1:${port}`;
}

export function withMembers(
  count: number,
  use: (client: ClusterHandle) => Promise<void>,
): Promise<void> {
  return inFolder(async (folder) => {
    const members: Record<string, string> = {};
    for (const name of 'abcde'.slice(0, count)) members[name] = await freeAddress();
    const shared = {
      name: 'bench',
      bootstrap: true,
      members,
      key: randomUUID(),
      token: randomUUID(),
    };
    // The bundler may put this file into a chunk, so the path is that of the running program.
    const program = join(process.argv[1]!, '../member.js');
    const children = Object.keys(members).map((self) =>
      fork(program, [JSON.stringify({ ...shared, self, directory: join(folder, self) })]),
    );
    try {
      await Promise.all(children.map((child) => once(child, 'message')));
      await using client = await connectCluster({ members, token: shared.token });
      await use(client);
    } finally {
      const running = children.filter(({ exitCode }) => exitCode === null);
      await Promise.all(running.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
    }
  });
}
