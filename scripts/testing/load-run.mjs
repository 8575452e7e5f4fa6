// Loads a TypeScript module that exports `run`, such as a package's test/soak.ts.
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { Stop } from '../setup/stop.mjs';
import { ROOT } from '../setup/workspace.mjs';
import { registerTypeScriptHooks } from './typescript-hooks.mjs';

/**
 * Sagas and queues store the stack of an error, so its length decides when a simulated disk fills.
 * The bundle's path differs between processes, and Node's own frames between its versions.
 * @param {Error} error
 * @param {NodeJS.CallSite[]} sites
 */
function stackWithoutPaths(error, sites) {
  const own = sites.filter((site) => !site.getFileName()?.startsWith('node:'));
  const names = own.map((site) => site.getFunctionName() ?? '<anonymous>');
  return [Error.prototype.toString.call(error), ...names].join('\n    at ');
}

/** Bundles and imports a TypeScript module. */
export async function load(file, dist) {
  const { path, remove } = await bundle(file, dist);
  try {
    return { ...(await importRun(path, file)), close: remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/**
 * Bundles a TypeScript module into a temporary file. Loading it module by module, as vitest does,
 * makes cross-module calls slower and a long simulation 50% slower.
 * @param {string} file
 * @param {boolean} dist whether to use the built packages instead of their sources
 * @param {object[]} plugins further plugins for Vite
 */
export async function bundle(file, dist, plugins = []) {
  const { build } = await import('vite');
  const conditions = [...(dist ? [] : ['@ds/source']), 'module', 'node', 'import', 'default'];
  const outDir = join(ROOT, '.ds', 'evidence', String(process.pid));
  const remove = () => rm(outDir, { recursive: true, force: true });
  try {
    await build({
      configFile: false,
      root: ROOT,
      logLevel: 'error',
      ssr: { noExternal: true, resolve: { conditions } },
      build: {
        ssr: file,
        outDir,
        minify: false,
        rolldownOptions: { output: { entryFileNames: 'run.mjs' } },
      },
      plugins: [
        { name: 'evidence', resolveId: { order: 'pre', handler: leaveOut }, transform },
        ...plugins,
      ],
    });
    return { path: join(outDir, 'run.mjs'), remove };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** Imports a TypeScript module through the hooks of the tests, which can patch what it imports. */
export async function loadWithHooks(file) {
  registerTypeScriptHooks({ conditions: ['@ds/source'] });
  return { ...(await importRun(file, file)), close: async () => {} };
}

export async function importRun(path, source) {
  Error.prepareStackTrace = stackWithoutPaths;
  const { run, scenarios = [], MeteredWorld } = await import(pathToFileURL(path).href);
  if (typeof run !== 'function') throw new Stop(`${source} exports no function named run.`);
  return { run, scenarios, MeteredWorld };
}

/** Keeps installed dependencies external, because some cannot be bundled. */
async function leaveOut(source, importer, options) {
  if (/^(\.|\/|node:)/.test(source)) return null;
  const found = await this.resolve(source, importer, { ...options, skipSelf: true });
  const isInstalled = found !== null && /[\\/]node_modules[\\/]/.test(found.id);
  return isInstalled ? { id: pathToFileURL(found.id).href, external: true } : null;
}

/** Preserves each module's `import.meta.url`, so that it still finds its sibling files. */
function transform(code, id) {
  const isOurs = /[\\/](packages|apps)[\\/]/.test(id);
  if (!isOurs || !code.includes('import.meta.url')) return null;
  return code.replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href));
}
