import { describe, expect, it } from 'vitest';
import { FAULTS, generatePage } from '../../examples/commit-page.ts';
import {
  NODES,
  type Outcome,
  type Protocol,
  type Scenario,
  simulate,
} from '../../examples/commit-simulation.ts';
import { threePhaseCommit } from '../../examples/three-phase-commit.ts';
import { twoPhaseCommit } from '../../examples/two-phase-commit.ts';

const disagrees = ({ committed, aborted }: Outcome): boolean =>
  committed.length > 0 && aborted.length > 0;
const blocks = ({ blocked }: Outcome): boolean => blocked.length > 0;

/** For each fault, the steps after which it makes `holds` true. Omits faults without any. */
async function stepsWhere(
  protocol: Protocol,
  holds: (outcome: Outcome) => boolean,
  scenario: Scenario = {},
) {
  const found: Record<string, number[]> = {};
  for (const [name, fault] of Object.entries(FAULTS)) {
    for (let afterSteps = 0; afterSteps <= 6; afterSteps += 1) {
      const outcome = await simulate(protocol, { ...scenario, fault, afterSteps });
      if (holds(outcome)) found[name] = [...(found[name] ?? []), afterSteps];
    }
  }
  return found;
}

describe.each([
  ['two-phase commit', twoPhaseCommit],
  ['three-phase commit', threePhaseCommit],
])('%s', (_name, protocol) => {
  it('commits without faults, unless a participant votes no', async () => {
    expect((await simulate(protocol)).committed).toEqual(NODES);
    expect((await simulate(protocol, { votesNo: 'A' })).aborted).toEqual(NODES);
  });

  it('never commits after a no vote', async () => {
    const commits = ({ committed }: Outcome): boolean => committed.length > 0;
    expect(await stepsWhere(protocol, commits, { votesNo: 'B' })).toEqual({});
  });
});

describe('two-phase commit', () => {
  it('never disagrees', async () => {
    expect(await stepsWhere(twoPhaseCommit, disagrees)).toEqual({});
  });

  it('blocks when a participant has voted yes and reaches no node that can decide', async () => {
    expect(await stepsWhere(twoPhaseCommit, blocks)).toEqual({
      'Coordinator crashes': [2],
      'Coordinator and A crash': [2, 3],
      'Coordinator is cut off': [2],
      'A is cut off': [1, 2],
      'B is cut off': [2, 3],
    });
  });

  it('reaches agreement once a partition heals', async () => {
    const fails = (outcome: Outcome): boolean => blocks(outcome) || disagrees(outcome);
    expect(await stepsWhere(twoPhaseCommit, fails, { heals: true })).toEqual({
      'Coordinator crashes': [2],
      'Coordinator and A crash': [2, 3],
    });
  });
});

describe('three-phase commit', () => {
  it('never blocks', async () => {
    expect(await stepsWhere(threePhaseCommit, blocks)).toEqual({});
  });

  it('disagrees only if a partition isolates prepared nodes from precommitted ones', async () => {
    expect(await stepsWhere(threePhaseCommit, disagrees, { heals: true })).toEqual({
      'Coordinator is cut off': [2],
      'A is cut off': [1, 2],
      'B is cut off': [2, 3],
    });
  });
});

it('the committed page and diagrams are current', async () => {
  for (const [name, content] of Object.entries(await generatePage())) {
    await expect(content).toMatchFileSnapshot(`../../docs/${name}`);
  }
});
