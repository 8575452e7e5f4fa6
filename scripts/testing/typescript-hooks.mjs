// Module hooks that let Node import the repository's TypeScript, in place of Vite's module runner.
//
// The runner rewrites every module in JavaScript, sends it to each worker, and turns each use of an
// import into a call of a getter. Here esbuild only removes the types, and Node links the modules.
import { createHash, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { patchedSources, routeImport } from './patched-modules.mjs';

const require = createRequire(import.meta.url);
const CACHE = fileURLToPath(new URL('../../node_modules/.cache/ds-typescript', import.meta.url));
const ROOT_URL = new URL('../../', import.meta.url).href;
const MEMBER_FOLDER = /^(packages|apps)\/[^/]+\/(?=src\/|test\/)/;
const COMMON_IMPORT = /^(@ds\/|node:|vitest$|fast-check$)/;
const TYPESCRIPT_URL = /^file:[^?]*\.ts(\?|$)/;
const MUTATED_COPY = /\/\.ds\/mutate\/copies\/[^/]+/;
const ESBUILD_VERSION = require('esbuild/package.json').version;

/** @type {import('esbuild').TransformOptions} */
const OPTIONS = {
  loader: 'ts',
  format: 'esm',
  target: 'node20.19',
  sourcemap: 'inline',
  sourcesContent: false,
  tsconfigRaw: { compilerOptions: { verbatimModuleSyntax: true } },
};

let isWatching = false;
/** @type {string[]} export conditions besides those of the process */
let conditions = [];
/** @type {Map<string, import('node:module').ResolveFnOutput>} by folder and specifier */
const resolutions = new Map();
/** @type {Set<string>} the URLs of the TypeScript files that are known to exist */
const found = new Set();

/** @type {import('node:module').InitializeHook<{ isWatching?: boolean, conditions?: string[] }>} */
export function initialize(data) {
  ({ isWatching = false, conditions = [] } = data);
  mkdirSync(CACHE, { recursive: true });
}

/** @type {import('node:module').ResolveHook} */
export async function resolve(specifier, context, nextResolve) {
  const resolved = await locate(specifier, context, (name) =>
    nextResolve(name, { ...context, conditions: [...conditions, ...(context.conditions ?? [])] }),
  );
  return { ...resolved, url: routeImport(resolved.url, context.parentURL ?? '') };
}

/** @type {import('node:module').ResolveHook} */
async function locate(specifier, context, nextResolve) {
  const { parentURL = '' } = context;
  // vitest's own hook reports every import to the main process, which only watch mode needs.
  if (isWatching || !parentURL.startsWith('file:')) return nextResolve(specifier);
  if (/^\.\.?\/.*\.ts$/.test(specifier)) {
    const url = new URL(specifier, parentURL);
    if (found.has(url.href) || existsSync(url)) {
      found.add(url.href);
      return { url: url.href, shortCircuit: true };
    }
    // `npm run mutate` copies one package, whose tests may import a suite of another.
    if (MUTATED_COPY.test(url.href)) {
      return { url: url.href.replace(MUTATED_COPY, ''), shortCircuit: true };
    }
  }
  // Finding a package searches the disk, and most files of a member import the same ones.
  const folder = MEMBER_FOLDER.exec(parentURL.replace(ROOT_URL, ''))?.[0];
  if (!folder || !COMMON_IMPORT.test(specifier)) return nextResolve(specifier);
  const key = folder + specifier;
  if (!resolutions.has(key)) resolutions.set(key, await nextResolve(specifier));
  return { ...resolutions.get(key), shortCircuit: true };
}

/** @type {import('node:module').LoadHook} */
export async function load(url, context, nextLoad) {
  if (!TYPESCRIPT_URL.test(url)) return nextLoad(url, context);
  return { format: 'module', source: await compile(url), shortCircuit: true };
}

/**
 * @param {string} url
 * @returns {Buffer | undefined} its JavaScript, if it is TypeScript that a process has compiled
 */
export function readCompiled(url) {
  if (!TYPESCRIPT_URL.test(url)) return undefined;
  const { cached } = inputOf(url);
  return existsSync(cached) ? readFileSync(cached) : undefined;
}

/** @param {string} url */
function inputOf(url) {
  const file = fileURLToPath(url);
  const source = patchedSources.get(url) ?? readFileSync(file);
  const options = { ...OPTIONS, sourcefile: file };
  const key = createHash('sha256').update(JSON.stringify([ESBUILD_VERSION, options]));
  return { source, options, cached: join(CACHE, key.update(source).digest('hex')) };
}

/**
 * Compiles a file once for all processes.
 * @param {string} url
 * @returns {Promise<string>}
 */
async function compile(url) {
  const { source, options, cached } = inputOf(url);
  if (existsSync(cached)) return readFileSync(cached, 'utf8');

  const { code } = await require('esbuild').transform(source.toString(), options);
  // Renamed into place, so that another process never reads half a file.
  const partial = join(CACHE, randomUUID());
  writeFileSync(partial, code);
  try {
    renameSync(partial, cached);
  } catch (error) {
    // Windows cannot replace a file that another process has just compiled and is reading.
    if (process.platform !== 'win32') throw error;
    rmSync(partial, { force: true });
  }
  return code;
}
