/** A cluster with a store, a queue and an object store, under the tools that load modules their own way. */
import { readFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { transform } from 'esbuild';
import { afterAll, beforeAll, beforeEach, expect, it, vi } from 'vitest';
import { capture } from '../../setup/child.mjs';
import { ROOT } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { freePort } from '../../testing/free-port.ts';
import { testFrameworks } from './frameworks.ts';
import { attempt, node, TIMEOUT_MS, temporaryDirectory, unavailable, write } from './project.ts';
import { testTabStores } from './tab-store-pages.ts';
import { createWorkspace, installTools, removeWorkspace, start, tool } from './toolchain.ts';

const PATIENT = { timeout: 240_000, interval: 250 };
const SECRETS = { KEY: 'k'.repeat(32), TOKEN: 't'.repeat(32) };

const IMPORTS = {
  '@ds/cluster': '{ connectCluster, openCluster }',
  '@ds/cluster/admin': '{ backupStores, verifyBackup }',
  '@ds/cluster/services': '{ openQueue }',
};
const ESM = Object.entries(IMPORTS)
  .map(([from, names]) => `import ${names} from '${from}';\n`)
  .join('');
const COMMONJS = Object.entries(IMPORTS)
  .map(([from, names]) => `const ${names} = require('${from}');\n`)
  .join('');

/** Defines `open`, which resolves with a function that uses the store, the queue and the objects. */
function application(port: number, edition = 'first'): string {
  return `
const members = { a: 'ws://127.0.0.1:${port}' };
const [key, token] = ${JSON.stringify(Object.values(SECRETS))};
async function open() {
  const cluster = await openCluster({ name: 'app', directory: 'data', members, bootstrap: true, key, token });
  const notes = await cluster.store('notes', { topology: 'raft' }, { encoding: 'json' });
  const files = await cluster.objects('files');
  const jobs = await openQueue(cluster, 'jobs', { retentionMs: 60000 });
  jobs.work(() => '${edition}');
  async function visit() {
    const visits = await notes.transaction(async (tx) => {
      const count = ((await tx.get('visits'))?.count ?? 0) + 1;
      await tx.put('visits', structuredClone({ count }));
      return count;
    });
    const { result } = await jobs.waitFor(await jobs.add(structuredClone({ visits })));
    await files.put('last', Buffer.from(result));
    return { visits, edition: await (await files.get('last')).text() };
  }
  return { cluster, visit };
}
`;
}

/** Defines `main`, which also uses the parts that are loaded on demand. */
const MAIN = `
async function main() {
  const { cluster, visit } = await open();
  const client = await connectCluster({ members, token });
  try {
    const { edition } = await visit();
    const notes = await client.store('notes', undefined, { encoding: 'json' });
    const { objectStores } = await verifyBackup(backupStores(cluster));
    return [edition, (await notes.get('visits')).value.count, objectStores[0].objects].join();
  } finally {
    await client.close();
    await cluster.close();
  }
}
`;
const PRINT = 'main().then(console.log);';
const OFFLINE = `
const { fetch } = globalThis;
globalThis.fetch = async (input, options) => {
  const { hostname } = new URL(input.url ?? input);
  if (!['127.0.0.1', 'localhost'].includes(hostname)) throw new Error('the test is offline');
  return fetch(input, options);
};`;
const RESULT = 'first,1,1';

/** PM2 keeps sockets there, whose paths must be short. */
const temporaryHome = temporaryDirectory();
let workspace: string;
let failure: string | undefined;
let project: string;
let port: number;
let httpPort: number;

beforeAll(async () => {
  failure = await installTools();
  if (failure === undefined) workspace = createWorkspace();
}, TIMEOUT_MS);
afterAll(() => workspace && removeWorkspace(workspace));

beforeEach(async (context) => {
  if (failure !== undefined) unavailable(context, `the tools cannot be installed: ${failure}`);
  project = join(workspace, `project${context.task.id}`);
  write(project, 'package.json', '{ "private": true }');
  [port, httpPort] = [await freePort(), await freePort()];
});

/** Each request has a connection of its own, so that workers take turns. */
function request(path = '/'): Promise<string> {
  return new Promise((resolve, reject) => {
    const options = { host: '127.0.0.1', port: httpPort, path, agent: false };
    get(options, (response) => resolve(text(response))).on('error', reject);
  });
}

it('works from CommonJS', async () => {
  write(project, 'main.cjs', COMMONJS + application(port) + MAIN + PRINT);
  expect((await node(project, 'main.cjs')).trim()).toBe(RESULT);
});

it("works under Jest's default settings", async () => {
  const test = `test('the cluster', async () => expect(await main()).toBe('${RESULT}'), ${TIMEOUT_MS});`;
  write(project, 'cluster.test.js', COMMONJS + application(port) + MAIN + test);
  // Jest's promises belong to another realm than those of Node.
  const helpers = readFileSync(new URL('runtime-saga-helpers.mjs', import.meta.url), 'utf8');
  const { code } = await transform(`${helpers}test('helpers', checkHelpers, ${TIMEOUT_MS});`, {
    format: 'cjs',
  });
  write(project, 'saga.test.js', code);
  await node(
    project,
    tool('jest/bin/jest.js'),
    '--no-watchman',
    `--cacheDirectory=${project}/cache`,
  );
});

it('importing the services leaves no handle that Jest would report as open', async () => {
  const program = `
const open = new Map();
const init = (id, type) => type.startsWith('ds:') && open.set(id, type);
require('node:async_hooks').createHook({ init, destroy: (id) => open.delete(id) }).enable();
${COMMONJS}
process.once('beforeExit', () => setImmediate(() => console.log(JSON.stringify([...open.values()]))));`;
  expect((await node(project, write(project, 'main.cjs', program))).trim()).toBe('[]');
});

it('works under Vitest with jsdom, whose Uint8Array is not that of Node', async () => {
  const test = `test('the cluster', async () => {
  expect(Buffer.alloc(1)).not.toBeInstanceOf(Uint8Array);
  expect(await main()).toBe('${RESULT}');
}, ${TIMEOUT_MS});`;
  write(project, 'cluster.test.mjs', ESM + application(port) + MAIN + test);
  write(
    project,
    'vitest.config.mjs',
    "export default { test: { environment: 'jsdom', globals: true } };",
  );
  await node(project, tool('vitest/vitest.mjs'), 'run');
});

it.for([
  ['esm', 'out.mjs'],
  ['cjs', 'out.cjs'],
])('works in a minified esbuild bundle of the format %s', async ([format, outfile]) => {
  write(project, 'main.mjs', ESM + application(port) + MAIN + PRINT);
  const options = {
    entryPoints: ['main.mjs'],
    bundle: true,
    minify: true,
    platform: 'node',
    format,
    outfile,
  };
  await node(project, '-e', `require('esbuild').buildSync(${JSON.stringify(options)})`);
  expect((await node(project, outfile!)).trim()).toBe(RESULT);
});

it('the ESM and CommonJS copies of a package accept the objects of each other', async () => {
  const program = `
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
const both = async (name) => [await import(name), createRequire(import.meta.url)(name)];
{
  const [a, b] = await both('@ds/cluster');
  const cluster = await a.openCluster({ name: 'app', directory: 'data' });
  assert.equal(await b.openCluster({ name: 'app', directory: 'data' }), cluster);
  const [, { openQueue }] = await both('@ds/cluster/services');
  await (await openQueue(cluster, 'jobs')).add(1);
  const [, { backupStores, verifyBackup }] = await both('@ds/cluster/admin');
  assert.deepEqual((await verifyBackup(backupStores(cluster))).stores, []);
  await assert.rejects(cluster.store('absent'), b.ClusterError);
  await cluster.close();
}
{
  const [a, b] = await both('@ds/kv');
  const store = new (await import('@ds/storage/memory')).MemoryStore();
  const kv = await a.openKv({ store });
  await assert.rejects(b.openKv({ store }));
  const [bookmark, merged] = [new b.Bookmark(), new a.Bookmark()];
  await kv.put('key', 'value', { bookmark });
  merged.merge(bookmark);
  assert.equal(String(merged), String(bookmark));
  await kv.close();
}
{
  const [a, b] = await both('@ds/clock');
  const vector = ({ VersionVector }, count) => VersionVector.from([['x', count]]);
  const makers = [
    vector,
    (copy, count) => new copy.CausalContext(vector(b, count)),
    (copy, count) => copy.DottedVersionVector.write('x', vector(b, count)),
    (copy, count) => copy.SiblingSet.empty().write('x', 'value', vector(b, count - 1)),
  ];
  for (const make of makers.slice(0, 3)) assert.equal(make(a, 1).compare(make(b, 2)), 'before');
  assert.equal(makers[3](a, 1).compare(makers[3](b, 1)), 'equal');
  assert.equal(a.IntervalTreeClock.seed().compare(b.IntervalTreeClock.seed()), 'equal');
  assert.ok(vector(a, 1).merge(vector(b, 2)));
}
{
  const [a, b] = await both('@ds/hashring');
  assert.equal(a.preferenceList(new b.HashRing({ epoch: 1, nodes: ['x', 'y'] }), 'key', 2).length, 2);
}
{
  const [a, b] = await both('@ds/resilience');
  assert.equal(await a.retry(() => 1, { attempts: 2, budget: new b.RetryBudget(), backoff: new b.Backoff() }), 1);
}
`;
  await node(project, write(project, 'main.mjs', program));
});

/** Edits the application twice, and expects the new code to run on the same data each time. */
async function expectReloads(
  writeEdition: (edition: string) => void,
  serve: () => () => string,
  paths: string[],
): Promise<void> {
  writeEdition('first');
  const output = serve();
  let last = 0;
  for (const edition of ['first', 'second', 'third']) {
    if (edition !== 'first') writeEdition(edition);
    await vi.waitFor(
      async () => expect(await request(paths[0]), output()).toContain(`"${edition}"`),
      PATIENT,
    );
    for (const path of [...paths, ...paths]) {
      const answer = JSON.parse(await request(path));
      expect(answer.edition).toBe(edition);
      expect(answer.visits).toBeGreaterThan(last);
      last = answer.visits;
    }
  }
  expect(output()).not.toContain('STORAGE_LOCKED');
}

it("works through reloads of Vite's dev server", async () => {
  const config = `
export default {
  server: { host: '127.0.0.1', port: ${httpPort}, strictPort: true, watch: { ignored: ['**/data/**'] } },
  plugins: [{
    name: 'application',
    configureServer(server) {
      server.middlewares.use((request, response, next) => {
        server.ssrLoadModule('/app.js').then(({ visit }) => visit()).then((answer) => response.end(JSON.stringify(answer)), next);
      });
    },
  }],
};`;
  write(project, 'vite.config.mjs', config);
  await expectReloads(
    (edition) =>
      write(
        project,
        'app.js',
        `${ESM}${application(port, edition)}export const { visit } = await open();`,
      ),
    () => start(project, [tool('vite/bin/vite.js')]),
    ['/'],
  );
});

/** Writes the settings of Next.js, and returns its environment variables. */
function configureNext(settings: object = {}): { NODE_OPTIONS: string } {
  // The links to third-party packages lead to the repository's store.
  const config = { turbopack: { root: ROOT }, experimental: { cpus: 1 }, ...settings };
  write(project, 'next.config.js', `module.exports = ${JSON.stringify(config)};`);
  // Next.js would ask the registry for a newer version.
  return { NODE_OPTIONS: `--require ${JSON.stringify(write(project, 'offline.cjs', OFFLINE))}` };
}

testTabStores(() => ({ project, httpPort, configureNext }));

it("works through reloads of Next.js's dev server, in two routes", async () => {
  const route = `
import { getApplication } from '../../application.js';
export const GET = async () => Response.json(await (await getApplication()).visit());`;
  for (const name of ['a', 'b']) write(project, `app/${name}/route.js`, route);
  const variables = configureNext();
  const lazily = 'let opening;\nexport const getApplication = () => (opening ??= open());';
  await expectReloads(
    (edition) => write(project, 'application.js', ESM + application(port, edition) + lazily),
    () =>
      start(
        project,
        [tool('next/dist/bin/next'), 'dev', '-H', '127.0.0.1', '-p', `${httpPort}`],
        variables,
      ),
    ['/a', '/b'],
  );
});

it.for([
  ['main.mjs', "await import('./program.mjs');"],
  ['main.cjs', "require('./program.cjs');"],
])('works from %s if the addon of ws is an empty module, as in webpack', async ([file, load]) => {
  const stub = `const Module = process.getBuiltinModule('node:module');
const { _load } = Module;
Module._load = (name, ...rest) => (name === 'bufferutil' ? {} : _load(name, ...rest));`;
  write(project, 'program.mjs', ESM + application(port) + MAIN + PRINT);
  write(project, 'program.cjs', COMMONJS + application(port) + MAIN + PRINT);
  expect((await node(project, write(project, file!, stub + load))).trim()).toBe(RESULT);
});

// webpack takes a minute of CPU time.
it.for(IS_EXTENDED ? ['--turbopack', '--webpack'] : ['--turbopack'])(
  'a production build of Next.js with %s serves a route and a page in turns',
  async (bundler) => {
    const shared = `
import { openSagas } from '@ds/cluster/services';
import { saga } from '@ds/saga';
const order = saga('order').step('pack', { run: () => 'packed', compensate: null });
async function openAll() {
  const { cluster, visit } = await open();
  const sagas = await openSagas(cluster, [order]);
  const client = await connectCluster({ members, token });
  const notes = await client.store('notes', undefined, { encoding: 'json' });
  return async () => {
    const { visits } = await visit();
    // Long enough for the addon of ws, which webpack replaces.
    await notes.put('text', 'a'.repeat(1000));
    const { pack } = await (await sagas.start(order, 'order' + visits)).result();
    return 'visit ' + visits + ' ' + pack;
  };
}
let opening;
export const serve = async () => (await (opening ??= openAll()))();`;
    const head =
      "import { serve } from '../../application.js';\nexport const dynamic = 'force-dynamic';\n";
    write(project, 'application.js', ESM + application(port) + shared);
    write(
      project,
      'app/route/route.js',
      `${head}export const GET = async () => new Response(await serve());`,
    );
    write(project, 'app/page/page.js', `${head}export default async () => <p>{await serve()}</p>;`);
    write(
      project,
      'app/layout.js',
      'export default ({ children }) => <html><body>{children}</body></html>;',
    );
    const variables = configureNext();
    const next = tool('next/dist/bin/next');
    const env = { ...variables, NODE_PATH: '', NEXT_TELEMETRY_DISABLED: '1' };
    const options = { cwd: project, env, timeoutMs: TIMEOUT_MS };
    const built = await capture(process.execPath, [next, 'build', bundler], options);
    expect(built.code, built.output).toBe(0);

    const output = start(
      project,
      [next, 'start', '-H', '127.0.0.1', '-p', `${httpPort}`],
      variables,
    );
    await vi.waitFor(() => request('/absent'), PATIENT);
    for (const [at, path] of ['/route', '/page', '/route', '/page'].entries()) {
      expect(await request(path), output()).toContain(`visit ${at + 1} packed`);
    }
  },
);

/** Writes the files of docs/processes.md, with free ports. */
function writeRecipe(): void {
  const page = readFileSync(join(ROOT, 'packages/cluster/docs/processes.md'), 'utf8');
  const blocks = [...page.matchAll(/^```js\n(.*?)^```/gms)].map((match) => match[1]!);
  for (const [at, name] of [
    'member.mjs',
    'worker.mjs',
    'main.mjs',
    'ecosystem.config.cjs',
  ].entries()) {
    const code = blocks[at]!.replace(':7100', `:${port}`).replace(
      'listen(3000',
      `listen(${httpPort}`,
    );
    write(project, name, code);
  }
}

async function expectWorkersShareOneStore(output: () => string): Promise<void> {
  const [counts, processes] = [[] as number[], new Set<string>()];
  await vi.waitFor(async () => {
    const answer = await request().catch((error) => `${error}\n${output()}`);
    const [, count, pid] =
      /^visit (\d+), served by process (\d+)$/.exec(answer) ?? expect.fail(answer);
    counts.push(Number(count));
    expect(processes.add(pid!).size).toBe(2);
  }, PATIENT);
  expect(counts).toEqual(counts.map((_, at) => at + 1));
}

it('the recipe for node:cluster works, and a second member on its directory is pointed to it', async () => {
  writeRecipe();
  await expectWorkersShareOneStore(start(project, ['main.mjs'], { ...SECRETS, INIT: 'true' }));
  write(
    project,
    'second.mjs',
    `${ESM}await openCluster({ name: 'shop', directory: 'data/shop' });`,
  );
  const { output } = await attempt(project, process.execPath, 'second.mjs');
  expect(output).toContain('PM2 or node:cluster, see docs/processes.md');
});

it('the recipe for PM2 works', async () => {
  writeRecipe();
  // pm2-runtime is PM2 without a daemon, so nothing outlives the test.
  const variables = {
    ...SECRETS,
    INIT: 'true',
    PM2_HOME: temporaryHome,
    PM2_DISABLE_VERSION_CHECK: 'true',
    PM2_DISCRETE_MODE: 'true',
  };
  await expectWorkersShareOneStore(
    start(project, [tool('pm2/bin/pm2-runtime'), 'start', 'ecosystem.config.cjs'], variables),
  );
});

testFrameworks(() => project, configureNext);
