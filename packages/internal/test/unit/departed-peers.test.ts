import { expect, it } from 'vitest';
import { UnknownOwners } from '../../src/placement/unknown-owners.ts';
import { ViewDisagreements } from '../../src/placement/view-disagreements.ts';

it('departed clients are forgotten, and do not silence the alert about a misspelled owner', () => {
  const problems: string[] = [];
  let nowMs = 0;
  let emit = (_: { kind: string; peer: string }) => {};
  const nodes = ['a', 'b', 'typo'];
  const owners = new UnknownOwners({
    transport: {
      self: 'a',
      onPeer(listener) {
        emit = listener;
        return () => {};
      },
    },
    clock: { monotonic: () => nowMs },
    nodes: () => nodes,
    consequence: 'nothing works',
    onProblem: (problem) => problems.push(problem),
  });

  for (const peer of ['b', ...Array.from({ length: 5_000 }, (_, i) => `web-${i}`)]) {
    emit({ kind: 'up', peer });
    emit({ kind: 'down', peer });
  }
  for (nowMs of [0, 5_000]) for (const owner of ['b', 'typo']) owners.check(owner, nodes);
  expect(problems).toEqual([expect.stringMatching(/^the owner 'typo'.*knows 'a', 'b'\. /)]);
});

it('clients that lagged behind earlier views do not silence the alert about another ring', () => {
  const problems: string[] = [];
  const disagreements = new ViewDisagreements({
    clock: { monotonic: () => 0 },
    graceMs: 1_000,
    consequence: 'nothing works',
    onProblem: (problem) => problems.push(problem),
  });

  for (let i = 0; i < 5_000; i += 1) disagreements.check(`web-${i}`, 1, 2, true);
  disagreements.check('b', 3, 3, false);
  expect(problems).toEqual([expect.stringContaining("'b' and this node have different views")]);
});
