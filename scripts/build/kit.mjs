// Builds the umbrella package `@ds/kit` from the sources of all packages.
//
//   dist/lib  one bundle per format, split into chunks, so that each class exists once. The folder
//             is flat because code finds its worker programs beside its own file.
//   dist/api  one re-export per entry point, which the root's wildcard `exports` resolves to.
//   dist/bin  the commands.
//   dist/docs  the API reference of each package.
//   dist/starter  the template of `ds new`.
//
// An entry point with a version for Node is bundled twice, and imported as `#platform/NAME`. The
// root's `imports` leave the choice to the user's runtime or bundler.
//
// It needs only the root's dependencies: npm installs no others when it prepares a git dependency.
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, join, posix } from 'node:path';
import { rolldown } from 'rolldown';
import { dts } from 'rolldown-plugin-dts';
import { build as vite } from 'vite';
import { members, ROOT, readJson } from '../setup/workspace.mjs';
import { inlineWorkerForRolldown } from './inline-worker.mjs';
import { portable } from './interop.mjs';
import {
  APP,
  commands,
  entryPoints,
  kitMembers,
  nodeEntryPoints,
  siblingPrograms,
} from './kit-contents.mjs';
import { collectLibraries, noticesOf } from './notices.mjs';

const DIST = join(ROOT, 'dist');
const LIB = join(DIST, 'lib');
const { dependencies, peerDependencies } = readJson(join(ROOT, 'package.json'));
const DEPENDENCIES = Object.keys({ ...dependencies, ...peerDependencies });
const NODE_ENTRIES = nodeEntryPoints();

export async function buildKit() {
  rmSync(DIST, { recursive: true, force: true });
  const entries = entryPoints();
  const api = Object.fromEntries([...entries].map(([path, file]) => [flatName(path), file]));
  const forNode = Object.fromEntries(
    [...NODE_ENTRIES].map(([path, file]) => [`node-${flatName(path)}`, file]),
  );
  // A file can be the source of only one entry, and `server` is also a command.
  const programs = new Map([...commands(), ...siblingPrograms()].map((pair) => pair.toReversed()));
  programs.set(join(ROOT, 'scripts/build/ds-command.mjs'), 'ds');
  const executables = Object.fromEntries([...programs].map((pair) => pair.toReversed()));

  const libraries = new Set();
  const chunks = await bundle({ ...api, ...forNode, ...executables }, 'esm', libraries);
  await bundle({ ...api, ...forNode }, 'cjs', libraries);
  await writeDeclarations(api);
  await vite({
    root: join(APP.dir, 'web'),
    logLevel: 'warn',
    plugins: [workspaceSources(), collectLibraries(libraries)],
    build: { outDir: join(LIB, 'web') },
  });

  for (const path of entries.keys()) {
    const { exports } = chunks.find(({ fileName }) => fileName === `${flatName(path)}.js`);
    writeEntryPoint(path, exports.includes('default'));
  }
  cpSync(join(ROOT, 'apps/bank/starter'), join(DIST, 'starter'), { recursive: true });
  write(join(DIST, 'THIRD-PARTY-NOTICES'), noticesOf(libraries));
  await writeReferences();
  writeCommand('ds', 'ds');
  for (const [name, file] of commands()) writeCommand(name, programs.get(file));
}

function flatName(path) {
  return `api-${path.replaceAll('/', '--')}`;
}

/** Resolves `@ds/*` to source files without relying on links in `node_modules`. */
function workspaceSources() {
  const sources = entryPoints([...members('packages'), APP]);
  return {
    name: 'workspace-sources',
    resolveId: {
      order: 'pre',
      filter: { id: /^@ds\// },
      // Resolved again for its package's `sideEffects`. Otherwise that would hold only if a relative
      // import reached the file first, and one commit would not always give the same bytes.
      handler(/** @type {string} */ id) {
        const file = sources.get(id.slice('@ds/'.length));
        return file && this.resolve(file);
      },
    },
  };
}

/** Keeps the imports of entry points that depend on the platform. */
function platformImports() {
  return {
    name: 'platform-imports',
    resolveId: {
      order: 'pre',
      filter: { id: /^@ds\// },
      handler(/** @type {string} */ id) {
        const path = id.slice('@ds/'.length);
        return NODE_ENTRIES.has(path) ? { id: platformImport(path), external: true } : undefined;
      },
    },
  };
}

function platformImport(path) {
  return `#platform/${flatName(path)}`;
}

/** Node's modules and the kit's declared dependencies stay imports. All else is bundled. */
function isExternal(id) {
  return isBuiltin(id) || DEPENDENCIES.some((name) => id === name || id.startsWith(`${name}/`));
}

async function generate(inputOptions, outputOptions) {
  const build = await rolldown({
    external: isExternal,
    tsconfig: false,
    onLog(level, log, print) {
      // By default an unresolved import is a warning, and the package would fail at run time.
      print(log.code === 'UNRESOLVED_IMPORT' ? 'error' : level, log);
    },
    checks: { pluginTimings: false },
    ...inputOptions,
  });
  try {
    return (await build.generate(outputOptions)).output;
  } finally {
    await build.close();
  }
}

async function bundle(input, format, libraries) {
  const extension = format === 'esm' ? 'js' : 'cjs';
  const chunks = await generate(
    {
      input,
      plugins: [
        platformImports(),
        workspaceSources(),
        inlineWorkerForRolldown,
        collectLibraries(libraries),
      ],
      // `node` provides `import.meta.url` in CommonJS; `neutral` keeps ESM usable in browsers.
      platform: format === 'esm' ? 'neutral' : 'node',
      transform: { target: 'es2023' },
    },
    {
      format,
      exports: 'named',
      entryFileNames: `[name].${extension}`,
      chunkFileNames: `[name]-[hash].${extension}`,
    },
  );
  for (const { fileName, code } of chunks) {
    write(join(LIB, fileName), portable(code, format, LIB));
  }
  return chunks;
}

async function writeDeclarations(input) {
  const plugins = [dts({ generator: 'oxc', dtsOnly: true, tsconfig: false }), workspaceSources()];
  for (const chunk of await generate({ input, plugins }, { format: 'es' })) {
    // Projects with an older `lib` setting lack these names.
    const usesDisposal = /\b(Async)?Disposable\b|\bSymbol\.(asyncD|d)ispose\b/.test(chunk.code);
    const code = (usesDisposal ? '/// <reference lib="esnext.disposable" />\n' : '') + chunk.code;
    write(join(LIB, chunk.fileName), code);
    const required = code.replace(/((?:from|import) "\.\/[^"]+)\.js"/g, '$1.cjs"');
    write(join(LIB, chunk.fileName.replace(/\.ts$/, '.cts')), required);
  }
}

function writeEntryPoint(path, hasDefault) {
  const target = posix.relative(posix.dirname(`/api/${path}`), `/lib/${flatName(path)}`);
  const reexport = (/** @type {string} */ extension) =>
    `export * from '${target}.${extension}';\n` +
    (hasDefault ? `export { default } from '${target}.${extension}';\n` : '');
  const file = join(DIST, 'api', path);
  const conditional = NODE_ENTRIES.has(path) ? platformImport(path) : undefined;
  write(`${file}.js`, conditional ? `export * from '${conditional}';\n` : reexport('js'));
  write(`${file}.d.ts`, reexport('js'));
  write(`${file}.cjs`, `module.exports = require('${conditional ?? `${target}.cjs`}');\n`);
  write(`${file}.d.cts`, reexport('cjs'));
}

async function writeReferences() {
  await import('../testing/register-typescript.mjs');
  const { Api } = await import('../reference/api.ts');
  const { fullPage } = await import('../reference/full-page.ts');
  const api = new Api();
  for (const { name, manifest } of kitMembers()) {
    const text = fullPage(api.packageNamed(manifest.name), { scope: '@ds/kit/' });
    write(join(DIST, 'docs', `${name}.md`), text);
  }
}

function writeCommand(name, program) {
  const text = `#!/usr/bin/env node\nimport '../lib/${program}.js';\n`;
  write(join(DIST, 'bin', `${name}.js`), text, 0o755);
}

function write(file, text, mode = 0o644) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text, { mode });
}
