/**
 * Runs the public suite http-cache-tests against the built gateway, and lists the required tests
 * that fail. The suite is downloaded into .ds/. Its own server binds all interfaces, so its handlers
 * are served on loopback here. See docs/cache.md.
 */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { openGateway } from '../../dist/index.js';

const VERSION = '0.4.5';
const MIN_REQUIRED = 147;
const CONCURRENT_TESTS = 50;
const home = new URL(`../../../../.ds/http-cache-tests-${VERSION}/`, import.meta.url);

if (!existsSync(new URL('package/cli.mjs', home))) {
  const run = (command, ...args) => execFileSync(command, args, { cwd: home });
  mkdirSync(home, { recursive: true });
  writeFileSync(new URL('package.json', home), '{}');
  // Installing the suite would also install its dependency on npm 6.
  run('npm', 'install', '--ignore-scripts', '--no-audit', 'node-fetch@2.7.0');
  run('npm', 'pack', '--silent', `http-cache-tests@${VERSION}`);
  run('tar', '-xzf', `http-cache-tests-${VERSION}.tgz`);
}

const load = (path) => import(new URL(`package/${path}.mjs`, home).href);
const handlers = new Map();
for (const name of ['config', 'test', 'state']) {
  handlers.set(name, (await load(`server/handle-${name}`)).default);
}
const origin = createServer((request, response) => {
  const [, name, ...segments] = request.url.split('?')[0].split('/');
  if (handlers.has(name)) handlers.get(name)(segments, request, response);
  else response.end();
});
await once(origin.listen(0, '127.0.0.1'), 'listening');

const gateway = await openGateway({
  // The suite breaks connections on purpose.
  onProblem() {},
  settings: {
    gateways: { edge: { listen: '127.0.0.1:0' } },
    services: { origin: [`http://127.0.0.1:${origin.address().port}`] },
    // The suite counts a retry as a failure.
    routes: { '/': { service: 'origin', public: true, cache: {}, attempts: 1, timeoutMs: 30_000 } },
  },
});
const { default: suites } = await load('tests/index');
const { runTests, getResults } = await load('client/runner');
await runTests(suites, createRequire(home)('node-fetch'), false, gateway.url, CONCURRENT_TESTS);
await gateway.close();
origin.close().closeAllConnections();

const results = getResults();
const tests = suites.flatMap((suite) => suite.tests).filter(({ id }) => id in results);
const byId = new Map(tests.map((test) => [test.id, test]));
/** As in the suite's own report, a test passes only if those that it depends on do. */
const passes = (id) => results[id] === true && (byId.get(id).depends_on ?? []).every(passes);

for (const kind of ['optimal', 'required']) {
  const ids = tests.filter((test) => (test.kind ?? 'required') === kind).map(({ id }) => id);
  const failed = ids.filter((id) => !passes(id));
  for (const id of failed) console.log(`  ${id}: ${results[id][1] ?? 'a prerequisite failed'}`);
  console.log(`${kind}: ${ids.length - failed.length} of ${ids.length}`);
  if (kind === 'required' && ids.length - failed.length < MIN_REQUIRED) process.exitCode = 1;
}
