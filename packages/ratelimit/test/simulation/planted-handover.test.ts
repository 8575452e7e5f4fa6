/** Each rule of handover-rules.ts must notice its bug. handover.test.ts runs them without one. */
import { posix } from 'node:path';
import { importPatched } from '@ds/internal/planted';
import { expect, it } from 'vitest';

type Rules = typeof import('./handover-rules.ts');
const RULES = new URL('./handover-rules.ts', import.meta.url);

const BUGS: Record<string, [rule: keyof Rules, file: string, find: string, replace: string]> = {
  'a pull ignores its pages': [
    'shortPeriodMoves',
    'takeover.ts',
    'limiters.merge(response.copies);',
    '',
  ],
  'leases are not recalled': [
    'unspentTokensReturn',
    'handover.ts',
    'this.#limiters.returnLeasesTo(from);',
    '',
  ],
  'the higher count always wins': [
    'refundOutlivesOlderCopy',
    'count-table.ts',
    'isLater = this.isCopied',
    'isLater = false',
  ],
  'an empty count is freed like any other': [
    'fullRefundOutlivesLeftoverCopy',
    'count-table.ts',
    'if (isCopied) counts.slots',
    'if (false) counts.slots',
  ],
  'counts are copied too rarely': [
    'crashForgetsOneSecond',
    'handover.ts',
    'PUSH_MS = 1_000',
    'PUSH_MS = 2_000',
  ],
  'only a count that was granted is copied': [
    'crashForgetsNoPenalty',
    'count-table.ts',
    ': this.copyAt(slot);',
    ': undefined;',
  ],
  'a new slot has no pace': [
    'unusedBucketSpoilsNoCopies',
    '../algorithms/token-bucket.ts',
    '.fill(this.#firstLimit, this.#paces.length)',
    '',
  ],
  'a successor is not asked for its copies': [
    'restartedOwnerPulls',
    'handover.ts',
    'view.ownerOf(key).node === to ||',
    '',
  ],
  'a reconnection pulls nothing': ['successorCatchesUp', 'endpoints.ts', "kind !== 'up'", 'true'],
  'a version has no epoch': [
    'returningOwnerYields',
    'count-table.ts',
    'epoch - (this.#epochs[known] ?? 0) ||',
    '',
  ],
  'an owner releases a view that it still uses': [
    'laggingOwnerIsAwaited',
    'ownership.ts',
    'return this.#epoch >= epoch;',
    'return true;',
  ],
  'an owner releases its keys during its own wait': [
    'ownerOfAnEarlierViewIsAwaited',
    'handover.ts',
    'server.isOpen(previous, clock.monotonic())',
    'true',
  ],
  'a new owner opens amid the pages': [
    'manyPagesAreAwaited',
    'takeover.ts',
    'server.postpone(view.epoch, clock.monotonic());',
    '',
  ],
  'copies have no room of their own': [
    'copiesEvictNoKeys',
    'endpoint.ts',
    '2 * ownership.maxKeys',
    'ownership.maxKeys',
  ],
};

it.each(Object.entries(BUGS))('catches the bug: %s', async (_, [rule, file, find, replace]) => {
  const patch = { file: posix.join('packages/ratelimit/src/leases', file), find, replace };
  const patched = await importPatched<Rules>(RULES, patch);
  await expect(patched[rule]()).rejects.toMatchObject({ code: 'ERR_ASSERTION' });
});
