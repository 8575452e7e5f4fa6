// The root's `prepare` and `prepack` scripts: build `@ds/kit` only when a package is being made.
//
// `npm pack`, and pnpm for a git dependency, run `prepack`. npm runs only `prepare` for a git
// dependency. Every install in a checkout runs `prepare` too, and must not pay for the build.
import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ROOT } from '../setup/workspace.mjs';

if (isPacking() || isDependencyOfNpmProject()) {
  // `npm pack` in a fresh clone.
  if (!existsSync(join(ROOT, 'node_modules/rolldown'))) {
    const { install } = await import('../setup/install.mjs');
    await install();
  }
  const { buildKit } = await import('./kit.mjs');
  await buildKit();
}

/** npm also runs `prepack` as the pre-script of `npm run pack`, which packs other packages. */
function isPacking() {
  const { npm_execpath: program = '', npm_command: command = '' } = process.env;
  const isPreScript = basename(program).startsWith('np') && command.startsWith('run');
  return process.argv[2] === 'prepack' && !isPreScript;
}

function isDependencyOfNpmProject() {
  const { npm_execpath: program = '', npm_config_local_prefix: project } = process.env;
  if (!basename(program).startsWith('np') || project === undefined) return false;
  return realpathSync(project) !== realpathSync(ROOT);
}
