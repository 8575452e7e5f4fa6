import { readFileSync } from 'node:fs';
import type { RaftStatus } from '@ds/raft';
import { expect, it } from 'vitest';
import { lastResortAt, withCommands } from '../../src/member/health/alert-messages.ts';

/** What c advises without a quorum, if the disks of `stale` were lost and `foreign` is in another cluster. */
function adviceOf(stale: string[], foreign: string): string {
  const problems = [
    ...stale.map((node) => ({ kind: 'stale-data', node, message: `disk of ${node}` })),
    { kind: 'foreign-peer', node: foreign, message: 'another cluster' },
  ];
  const configuration = { voters: ['a', 'b', 'c'] };
  const raft = { self: 'c', lastIndex: 9, configuration, problems } as unknown as RaftStatus;
  const alerts = problems.map(({ message }) => withCommands(message, raft));
  return [lastResortAt(raft), ...alerts].join('\n');
}

it.each([[[]], [['b']], [['c']], [['b', 'c']]])(
  'nothing asks for force-new-cluster while a voter is in another cluster (lost disks: %j)',
  (stale) => {
    const advice = adviceOf(stale, 'a');
    expect(advice).not.toContain('force-new-cluster');
    expect(advice).toContain("keep one cluster: 'a' is in another");
  },
);

it('a voter in another cluster is no part of the majority that could replace a member', () => {
  expect(adviceOf(['b'], 'a')).not.toContain('members remove');
});

it('a node of another cluster that is no voter does not hide the last resort', () => {
  expect(adviceOf(['a', 'b'], 'z')).toContain('force-new-cluster');
});

it.each([
  ['is empty', { lastIndex: 0, problems: [] }],
  ['is an older copy', { lastIndex: 9, problems: [{ kind: 'stale-data', message: 'older' }] }],
])('a member whose disk %s leaves the last resort to one with data', (_, status) => {
  const raft = { self: 'c', configuration: { voters: ['a', 'b', 'c'] }, ...status };
  const advice = lastResortAt(raft as unknown as RaftStatus);
  expect(advice).not.toContain('force-new-cluster');
  expect(advice).toContain('at a member that still has its data');
});

it.each([
  'Found a group',
  'Add a node',
  'Replace a lost disk',
  'Continue from a survivor',
  'Make one group of two',
])("an alert that names '%s' in Raft's runbook names a section of the cluster's manual", (name) => {
  const raft = { configuration: { voters: [] }, problems: [] } as unknown as RaftStatus;
  const [, heading, page] = withCommands(`See "${name}" in @ds/raft/docs/runbook.md`, raft).split(
    '"',
  );
  expect(page).toBe(' in @ds/cluster/docs/operations.md');
  const manual = readFileSync(new URL('../../docs/operations.md', import.meta.url), 'utf8');
  expect(manual).toMatch(new RegExp(`^#+ ${heading}$`, 'm'));
});
