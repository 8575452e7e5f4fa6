/** Runs programs on workerd, the runtime of Cloudflare Workers, without opening a socket. */
import { join } from 'node:path';
import { rolldown } from 'rolldown';
import { run, write } from './project.ts';

/** A date before workerd had Node's modules by default, so that the packages get none of them. */
const COMPATIBILITY_DATE = '2025-01-01';

/**
 * Bundles `code`, and runs the `test` handler of its default export. The handler's `env.self` sends
 * requests to the `fetch` handler. Each has its own context, whose timers end with the request.
 */
export async function testOnWorkerd(workerd: string, cwd: string, code: string): Promise<void> {
  const bundle = await rolldown({
    input: write(cwd, 'source.mjs', code),
    platform: 'browser',
    tsconfig: false,
    resolve: { conditionNames: ['workerd', 'worker', 'browser', 'import', 'default'] },
  });
  await bundle.write({ file: join(cwd, 'worker.mjs'), codeSplitting: false });
  await bundle.close();
  const config = `
    using Workerd = import "/workerd/workerd.capnp";
    const config :Workerd.Config = (services = [(name = "main", worker = (
      modules = [(name = "worker.mjs", esModule = embed "worker.mjs")],
      bindings = [(name = "self", service = "main")],
      compatibilityDate = "${COMPATIBILITY_DATE}",
    ))]);`;
  await run(cwd, workerd, 'test', write(cwd, 'config.capnp', config));
}
