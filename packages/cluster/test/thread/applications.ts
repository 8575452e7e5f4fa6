/** Builds and runs the programs of this folder. A thread does not inherit vitest's hooks for TypeScript. */
import { type ChildProcess, fork } from 'node:child_process';
import { on, once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'esbuild';
// @boundaries-ignore how programs are built is decided once, at the root
import program from '../../../../scripts/build/program.ts';
import type { OpenClusterOptions } from '../../src/index.ts';
import type { Request } from './application.ts';

/** The caller deletes it. */
export const OUT: string = join(
  import.meta.dirname,
  '../../node_modules/.ds-test',
  `thread-${process.pid}`,
);

export async function buildPrograms(): Promise<void> {
  const entry = {
    index: join(import.meta.dirname, '../../src/index.ts'),
    'member-worker': join(import.meta.dirname, '../../src/member-worker.ts'),
    application: join(import.meta.dirname, 'application.ts'),
    'beside-member': join(import.meta.dirname, 'beside-member.ts'),
    'own-transport': join(import.meta.dirname, 'own-transport.ts'),
  };
  await build({ ...program(entry, OUT), outExtension: { '.js': '.js' } });
  writeFileSync(join(OUT, 'package.json'), '{ "type": "module" }');
}

/** A process that runs application.ts. Its first message says that it is ready. */
export class Application {
  readonly #child: ChildProcess;
  readonly #inbox: AsyncIterator<unknown[]>;
  readonly #exited: Promise<unknown>;

  constructor(options: OpenClusterOptions) {
    this.#child = fork(join(OUT, 'application.js'), [JSON.stringify(options)], { execArgv: [] });
    this.#inbox = on(this.#child, 'message', { close: ['exit'] });
    this.#exited = once(this.#child, 'exit');
  }

  async next<T>(): Promise<T> {
    const { done, value } = await this.#inbox.next();
    if (done) throw new Error('the application has exited');
    return value[0] as T;
  }

  ask<T>(...request: Request): Promise<T> {
    this.#child.send(request);
    return this.next();
  }

  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#exited;
  }
}
