/**
 * Mutation tests: stores that each break one rule of the port, which the conformance suite must
 * detect. The suite is deterministic, so one run decides, and `events` counts the tests run.
 */
import type { CaughtBug, SoakOptions } from '@ds/sim';
import { BROKEN_STORES, runAgainst } from './conformance/broken-stores.ts';

export async function run({ signal, progress }: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const store of BROKEN_STORES) {
    signal.throwIfAborted();
    const name = `rule ${store.rule}: ${store.bug}`;
    progress(name);
    const { tests, message } = await runAgainst(store);
    const outcome = message === undefined ? { caught: false } : { caught: true, message };
    bugs.push({ name, seeds: 1, events: tests, ...outcome });
  }
  return { bugs };
}
