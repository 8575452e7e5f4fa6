/** Each rule of service-restarts.ts must notice its bug. */
import { importPatched } from '@ds/internal/planted';
import { expect, it } from 'vitest';

type Rules = typeof import('./service-restarts.ts');
const RULES = new URL('./service-restarts.ts', import.meta.url);

const BUGS: Record<string, [rule: string, file: string, find: string, replace: string]> = {
  'a member closes before the others have a copy': [
    'a leader that closes waits for followers that have just started',
    'leader-calls.ts',
    'await state?.handOver();',
    '',
  ],
  'a leader closes without its last mirror call': [
    'a leader that closes hands on its last decisions',
    'limiter-server.ts',
    'this.#flush();\n    this.#isClosed = true;',
    'this.#unmirrored = [];\n    this.#isClosed = true;',
  ],
  'a denial that starts a block is not mirrored': [
    'the lockout of blockMs outlasts a crash of the leader',
    'limiter-table.ts',
    'mayStartBlock && counts',
    'false && counts',
  ],
  'a new leader asks nobody for the counts': [
    'a leader that has just started gets the counts from a follower',
    'limiter-server.ts',
    'new Set(this.#otherVoters())',
    'new Set()',
  ],
  'a new leader trusts its own table': [
    'a leader that was cut off gets the counts and blocks that it has missed',
    'limiter-server.ts',
    ' || compareVersions(latest.version, this.#version) > 0',
    '',
  ],
  'tables are compared by their changes alone': [
    'a deposed leader with more changes does not erase the counts of its successor',
    'limiter-server.ts',
    'termA - termB || ',
    '',
  ],
  'an election alone makes a table the latest': [
    'a leader that is cut off as soon as it is elected erases no counts',
    'limiter-server.ts',
    'this.recoveredTerm = term;',
    'this.recoveredTerm = this.#copiedTerm = term;',
  ],
  'only the receiver of a copy notes its term': [
    'a leader that has lost its majority keeps the counts that a follower has missed',
    'limiter-server.ts',
    'this.#copiedTerm = Math.max(this.#copiedTerm, term);',
    '',
  ],
  'a page overtakes the changes that it includes': [
    'a copy of many pages counts each concurrent request once',
    'limiter-server.ts',
    'count twice.\n      this.#flush();',
    'count twice.',
  ],
};

it.each(Object.entries(BUGS))('catches the bug: %s', async (_, [rule, file, find, replace]) => {
  const patch = { file: `packages/cluster/src/services/${file}`, find, replace };
  const patched = await importPatched<Rules>(RULES, patch);
  await expect(patched.RULES[rule]!()).rejects.toMatchObject({ code: 'ERR_ASSERTION' });
});
