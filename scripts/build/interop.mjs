// Rewrites built chunks so that they run where the module system is incomplete: under Jest, and in
// esbuild's bundles. The builds of the packages and of the kit both use it. No rewrite adds a line,
// so source maps keep pointing to the right lines.
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const DYNAMIC_IMPORT = /(?<![#.\w])import\((["'])([^"']+)\1\)/g;
/** These libraries have no CommonJS build. */
const ESM_ONLY = /^hyparquet/;

/**
 * Replaces `import('x')` in a CommonJS chunk with a `require` that is just as lazy. Jest has no
 * `import()` by default, and elsewhere it would load the ESM copy of a package beside the CommonJS one.
 * @param {string} code
 * @returns {string}
 */
export function withoutDynamicImports(code) {
  return code.replace(DYNAMIC_IMPORT, (call, _quote, specifier) => {
    if (ESM_ONLY.test(specifier)) return call;
    const load = `const loaded = require("${specifier}"); return { default: loaded, ...loaded };`;
    // Inside `try`, bundlers accept that an optional peer dependency is missing.
    return `(async () => { try { ${load} } catch (error) { throw error; } })()`;
  });
}

/** The dependencies that are CommonJS, and `require` Node's modules. */
const COMMONJS_IMPORT = /^(import|export|\})[^;\n]* from ["'](ws|prom-client|undici)["']/m;

const PROVIDE_REQUIRE = `// When esbuild bundles a CommonJS library such as ws into an ES module, it replaces \`require\` with a
// function that throws unless there is a global one. Only then, this provides Node's own modules.
if (typeof require === 'function') {
  try {
    require('node:events');
  } catch {
    globalThis.require = (id) => {
      const builtin = process.getBuiltinModule(id);
      if (builtin === undefined) throw new Error(\`Dynamic require of "\${id}" is not supported\`);
      return builtin;
    };
  }
}
`;

/**
 * Makes an ESM chunk that imports a CommonJS library first import a file that provides `require`,
 * and writes that file.
 * @param {string} code
 * @param {string} directory that of the chunk
 * @returns {string}
 */
export function withRequireProvided(code, directory) {
  if (!COMMONJS_IMPORT.test(code) || code.startsWith('#!')) return code;
  const folder = join(directory, 'interop');
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'require.js'), PROVIDE_REQUIRE);
  // The package's own manifest declares no side effects, so a bundler would drop the import.
  writeFileSync(join(folder, 'package.json'), '{ "type": "module", "sideEffects": true }\n');
  return `import "./interop/require.js"; ${code}`;
}
