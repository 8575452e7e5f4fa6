/** Starts the roles of program.ts from source, in a process or a thread. */
import { type ChildProcess, fork } from 'node:child_process';
import { Worker } from 'node:worker_threads';

const PROGRAM = new URL('./program.ts', import.meta.url);
const HOOKS = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url);

export type Role = 'relay' | 'echo';

export function forkProgram(role: Role): ChildProcess {
  return fork(PROGRAM, [role], { execArgv: ['--conditions=@ds/source', '--import', HOOKS.href] });
}

export function startThread(role: Role, port?: MessagePort): Worker {
  const start = `import(${JSON.stringify(HOOKS)}).then(() => import(${JSON.stringify(PROGRAM)}))`;
  return new Worker(start, {
    eval: true,
    execArgv: ['--conditions=@ds/source'],
    workerData: { role, port },
    transferList: port ? [port as never] : [],
  });
}
