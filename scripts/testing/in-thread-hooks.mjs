// Answers most imports in the thread that makes them, on Node 20.
//
// `module.register` runs hooks in a thread of their own, and each import statement waits for a
// message from it. For a test of @ds/cluster, the messages cost more than compiling its 1,300
// modules. Node 20 has no public alternative, so this wraps two methods of its loader. That release
// line no longer changes.
import { createRequire } from 'node:module';
import { readCompiled, resolve } from './typescript-hooks.mjs';

const FLAG = '--expose-internals';

/** Does nothing in a process that vitest.config.ts has not given the flag. */
export function shortenImports() {
  if (!process.version.startsWith('v20.') || !process.execArgv.includes(FLAG)) return;
  // `fork` would pass it on to the programs under test.
  process.execArgv = process.execArgv.filter((flag) => flag !== FLAG);
  const internals = createRequire(import.meta.url)('internal/modules/esm/loader');
  const loader = internals.getOrInitializeCascadedLoader();
  const hooksThread = { resolve: loader.resolve.bind(loader), load: loader.load.bind(loader) };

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
    const source = readCompiled(url);
    if (source === undefined) return hooksThread.load(url, context);
    return { format: 'module', responseURL: url, source };
  };
}
