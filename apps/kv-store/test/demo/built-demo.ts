import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { BuiltDemo, type RunningDemo } from '@ds/demo/built';
import { PROGRAMS } from '../../programs.ts';
import type { DemoState } from '../../src/demo/state.ts';

export function buildDemo(): Promise<BuiltDemo> {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  return BuiltDemo.build({ root, programs: PROGRAMS });
}

/** Starts the demo. Stub servers find the built server through `DS_TEST_SERVER`. */
export function run(
  built: BuiltDemo,
  args: readonly string[],
  env: NodeJS.ProcessEnv = {},
): RunningDemo {
  return built.run(args, { ...env, DS_TEST_SERVER: join(built.directory, 'server.js') });
}

/** Polls the dashboard until its state satisfies the condition. */
export async function untilState(
  demo: RunningDemo,
  isWanted: (state: DemoState) => boolean,
): Promise<DemoState> {
  const url = await demo.url();
  return demo.until(async () => {
    const state = (await (await fetch(`${url}api/state`)).json()) as DemoState;
    return isWanted(state) ? state : undefined;
  });
}

/** Whether a process with this id exists. */
export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return false;
    throw error;
  }
}
