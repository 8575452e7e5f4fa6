import type { ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readdir, readFile } from 'node:fs/promises';
import { setTimeout } from 'node:timers/promises';

/**
 * Pauses a process, leaving its connections open, and resolves once all its threads have stopped.
 *
 * Linux hands `SIGSTOP` to one thread, which stops the others when it next runs. On a busy machine,
 * those may answer requests until then. Without `/proc`, this only sends the signal.
 */
export async function freeze(child: ChildProcess): Promise<void> {
  child.kill('SIGSTOP');
  const threads = `/proc/${child.pid}/task`;
  while (existsSync(threads) && !(await haveStopped(threads))) await setTimeout(1);
}

async function haveStopped(threads: string): Promise<boolean> {
  const ids = await readdir(threads);
  // A read fails if its thread has just ended. The next listing no longer has that thread.
  const reads = await Promise.allSettled(
    ids.map((id) => readFile(`${threads}/${id}/status`, 'utf8')),
  );
  return reads.every((read) => read.status === 'fulfilled' && /^State:\s+T/m.test(read.value));
}
