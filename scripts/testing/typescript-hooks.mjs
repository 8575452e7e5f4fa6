// Module hooks that let Node import the repository's TypeScript, in place of Vite's module runner.
//
// The runner rewrites every module in JavaScript, sends it to each worker, and turns each use of an
// import into a call of a getter. Node only removes the types, and keeps the result in its compile cache.
import { existsSync } from 'node:fs';
import { enableCompileCache, registerHooks } from 'node:module';
import { fileURLToPath } from 'node:url';
import { patchedSources, routeImport } from './patched-modules.mjs';

const CACHE = fileURLToPath(new URL('../../node_modules/.cache/ds-typescript', import.meta.url));
const ROOT_URL = new URL('../../', import.meta.url).href;
const MEMBER_FOLDER = /^(packages|apps)\/[^/]+\/(?=src\/|test\/)/;
const COMMON_IMPORT = /^(@ds\/|node:|vitest$|fast-check$)/;
const MUTATED_COPY = /\/\.ds\/mutate\/copies\/[^/]+/;

let isWatching = false;
/** @type {string[]} export conditions besides those of the process */
let conditions = [];
/** @type {Map<string, import('node:module').ResolveFnOutput>} by folder and specifier */
const resolutions = new Map();
/** @type {Set<string>} the URLs of the TypeScript files that are known to exist */
const found = new Set();

/** @param {{ isWatching?: boolean, conditions?: string[] }} options */
export function registerTypeScriptHooks(options) {
  ({ isWatching = false, conditions = [] } = options);
  enableCompileCache(CACHE);
  registerHooks({ resolve, load });
}

/** @type {import('node:module').ResolveHookSync} */
export function resolve(specifier, context, nextResolve) {
  // No source is loaded by `require`, which resolves the same name to another file.
  if (context.conditions.includes('require')) return nextResolve(specifier, context);
  const resolved = locate(specifier, context, (name) =>
    nextResolve(name, { ...context, conditions: [...conditions, ...context.conditions] }),
  );
  return { ...resolved, url: routeImport(resolved.url, context.parentURL ?? '') };
}

/** @type {import('node:module').ResolveHookSync} */
function locate(specifier, context, nextResolve) {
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
  if (!resolutions.has(key)) resolutions.set(key, nextResolve(specifier));
  return { ...resolutions.get(key), shortCircuit: true };
}

/** @type {import('node:module').LoadHookSync} */
function load(url, context, nextLoad) {
  const source = patchedSources.get(url);
  if (source === undefined) return nextLoad(url, context);
  return { format: 'module-typescript', source, shortCircuit: true };
}
