/** The headers that real clients send for every user must not make their requests personal. */
import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { backend, open, settingsFor } from '../support/fixtures.ts';
import { CHROMIUM, CURL } from '../support/http2-clients.ts';
import { tlsGateways } from '../support/protocols.ts';

const run = promisify(execFile);
const isMissing = ![CHROMIUM, CURL].every(existsSync) && process.env.CI !== 'true';
const PAGE = '<p>news</p><script src="/app.js"></script><img src="/logo.png">';

/** A new profile for each visit, so that the browser's own cache is empty. */
function visit(url: string) {
  const profile = mkdtempSync(join(tmpdir(), 'ds-gateway-browser-'));
  onTestFinished(() => rmSync(profile, { recursive: true, force: true, maxRetries: 5 }));
  const flags = ['--headless', '--no-sandbox', '--ignore-certificate-errors', '--dump-dom'];
  const offline = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost';
  return run(CHROMIUM, [...flags, offline, `--user-data-dir=${profile}`, url]);
}

it.skipIf(isMissing).each([
  ['curl', (url: string) => run(CURL, ['--insecure', '--compressed', url]), ['/']],
  ['Chromium', visit, ['/', '/app.js', '/logo.png']],
])(
  'a page with only max-age is cached for %s',
  async (_, get, paths) => {
    const asked: string[] = [];
    const origin = await backend((request, response) => {
      if (request.url !== '/favicon.ico') asked.push(request.url!);
      response.writeHead(200, { 'cache-control': 'max-age=600', 'content-type': 'text/html' });
      response.end(request.url === '/' ? PAGE : '');
    });
    const routes = { '/': { service: 'shop', public: true, cache: {} } };
    const shop = { backends: [origin], healthCheck: false } as const;
    const { url } = await open(settingsFor(shop, {}, { routes, gateways: tlsGateways() }));

    for (let visits = 0; visits < 2; visits += 1) expect((await get(url)).stdout).toContain('news');
    expect(asked.sort()).toEqual(paths);
  },
  120_000,
);
