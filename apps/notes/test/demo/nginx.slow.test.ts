/** Two users in Chromium behind an nginx that has only `proxy_pass`, and so blocks WebSockets. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '@ds/demo';
import { requireChromium } from '@ds/demo/built';
import { type Browser, chromium } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { agreement, BrowserUser, until } from '../../src/demo/browser-user.ts';
import { openNotes } from '../../src/open-notes.ts';
import { buildDemo } from '../support/built-demo.ts';

const NGINX = '/usr/sbin/nginx';

if (!existsSync(NGINX) && process.env.CI === 'true') throw new Error(`install ${NGINX}`);

/** Everything is at its default, except for the paths of nginx's own files. */
function configuration(servers: readonly string[]): string {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'];
  return `daemon off; pid nginx.pid; events {}
    http {
      access_log off;
      ${paths.map((name) => `${name}_temp_path ${name};`).join(' ')}
      ${servers.join('\n')}
    }`;
}

describe.skipIf(requireChromium() === undefined || !existsSync(NGINX))('behind nginx', () => {
  const closers: (() => unknown)[] = [];
  const complaints: unknown[] = [];
  const complain = (complaint: unknown): void => void complaints.push(complaint);
  const urls: Record<string, string> = {};
  let browser: Browser;

  beforeAll(async () => {
    const directory = mkdtempSync(join(tmpdir(), 'ds-notes-nginx-'));
    closers.push(() => rmSync(directory, { recursive: true, force: true }));
    // Started by root, the workers of nginx run as another user.
    chmodSync(directory, 0o755);
    const built = await buildDemo();
    closers.push(() => built.remove());
    const webDirectory = join(built.directory, 'web');
    const serverProgram = join(built.directory, 'server.js');
    const notes = await openNotes({ directory, webDirectory, serverProgram, onFailure: complain });
    closers.push(() => notes.close());

    const ports = await freePorts(2);
    const extras = { sse: '', polling: 'proxy_ignore_headers X-Accel-Buffering;' };
    const servers = Object.entries(extras).map(([carrier, extra], index) => {
      urls[carrier] = `http://127.0.0.1:${ports[index]}/`;
      const location = `location / { proxy_pass ${notes.url}; ${extra} }`;
      return `server { listen 127.0.0.1:${ports[index]}; ${location} }`;
    });
    writeFileSync(join(directory, 'nginx.conf'), configuration(servers));
    const args = ['-p', directory, '-c', 'nginx.conf', '-e', 'error.log'];
    const nginx = spawn(NGINX, args, { stdio: 'inherit' });
    const exited = once(nginx, 'exit');
    closers.push(() => nginx.kill() && exited);
    await until('nginx listens', () => fetch(urls.sse!).then(Boolean, () => false));

    browser = await chromium.launch({
      executablePath: requireChromium()!,
      args: ['--no-sandbox', '--disable-background-networking', '--disable-gpu'],
    });
    closers.push(() => browser.close());
  });

  afterAll(async () => {
    for (const close of closers.reverse()) await close();
  });

  it('users converge over server-sent events, and over long polling if it buffers, and after a kill', async () => {
    const visit = async (name: string, carrier: string): Promise<BrowserUser> => {
      const user = await BrowserUser.visit(browser, { url: urls[carrier]!, name, complain });
      user.page.context().on('request', (request) => {
        const [action] = request.headers()['ds-request']?.split(' ') ?? [];
        if (action !== undefined) actions.add(`${name} ${action}`);
      });
      return user;
    };
    const actions = new Set<string>();
    const [ada, ben] = [await visit('Ada', 'sse'), await visit('Ben', 'polling')];
    await ada.begin('Dinner\nbread');
    await ben.follow(ada);
    await agreement([ada, ben], 'bread');

    await ada.goOffline();
    await Promise.all([ada.write('\ntomatoes'), ben.write('\nolives')]);
    await ada.goOnline();
    await agreement([ada, ben], 'tomatoes', 'olives');
    await Promise.all([ben.killServer(), ben.write('\nwine')]);
    await agreement([ada, ben], 'wine');
    await Promise.all([ada.isSaved(), ben.isSaved()]);
    expect([...actions]).toEqual(expect.arrayContaining(['Ada send', 'Ben send', 'Ben poll']));
    expect(actions).not.toContain('Ada poll');
    expect(complaints).toEqual([]);
  });
});
