/**
 * Builds the entries that Node's own loader imports, for the packages that short programs use.
 *
 * Node spends about half a millisecond on each file of an import, parses code that is never called,
 * and loads every built-in module that a file names. So here a package's main entry is one file
 * behind a facade. It contains what it uses of the base packages, and looks up Node's modules at their
 * first use. The other entries import that file, so all of them share one copy of the package.
 *
 * Bundlers keep the ordinary build, which they select with the `module` condition: it also runs in
 * browsers, and lets several packages share one copy of the base packages.
 */
import { isBuiltin } from 'node:module';
import { basename, isAbsolute } from 'node:path';
import { type TransformResult, transform } from 'esbuild';
import { type InputOption, type RolldownBuild, rolldown } from 'rolldown';
import { parseAst } from 'rolldown/parseAst';
import { inlineWorkerForRolldown } from './inline-worker.mjs';
import { portable } from './interop.mjs';

/**
 * Only a package whose copies are interchangeable may be inlined. These keep all state that callers
 * can observe in `sharedByCopies`.
 */
const INLINED = /^(@ds\/(internal|clock|storage)|msgpackr)(\/|$)/;
const SUFFIX = '.node.js';

/**
 * @param name the package, whose folder is the working directory
 * @param sources the source of each entry, by the path of the file to write
 */
export async function writeNodeEntries(
  name: string,
  sources: ReadonlyMap<string, string>,
): Promise<void> {
  const input = Object.fromEntries([...sources].map(([to, from]) => [basename(to, SUFFIX), from]));

  // Bundled alone, the main entry shows which modules it needs.
  const [alone] = await withBundle(name, input.index!, async (bundle) => {
    return (await bundle.generate()).output;
  });
  const ofMain = new Set(alone.moduleIds);

  await withBundle(name, input, (bundle) =>
    bundle.write({
      dir: 'dist',
      entryFileNames: `[name]${SUFFIX}`,
      chunkFileNames: `[name]-[hash]${SUFFIX}`,
      codeSplitting: { groups: [{ name: 'main', test: (id) => ofMain.has(id) }] },
      plugins: [{ name: 'for-node', renderChunk: forNode }],
      comments: { legal: true, annotation: false, jsdoc: false },
      // A single other character makes Node decode and scan the whole file as UTF-16.
      charset: 'ascii',
      sourcemap: true,
      sourcemapExcludeSources: true,
    }),
  );
}

async function withBundle<T>(
  name: string,
  input: InputOption,
  use: (bundle: RolldownBuild) => Promise<T>,
): Promise<T> {
  const isInlined = (id: string): boolean =>
    id.startsWith('.') || isAbsolute(id) || INLINED.test(id) || `${id}/`.startsWith(`${name}/`);
  const bundle = await rolldown({
    input,
    external: (id) => !isInlined(id),
    platform: 'neutral',
    tsconfig: false,
    resolve: { conditionNames: ['node', '@ds/source', 'import'] },
    transform: { target: 'es2023' },
    // An import that no remaining code uses is dropped.
    treeshake: { moduleSideEffects: 'no-external' },
    plugins: [inlineWorkerForRolldown],
    onLog: (level, log, print) => print(log.code === 'UNRESOLVED_IMPORT' ? 'error' : level, log),
    checks: { pluginTimings: false },
  });
  try {
    return await use(bundle);
  } finally {
    await bundle.close();
  }
}

async function forNode(chunk: string): Promise<{ code: string; map: string }> {
  const { code, map } = await withLazyBuiltins(chunk);
  return { code: portable(code, 'esm', 'dist'), map };
}

/**
 * Replaces each name that a chunk imports from one of Node's modules with a look-up where it is used.
 * The look-up loads the module once, and is a plain property from then on.
 */
export function withLazyBuiltins(chunk: string): Promise<TransformResult> {
  const getters = new Set<string>();
  const lookUps: Record<string, string> = {};
  let code = chunk;

  for (const node of parseAst(chunk).body) {
    if (node.type !== 'ImportDeclaration' || !isBuiltin(node.source.value)) continue;
    const key = node.source.value.replace(/\W/g, '_');
    const value = `process.getBuiltinModule("${node.source.value}")`;
    getters.add(
      `get ${key}() { return Object.defineProperty(this, "${key}", { value: ${value} }).${key}; }`,
    );

    for (const specifier of node.specifiers) {
      const imported = specifier.type === 'ImportSpecifier' ? specifier.imported : undefined;
      const member = imported?.type === 'Identifier' ? `.${imported.name}` : '';
      lookUps[specifier.local.name] = `builtins$.${key}${member}`;
    }
    // Blanks keep all positions, for the source map and for the next import.
    const blanks = code.slice(node.start, node.end).replace(/./g, ' ');
    code = code.slice(0, node.start) + blanks + code.slice(node.end);
  }

  const banner = getters.size > 0 ? `const builtins$ = { ${[...getters].join(', ')} };` : '';
  return transform(code, { define: lookUps, banner, sourcemap: true });
}
