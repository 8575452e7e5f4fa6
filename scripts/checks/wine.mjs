// `npm run test:wine -- [STEP ...]`: runs the root commands on a Windows build of Node, under Wine.
//
// It needs Linux on x86-64 with Debian's `wine`, `wine64` and `binutils`, and `micromamba`, which
// fetches Node from conda-forge. All state is kept in `.ds/wine`. The steps run in a copy of the
// working tree, at a path with a space.
//
// Wine 8.0 cannot create junctions, which pnpm needs. So the dependencies are installed from Linux,
// with the binaries for Windows. The `systems` job of the GitHub workflow covers the real install.
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { withDependencies } from '../build/tarballs.mjs';
import { toolEnvironment } from '../setup/child.mjs';
import { pnpmCommand } from '../setup/pnpm.mjs';
import { members, ROOT, readJson, SCRATCH } from '../setup/workspace.mjs';

/** Each is a command line of cmd.exe. */
const STEPS = {
  demo: 'npm run demo -- --headless',
  pack: 'npm run pack -- storage',
  files:
    'npx vitest run packages/storage/test/unit/other-systems packages/storage/test/conformance/node',
  kit: 'npm pack',
};

const HOME = join(SCRATCH, 'wine');
const DRIVE = join(HOME, 'prefix/drive_c');
const CLONE = join(DRIVE, 'my projects/ds');
const ENVIRONMENT = toolEnvironment({
  WINEPREFIX: dirname(DRIVE),
  WINEDEBUG: '-all',
  WINEDLLOVERRIDES: 'mscoree,mshtml,winemenubuilder.exe=',
  WINEPATH: 'C:\\nodejs',
  NODE_OPTIONS: '--require C:/wine-gaps.cjs',
  // Wine passes on the variables of Linux, whose paths mean something else there.
  ...(process.env.NODE_EXTRA_CA_CERTS && {
    NODE_EXTRA_CA_CERTS: `Z:${process.env.NODE_EXTRA_CA_CERTS}`,
  }),
});
for (const name of Object.keys(ENVIRONMENT)) if (/^npm_/i.test(name)) delete ENVIRONMENT[name];

const steps = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(STEPS);
if (steps.some((step) => !Object.hasOwn(STEPS, step))) {
  console.error(`usage: npm run test:wine -- [${Object.keys(STEPS).join('|')} ...]`);
  process.exit(2);
}

prepareWindows();
fs.cpSync(new URL('wine-gaps.cjs', import.meta.url), join(DRIVE, 'wine-gaps.cjs'));
copyWorkingTree();
installDependencies();
for (const step of steps) {
  linkMembers(step === 'pack' ? withDependencies(['@ds/storage']) : []);
  console.log(`\n> ${STEPS[step]}`);
  const startMs = performance.now();
  const log = join(HOME, `${step}.log`);
  // Node cannot use a pipe or terminal of Linux as its output under Wine, but a file works.
  const output = fs.openSync(log, 'w');
  const { status } = spawnSync('wine', ['cmd', '/c', ...STEPS[step].split(' ')], {
    cwd: CLONE,
    env: ENVIRONMENT,
    stdio: ['ignore', output, output],
  });
  fs.closeSync(output);
  console.log(fs.readFileSync(log, 'utf8'));
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  console.log(`${status === 0 ? '✓' : '✗'} ${step} (${seconds} s)`);
  if (status !== 0) process.exitCode = 1;
}

function prepareWindows() {
  const ready = join(HOME, 'ready');
  if (fs.existsSync(ready)) return;
  fs.mkdirSync(HOME, { recursive: true });
  const run = (/** @type {string} */ program, /** @type {string[]} */ ...args) =>
    execFileSync(program, args, { cwd: HOME, env: ENVIRONMENT, stdio: 'inherit' });
  run('wine', 'winecfg', '/v', 'win10');
  const from = ['--platform', 'win-64', '--override-channels', '-c', 'conda-forge', '--no-deps'];
  run('micromamba', 'create', '-y', '-q', '-p', join(DRIVE, 'nodejs'), ...from, 'nodejs=26');

  // Programs in Go and Rust (esbuild, turbo) need this function, which Wine 8.0 lacks. The library
  // has no code: it forwards to the older name of the same generator.
  const library = join(DRIVE, 'windows/system32/bcryptprimitives.dll');
  if (!fs.existsSync(library)) {
    fs.writeFileSync(
      join(HOME, 'random.def'),
      'EXPORTS\nProcessPrng = advapi32.SystemFunction036\n',
    );
    run('ld', '-m', 'i386pep', '--shared', '--entry', '0', '-o', library, 'random.def');
  }
  // Wine's cmd.exe stops at this trick, by which npm's batch files avoid a prompt after Ctrl-C.
  const shims = join(DRIVE, 'nodejs/node_modules/npm/node_modules/cmd-shim/lib/index.js');
  const trick = 'endLocal & goto #_undefined_# 2>NUL || title %COMSPEC% & ';
  fs.writeFileSync(shims, fs.readFileSync(shims, 'utf8').replace(trick, ''));
  fs.writeFileSync(ready, '');
}

/** Keeps the dependencies of an earlier run. */
function copyWorkingTree() {
  const list = join(HOME, 'copied-files');
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const files = execFileSync('git', args, { cwd: ROOT, encoding: 'utf8' })
    .split('\0')
    .filter((file) => file !== '' && fs.existsSync(join(ROOT, file)));
  const earlier = fs.existsSync(list) ? fs.readFileSync(list, 'utf8').split('\0') : [];
  for (const file of earlier) fs.rmSync(join(CLONE, file), { force: true });
  for (const file of files) fs.cpSync(join(ROOT, file), join(CLONE, file));
  fs.writeFileSync(list, files.join('\0'));
}

function installDependencies() {
  const flags = ['--frozen-lockfile', '--ignore-scripts', '--prefer-offline', '--loglevel=error'];
  const layout = ['--config.node-linker=hoisted', '--os=win32', '--cpu=x64'];
  const options = { cwd: CLONE, env: toolEnvironment(), stdio: 'inherit' };
  execFileSync(...pnpmCommand(['install', ...flags, ...layout]), options);

  for (const name of ['tsup', 'turbo', 'vite', 'vitest']) {
    const { bin } = readJson(join(CLONE, 'node_modules', name, 'package.json'));
    const shim = `@node "%~dp0..\\${name}\\${bin[name]}" %*\r\n`;
    fs.writeFileSync(join(CLONE, 'node_modules/.bin', `${name}.cmd`), shim);
  }
  const stamp =
    "import('./scripts/setup/install.mjs').then((it) => fs.writeFileSync(...it.stampOf()))";
  execFileSync('wine', ['node', '-e', stamp], { cwd: CLONE, env: ENVIRONMENT, stdio: 'ignore' });
}

/**
 * Wine shows a link as an ordinary directory, so a bundler would include a package once for each
 * path to it. Only the root has links, and the packages that `pnpm pack` will read.
 * @param {string[]} packed
 */
function linkMembers(packed) {
  const all = [...members('packages', CLONE), ...members('apps', CLONE)];
  const link = (/** @type {string} */ from, /** @type {typeof all} */ targets) => {
    fs.rmSync(join(from, 'node_modules/@ds'), { recursive: true, force: true });
    fs.mkdirSync(join(from, 'node_modules/@ds'), { recursive: true });
    for (const { dir, manifest } of targets) {
      fs.symlinkSync(dir, join(from, 'node_modules', manifest.name));
    }
  };
  link(CLONE, all);
  for (const { dir, manifest } of all) {
    const needed = { ...manifest.dependencies, ...manifest.devDependencies };
    link(
      dir,
      packed.includes(manifest.name) ? all.filter((other) => other.manifest.name in needed) : [],
    );
  }
}
