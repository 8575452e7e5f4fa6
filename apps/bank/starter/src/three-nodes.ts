/** Runs three members on this machine. In production, run main.ts on each of three hosts. */
import { fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { adminToken } from './admin.ts';

const LOCAL = { a: 'ws://127.0.0.1:7100', b: 'ws://127.0.0.1:7101', c: 'ws://127.0.0.1:7102' };
const { MEMBERS = JSON.stringify(LOCAL), PORT = '3000' } = process.env;
const { ADMIN_PORT = PORT === '0' ? '0' : '8100' } = process.env;
const ADMIN_TOKEN = adminToken();
const KEY = randomBytes(32).toString('hex');

const names = Object.keys(JSON.parse(MEMBERS));
// The members share one disk here, so it shows whether they have run. On hosts, the operator says so.
const hasRun = names.every((name) => existsSync(`data/${name}`));
const flags = hasRun ? [] : ['--init'];

const children = names.map((SELF, index) => {
  // Port 0 lets the system choose.
  const own = (first: string): string => (first === '0' ? first : String(Number(first) + index));
  const ports = { PORT: own(PORT), ADMIN_PORT: own(ADMIN_PORT) };
  const env = { ...process.env, SELF, KEY, MEMBERS, ADMIN_TOKEN, ...ports };
  return fork(new URL('main.ts', import.meta.url), flags, { env }).on('exit', (code, signal) => {
    console.log(`${SELF} exited with ${signal ?? code}`);
    if (code) process.exitCode = code;
  });
});

for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.on(signal, () => {
    // On Windows, the console sends Ctrl-C to the members too, and `kill` would skip their cleanup.
    if (process.platform !== 'win32') for (const child of children) child.kill(signal);
  });
}
