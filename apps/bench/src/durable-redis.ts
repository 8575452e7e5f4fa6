/** A private Redis on a Unix socket, which syncs its append-only file before it answers. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { inFolder } from './folder.ts';

export interface DurableRedis {
  /** The path of the socket. */
  readonly path: string;
  readonly version: string;
}

/** Stops the server and removes its data when `use` has settled. */
export function withDurableRedis(use: (redis: DurableRedis) => Promise<void>): Promise<void> {
  return inFolder(async (folder) => {
    const banner = String(execFileSync('redis-server', ['--version']));
    const [, version = ''] = /v=(\S+)/.exec(banner) ?? [];
    const path = join(folder, 'redis.sock');
    const settings = ['--port', '0', '--unixsocket', path, '--dir', folder, '--save', ''];
    const durable = ['--appendonly', 'yes', '--appendfsync', 'always'];
    const server = spawn('redis-server', [...settings, ...durable], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const ended = once(server, 'exit');
    // An uncaught error in a client skips the `finally` block.
    process.once('exit', () => server.kill());
    try {
      for await (const line of server.stdout) if (String(line).includes('eady to accept')) break;
      await use({ path, version });
    } finally {
      server.kill();
      await ended;
    }
  });
}
