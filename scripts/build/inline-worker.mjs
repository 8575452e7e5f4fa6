// Replaces each `tabs/worker-source.ts` by a module that exports the bundle of the `worker.ts` beside
// it, as a string. The builds of the engines and of the kit both use it.
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { members } from '../setup/workspace.mjs';
import { entryPoints } from './kit-contents.mjs';

const PLACEHOLDER = /[/\\]tabs[/\\]worker-source\.ts$/;
const SPACE = '@~';
const PARENTHESIS = '@^';

/**
 * @param {string} placeholder the path of a `worker-source.ts`
 * @returns {Promise<string>} the code to put in its place
 */
async function inlined(placeholder) {
  // From the sources, because npm links no workspace packages when it prepares a git dependency.
  const sources = entryPoints(members('packages'));
  const resolveId = (/** @type {string} */ id) =>
    id.startsWith('@ds/') ? sources.get(id.slice('@ds/'.length)) : undefined;
  const build = await rolldown({
    input: join(dirname(placeholder), 'worker.ts'),
    platform: 'browser',
    tsconfig: false,
    transform: { target: 'es2023' },
    plugins: [{ name: 'workspace-sources', resolveId }],
    onLog: (level, log, print) => print(log.code === 'UNRESOLVED_IMPORT' ? 'error' : level, log),
    checks: { pluginTimings: false },
  });
  try {
    const { output } = await build.generate({
      format: 'iife',
      minify: true,
      comments: { legal: true, annotation: false, jsdoc: false },
      strict: true,
    });
    if (output[0].code.includes(SPACE) || output[0].code.includes(PARENTHESIS))
      throw new Error(
        `the worker of ${placeholder} contains ${SPACE} or ${PARENTHESIS}; choose other masks`,
      );
    // interop.mjs rewrites chunks as text, and would take this for code. Each of its patterns has a
    // space or a parenthesis, so those are replaced until the string is used.
    const masked = output[0].code.replaceAll(' ', SPACE).replaceAll('(', PARENTHESIS);
    const unmask = `.replaceAll('${SPACE}', ' ').replaceAll('${PARENTHESIS}', '(')`;
    return `export const workerSource = () => ${JSON.stringify(masked)}${unmask};`;
  } finally {
    await build.close();
  }
}

/** @type {import('esbuild').Plugin} */
export const inlineWorkerForEsbuild = {
  name: 'inline-worker',
  setup(build) {
    build.onLoad({ filter: PLACEHOLDER }, async ({ path }) => ({ contents: await inlined(path) }));
  },
};

/** @type {import('rolldown').Plugin} */
export const inlineWorkerForRolldown = {
  name: 'inline-worker',
  load: { filter: { id: PLACEHOLDER }, handler: inlined },
};
