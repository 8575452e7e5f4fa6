// Answers most imports in the thread that makes them, on Node 20.
//
// `module.register` runs hooks in a thread of their own, and each import statement waits for a
// message from it. For a test of @ds/cluster, the messages cost more than compiling its 1,300
// modules. Node 20 has no public alternative, so this wraps two methods of its loader. That release
// line no longer changes.
//
// The quick tier shares its processes, and gains at most a tenth of its CPU time. The release tier
// starts a process for each of about 300 files, and gains about 0.7 s in each.
import { createRequire } from 'node:module';
import { patchedSources } from './patched-modules.mjs';
import { load, readCompiled, resolve } from './typescript-hooks.mjs';

const require = createRequire(import.meta.url);
const FLAG = '--expose-internals';
const SOURCE_MAP_COMMENT = '\n//# sourceMappingURL=';

/** Does nothing in a process that vitest.config.ts has not given the flag. */
export function shortenImports() {
  if (!process.version.startsWith('v20.') || !process.execArgv.includes(FLAG)) return;
  // `fork` would pass it on to the programs under test.
  process.execArgv = process.execArgv.filter((flag) => flag !== FLAG);
  const loader = require('internal/modules/esm/loader').getOrInitializeCascadedLoader();
  const hooksThread = { resolve: loader.resolve.bind(loader), load: loader.load.bind(loader) };
  // Outside the tiers, a debugger or a coverage tool may need the maps in the code.
  const codeOf = process.env.DS_TIER ? deferSourceMaps() : (_url, source) => source;

  loader.resolve = (specifier, parentURL, importAttributes) => {
    // vitest's own hook resolves the files that it wants evaluated again.
    if (specifier.includes('vitest=')) {
      return hooksThread.resolve(specifier, parentURL, importAttributes);
    }
    const context = { conditions: [], importAttributes, parentURL };
    const byDefault = () => loader.defaultResolve(specifier, parentURL, importAttributes);
    return resolve(specifier, context, byDefault);
  };
  loader.load = (url, context) => {
    // Only the thread that resolves the imports knows the patches.
    if (patchedSources.has(url)) return load(url).then((file) => ({ ...file, responseURL: url }));
    const source = readCompiled(url);
    if (source === undefined) return hooksThread.load(url, context);
    return { format: 'module', responseURL: url, source: codeOf(url, source) };
  };
}

/**
 * Node decodes the source map of each module that it loads, although few are ever used. After this
 * call, it gets a module's map when a stack trace first names that module.
 * @returns {(url: string, source: Buffer) => Buffer} takes the inline map off a module, and keeps it
 */
function deferSourceMaps() {
  const { maybeCacheSourceMap } = require('internal/source_map/source_map_cache');
  const { prepareStackTraceWithSourceMaps } = require('internal/source_map/prepare_stack_trace');
  /** @type {Map<string, { source: Buffer, isMapped: boolean }>} by URL */
  const modules = new Map();

  require('internal/errors').setInternalPrepareStackTrace((error, callSites) => {
    for (const callSite of callSites) {
      const url = callSite.getFileName();
      const module = modules.get(url);
      if (module === undefined || module.isMapped) continue;
      module.isMapped = true;
      // Node keeps the map for as long as the third argument lives.
      maybeCacheSourceMap(url, module.source.toString(), module, false);
    }
    return prepareStackTraceWithSourceMaps(error, callSites);
  });
  return (url, source) => {
    const end = source.lastIndexOf(SOURCE_MAP_COMMENT);
    if (end === -1) return source;
    modules.set(url, { source, isMapped: false });
    return source.subarray(0, end + 1);
  };
}
