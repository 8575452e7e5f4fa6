/**
 * Runs the built packages under the Node that runs the tests, the newest Node, Bun, Deno and
 * workerd. These are installed from npm into `.ds/runtimes` and reused for a week.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
} from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { build } from 'esbuild';
import { beforeAll, describe, expect, it, onTestFinished, type TestContext } from 'vitest';
import {
  CERTIFICATE,
  CERTIFICATE_KEY,
} from '../../../packages/gateway/test/support/certificate.ts';
import { reservePorts } from '../../../packages/internal/test/reserve-ports.ts';
import { bundle, openBrowser, runInBrowser } from '../../checks/browser.mjs';
import {
  asEsm,
  asWorker,
  runnableExamples,
  withoutDisk,
  withoutTopLevelAwait,
} from '../../checks/example.mjs';
import { publicPackages, ROOT, SCRATCH } from '../../setup/workspace.mjs';
import { IS_EXTENDED } from '../../testing/extended.ts';
import { USED, usingAllEntries } from './portable-entries.ts';
import { attempt, run, TIMEOUT_MS, temporaryDirectory, unavailable, write } from './project.ts';
import { checkService } from './starter.ts';
import { testOnWorkerd } from './workerd.ts';

const PACKAGES = publicPackages().map(({ name }) => name);
/** The newest Node runs only these without DS_EXTENDED, because it differs least. */
const MOST_USED = [
  ...['clock', 'crdt', 'raft', 'storage-lsm', 'storage-btree', 'hashring', 'saga', 'cache'],
  ...['ratelimit', 'transport-ws'],
];
/** Each is the name of an npm package and of its program. */
const INSTALLED = ['node', 'bun', 'deno', 'workerd'];
const FRESH_MS = 7 * 24 * 3_600_000;
const MANIFEST = '{ "private": true, "type": "module" }';
const HOME = join(SCRATCH, 'runtimes');

/** The permissions that docs/install.md names. The packages are linked, not in `node_modules`. */
const DENO_FLAGS = [
  ...['--no-lock', '--no-prompt', `--allow-read=.,${join(ROOT, 'packages')}`, '--allow-write=.'],
  ...['--allow-net', '--allow-env=WS_NO_BUFFER_UTIL,UNDICI_*,JEST_WORKER_ID'],
];
/** The command before the file. */
const RUNTIMES: Record<string, readonly [string, ...string[]]> = {
  [`Node ${process.versions.node}`]: [process.execPath],
  'the newest Node': [programOf('node')],
  Bun: [programOf('bun')],
  Deno: [programOf('deno'), 'run', ...DENO_FLAGS],
};

const project = temporaryDirectory();
let installFailure = 'npm installed no such program';

beforeAll(async () => {
  write(project, 'package.json', MANIFEST);
  mkdirSync(join(project, 'node_modules/@ds'), { recursive: true });
  const telemetry = 'node_modules/@opentelemetry';
  symlinkSync(join(ROOT, 'packages/otel', telemetry), join(project, telemetry));
  for (const { dir, manifest } of publicPackages()) {
    symlinkSync(dir, join(project, 'node_modules', manifest.name));
  }
  await installRuntimes();
}, TIMEOUT_MS);

describe.each(Object.entries(RUNTIMES))('under %s', (runtime, [program, ...args]) => {
  // readmes.test.ts runs them under the Node of the tests.
  const packages = runtime === 'the newest Node' && !IS_EXTENDED ? MOST_USED : PACKAGES;
  it.for(program === process.execPath ? [] : packages)(
    'the examples of @ds/%s run',
    async (name, context) => {
      need(program, context);
      for (const { code, line } of examplesOf(name)) {
        const cwd = join(project, runtime, `${name}-${line}`);
        // An example that starts itself as a child process needs Deno's permission for that.
        const isSpawning = runtime === 'Deno' && code.includes('node:child_process');
        const more = isSpawning ? ['--allow-run', '--allow-env', '--allow-read'] : [];
        // OpenTelemetry's SDK reads its settings from the environment, and detects its host.
        if (runtime === 'Deno' && name === 'otel') more.push('--allow-env', '--allow-sys');
        const flags = args.filter((flag) => !more.some((wider) => flag.startsWith(wider)));
        await run(cwd, program, ...flags, ...more, write(cwd, 'example.mjs', asEsm(code)));
      }
    },
  );

  it('the starter serves, with its member on a thread', async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'starter');
    cpSync(join(ROOT, 'apps/bank/starter/src'), cwd, { recursive: true });
    // The starter takes its settings from the environment.
    const flags = args.map((flag) => flag.replace(/(?<=--allow-env)=.*/, ''));
    await checkService(cwd, [program, ...flags, 'main.ts'], 1);
  });

  it('the LSM tree compresses in WebAssembly, and compacts in a thread', async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'lsm');
    await run(cwd, program, ...args, write(cwd, 'main.mjs', lsmProgram(cwd, 'WebAssembly', true)));
  });

  it('a store reads JSON by its learned shapes', async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'json');
    const code = `${beside('runtime-json.mjs')}await readRecords();`;
    await run(cwd, program, ...args, write(cwd, 'main.mjs', code));
  });

  it("a helper's unhandled failure holds a saga's pivot", async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'saga-helpers');
    const code = `${beside('runtime-saga-helpers.mjs')}await checkHelpers();`;
    await run(cwd, program, ...args, write(cwd, 'main.mjs', code));
  });

  it('the gateway proxies uploads and slow downloads over both protocols', async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'gateway');
    write(cwd, 'cert.pem', CERTIFICATE);
    write(cwd, 'key.pem', CERTIFICATE_KEY);
    await run(cwd, program, ...args, write(cwd, 'main.mjs', beside('runtime-gateway.mjs')));
  });

  it('a cluster of three processes keeps every write while each is killed', async (context) => {
    need(program, context);
    const cwd = join(project, runtime, 'cluster');
    const file = write(cwd, 'member.mjs', beside('runtime-member.mjs'));
    // Deno may touch only the data directory, which does not exist yet.
    const flags = args.map((flag) => flag.replace('=.', '=data'));
    const names = ['a', 'b', 'c'];
    const ports = await reservePorts(names.length);
    const addresses = names.map((name, index) => [name, `ws://127.0.0.1:${ports[index]}`]);
    const start = (name: string) =>
      startMember(cwd, program, [
        ...flags,
        file,
        name,
        JSON.stringify(Object.fromEntries(addresses)),
      ]);

    const members = await Promise.all(names.map(start));
    let count = 0;
    for (const [index, name] of names.entries()) {
      // The kill interrupts these writes, or the following ones find the member gone.
      const survivor = members[(index + 1) % names.length]!;
      const writing = survivor.ask('put', count, (count += 50));
      await members[index]!.kill();
      expect(await writing).toBe('50');
      expect(await survivor.ask('put', count, (count += 50))).toBe('50');
      members[index] = await start(name);
      expect(await members[index].ask('get', 0, count)).toBe(`${count}`);
    }
    await Promise.all(members.map((member) => member.close()));
  });
});

describe('on workerd', () => {
  const workerd = programOf('workerd');
  const names = publicPackages()
    .filter(({ manifest }) => manifest.ds?.browserSafe === true)
    .map(({ name }) => name);

  it.for(names)('the first example of @ds/%s runs', async (name, context) => {
    need(workerd, context);
    const code = asWorker(withoutDisk(examplesOf(name)[0]!.code));
    await testOnWorkerd(workerd, join(project, 'workerd', name), code);
  });

  it('every entry that needs no disk or socket loads', async (context) => {
    need(workerd, context);
    const test = `async test() { if ((await use()) !== '${USED}') throw new Error(await use()); }`;
    const code = `${usingAllEntries('esm')}export default { ${test} };`;
    await testOnWorkerd(workerd, join(project, 'workerd', 'entries'), code);
  });

  it('a refresh that ends with its request does not fail its key', async (context) => {
    need(workerd, context);
    await testOnWorkerd(
      workerd,
      join(project, 'stale-refresh'),
      beside('stale-refresh-worker.mjs'),
    );
  });

  it('a store reads JSON without generated code', async (context) => {
    need(workerd, context);
    const code = `${beside('runtime-json.mjs')}export default { test: readRecords };`;
    await testOnWorkerd(workerd, join(project, 'workerd', 'json'), code);
  });

  it("a helper's unhandled failure holds a saga's pivot", async (context) => {
    need(workerd, context);
    const code = `${beside('runtime-saga-helpers.mjs')}export default { test: checkHelpers };`;
    await testOnWorkerd(workerd, join(project, 'workerd', 'saga-helpers'), code);
  });

  it('the LSM tree compresses in JavaScript', async (context) => {
    need(workerd, context);
    const cwd = join(project, 'workerd', 'lsm');
    await testOnWorkerd(workerd, cwd, asWorker(lsmProgram(cwd, 'JavaScript', false, 'memory')));
  });

  it('objects that outlive a request work without the timers that it set', async (context) => {
    need(workerd, context);
    const cwd = join(project, 'lost-timers');
    write(cwd, 'long-lived-objects.mjs', beside('long-lived-objects.mjs'));
    await testOnWorkerd(workerd, cwd, beside('lost-timers-worker.mjs'));
  });
});

describe('the LSM tree', () => {
  it.for([
    ['esm', 'out.mjs'],
    ['cjs', 'out.cjs'],
  ] as const)('works in a single-file bundle of the format %s', async ([format, name]) => {
    const cwd = join(project, 'lsm-bundle', format);
    const main = write(cwd, 'main.mjs', withoutTopLevelAwait(lsmProgram(cwd, 'WebAssembly')));
    const options = { bundle: true, minify: true, platform: 'node', logLevel: 'error' } as const;
    await build({ ...options, entryPoints: [main], format, outfile: join(cwd, name) });
    await run(cwd, process.execPath, name);
  });

  it('works in a Node without WebAssembly', async () => {
    const cwd = join(project, 'lsm-jitless');
    const main = write(cwd, 'main.mjs', lsmProgram(cwd, 'JavaScript', true));
    await run(cwd, process.execPath, '--jitless', main);
  });

  it('compresses in WebAssembly in Chromium', async (context) => {
    const browser = await openBrowser();
    if (browser === undefined) return unavailable(context, 'there is no /usr/bin/chromium');
    onTestFinished(() => browser.close());
    const cwd = join(project, 'lsm-chromium');
    write(cwd, 'main.mjs', lsmProgram(cwd, 'WebAssembly', false, 'memory'));
    const { folder, complaint } = await bundle(cwd, 'main.mjs');
    expect([complaint, await runInBrowser(browser, folder, 0)]).toEqual(['', '']);
  });
});

it("a helper's unhandled failure holds a saga's pivot in Chromium", async (context) => {
  const browser = await openBrowser();
  if (browser === undefined) return unavailable(context, 'there is no /usr/bin/chromium');
  onTestFinished(() => browser.close());
  const cwd = join(project, 'saga-helpers-chromium');
  write(cwd, 'main.mjs', `${beside('runtime-saga-helpers.mjs')}await checkHelpers();`);
  const { folder, complaint } = await bundle(cwd, 'main.mjs');
  expect([complaint, await runInBrowser(browser, folder, 0)]).toEqual(['', '']);
});

it("objects that outlive a test's fake timers continue on the real ones", async () => {
  const cwd = join(project, 'fake-timers');
  write(cwd, 'long-lived-objects.mjs', beside('long-lived-objects.mjs'));
  await run(cwd, process.execPath, write(cwd, 'test.mjs', beside('lost-timers-test.mjs')));
});

/** Resolves when the member has opened its store. */
async function startMember(cwd: string, program: string, args: string[]) {
  const child = spawn(program, args, { cwd, env: { PATH: process.env.PATH, NO_COLOR: '1' } });
  const closed = once(child, 'close');
  onTestFinished(() => void child.kill('SIGKILL'));
  let log = '';
  child.stderr.on('data', (text) => (log += text));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const answer = async (): Promise<string> => {
    const { done, value } = await lines.next();
    if (!done) return value;
    throw new Error(`the member ended with ${await closed}\n${log}`);
  };
  expect(await answer()).toBe('ready');
  return {
    ask(command: 'put' | 'get', from: number, to: number): Promise<string> {
      child.stdin.write(`${JSON.stringify([command, from, to])}\n`);
      return answer();
    },
    async kill(): Promise<void> {
      child.kill('SIGKILL');
      await closed;
    },
    async close(): Promise<void> {
      child.stdin.end();
      expect(await closed, log).toEqual([0, null]);
    },
  };
}

/** Copies runtime-lsm.mjs to `cwd`, and returns a program that runs it with these expectations. */
function lsmProgram(
  cwd: string,
  kernel: 'WebAssembly' | 'JavaScript',
  hasThread = false,
  files: 'disk' | 'memory' = 'disk',
): string {
  write(cwd, 'runtime-lsm.mjs', beside('runtime-lsm.mjs'));
  const options = files === 'memory' ? '{ fileSystem: new MemoryFileSystem() }' : '{}';
  return `
    import { MemoryFileSystem } from '@ds/storage/memory';
    import { exercise } from './runtime-lsm.mjs';
    await exercise(${JSON.stringify({ kernel, hasThread })}, ${options});`;
}

function examplesOf(name: string) {
  const examples = runnableExamples(
    readFileSync(join(ROOT, 'packages', name, 'README.md'), 'utf8'),
  );
  expect(examples).not.toEqual([]);
  return examples;
}

function beside(file: string): string {
  return readFileSync(new URL(file, import.meta.url), 'utf8');
}

function need(program: string, context: TestContext): void {
  if (!existsSync(program)) unavailable(context, `cannot install ${program}: ${installFailure}`);
}

function programOf(runtime: string): string {
  return join(HOME, 'node_modules/.bin', runtime);
}

async function installRuntimes(): Promise<void> {
  const manifest = join(HOME, 'package.json');
  const isFresh = existsSync(manifest) && Date.now() - statSync(manifest).mtimeMs < FRESH_MS;
  if (isFresh && INSTALLED.every((name) => existsSync(programOf(name)))) return;
  rmSync(HOME, { recursive: true, force: true });
  write(HOME, 'package.json', MANIFEST);
  const newest = INSTALLED.map((name) => `${name}@latest`);
  const { code, output } = await attempt(HOME, 'npm', 'install', ...newest, '--loglevel=error');
  if (code !== 0) installFailure = output.trim().split('\n')[0]!;
}
