// The root's `prepare` and `prepack` scripts: build `@ds/kit` only when a package is being made.
//
// `npm pack`, and pnpm for a git dependency, run `prepack`. npm runs only `prepare` for a git
// dependency. Every install in a checkout runs `prepare` too, and must not pay for the build.
import { existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { ROOT } from '../setup/workspace.mjs';

if (process.argv[2] === 'prepack' || isDependencyOfNpmProject()) {
  // `npm pack` in a fresh clone.
  if (!existsSync(join(ROOT, 'node_modules/rolldown'))) {
    const { install } = await import('../setup/install.mjs');
    await install();
  }
  const { buildKit } = await import('./kit.mjs');
  await buildKit();
}

function isDependencyOfNpmProject() {
  const { npm_execpath: program = '', npm_config_local_prefix: project } = process.env;
  if (!basename(program).startsWith('np') || project === undefined) return false;
  return realpathSync(project) !== realpathSync(ROOT);
}
