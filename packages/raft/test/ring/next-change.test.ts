import { expect, it } from 'vitest';
import type { RaftStatus } from '../../src/index.ts';
import { nextChange } from '../../src/ring/next-change.ts';
import { configurationOf } from '../core/lone-core.ts';

/** 'a' leads the voters a, b and c. The learner 'd' is silent, and 'e' has caught up. */
function changeWith(votersNext: readonly string[]) {
  const nodes = [...'abcde'];
  const peers = Object.fromEntries([...'bce'].map((id) => [id, { active: true, matchIndex: 9 }]));
  const configuration = { ...configurationOf('abc', 'de'), votersNext };
  const status = { self: 'a', members: nodes, configuration, peers } as unknown as RaftStatus;
  return nextChange(status, { nodes, down: [], retired: [], caughtUpIndex: 9 });
}

it("a learner is promoted only once another's interrupted promotion has been cancelled", () => {
  expect(changeWith(['d'])).toEqual([{ type: 'learner', id: 'd' }]);
  expect(changeWith(['e'])).toEqual([{ type: 'voter', id: 'e' }]);
  expect(changeWith([])).toEqual([{ type: 'voter', id: 'e' }]);
});
