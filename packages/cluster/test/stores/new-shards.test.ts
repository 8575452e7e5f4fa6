import { expect, it } from 'vitest';
import { diagnose } from '../../src/stores/control-plane/shard-diagnosis.ts';
import { checkDefinition } from '../../src/stores/definition.ts';

it.each([
  ['abc', 'wait'],
  ['ab', 'start c'],
])('the remedy for a new shard risks no data, with members %s up', (up, remedy) => {
  const diagnosis = diagnose({
    store: 's',
    definition: checkDefinition({ topology: 'raft' }),
    shard: 1,
    members: [...'abc'],
    settled: [...'abc'],
    isNew: true,
    isMoving: false,
    isIdle: false,
    idleLeaver: undefined,
    replicas: [],
    hasAnswered: (member) => up.includes(member),
    isRemoved: () => false,
  });
  expect(diagnosis?.text).toBe(
    `must first start on a, b, c; ${remedy}, or run \`ds-cluster stores cancel-alteration s\``,
  );
});
