// Builds a command's inputs. turbo's cache makes repeated builds fast.
import { capture } from './child.mjs';
import { offlinePnpm } from './pnpm.mjs';
import { Progress } from './progress.mjs';
import { BUILD_CAUSES, explain } from './stop.mjs';
import { ROOT } from './workspace.mjs';

/**
 * Runs a task of turbo.json.
 * @param {string} task
 * @param {string[]} flags
 * @param {(text: string) => void} [onText]
 */
export function turbo(task, flags, onText) {
  const args = ['run', task, ...flags, '--log-order=grouped'];
  // Runs through pnpm, because turbo needs pnpm on the path.
  return offlinePnpm(['exec', 'turbo', ...args], { cwd: ROOT, onText });
}

/** @param {string[]} packageNames as in their manifests; their dependencies are built too */
export function build(packageNames) {
  const flags = [...packageNames.map((name) => `--filter=${name}`), '--output-logs=new-only'];
  return showing((onText) => turbo('build', flags, onText));
}

/**
 * An app is bundled from the sources in seconds. It needs neither built packages nor turbo's cache.
 * @param {import('./workspace.mjs').Member} app
 */
export function buildApp({ dir }) {
  return showing((onText) => capture('npm', ['run', 'build'], { cwd: dir, onText }));
}

/** @param {(onText: (text: string) => void) => Promise<{ code: number, output: string }>} run */
async function showing(run) {
  const progress = new Progress('building');
  const { code, output } = await run((text) => progress.update(text.match(/(\S+):build: /)?.[1]));
  progress.end(code === 0);
  if (code === 0) return;
  const failed = output.match(/Failed:\s+(.*)/)?.[1];
  const step = failed ? `building ${failed.trim()}` : 'building';
  throw explain(step, output, 'build.log', BUILD_CAUSES);
}
