/** A private npm registry on loopback, without an uplink. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import { SCRATCH } from '../../setup/workspace.mjs';
import { freePort } from '../../testing/free-port.ts';
import { run, TIMEOUT_MS, write } from './project.ts';

/** It is installed on demand, so that `npm test` does not pay for it. */
const VERSION = '6.10.4';
const HOME = join(SCRATCH, `verdaccio-${VERSION}`);

export interface Registry {
  readonly url: string;
  /** The environment with which npm may publish. */
  readonly credentials: Record<string, string>;
  close(): Promise<void>;
}

export async function startVerdaccio(directory: string): Promise<Registry> {
  if (!existsSync(join(HOME, 'installed'))) {
    write(HOME, 'package.json', JSON.stringify({ dependencies: { verdaccio: VERSION } }));
    await run(HOME, 'npm', 'install', '--ignore-scripts');
    write(HOME, 'installed', '');
  }
  const host = `127.0.0.1:${await freePort()}`;
  const settings = {
    storage: join(directory, 'storage'),
    packages: { '@ds/*': { access: '$all', publish: '$all' } },
    max_body_size: '100mb',
    web: { enable: false },
    log: { type: 'stdout', level: 'error' },
  };
  // JSON is YAML.
  const config = write(directory, 'config.yaml', JSON.stringify(settings));
  const args = [join(HOME, 'node_modules/verdaccio/bin/verdaccio'), '-c', config, '-l', host];
  const server = spawn(process.execPath, args, { stdio: ['ignore', 'inherit', 'inherit'] });
  const exited = once(server, 'exit');
  const url = `http://${host}/`;
  const isUp = async (): Promise<boolean> => {
    if (server.exitCode !== null) throw new Error(`Verdaccio exited with ${server.exitCode}`);
    return fetch(`${url}-/ping`).then(
      ({ ok }) => ok,
      () => false,
    );
  };
  await vi.waitUntil(isUp, { timeout: TIMEOUT_MS, interval: 200 });
  return {
    url,
    // npm refuses to publish without a token, although this registry needs none.
    credentials: { [`npm_config_//${host}/:_authToken`]: 'anonymous' },
    async close() {
      server.kill('SIGKILL');
      await exited;
    },
  };
}
