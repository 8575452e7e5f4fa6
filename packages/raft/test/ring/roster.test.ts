import { expect, it } from 'vitest';
import { applyToRoster, EMPTY_ROSTER, type RosterCommand } from '../../src/ring/roster.ts';

const add = (...ids: string[]): RosterCommand => ({ type: 'add', ids });
const down = (...ids: string[]): RosterCommand => ({ type: 'down', ids });
const join = (id: string): RosterCommand => ({ type: 'join', id });
const leave = (id: string): RosterCommand => ({ type: 'leave', id });
const left = (id: string): RosterCommand => ({ type: 'left', id });

function after(...commands: RosterCommand[]) {
  const roster = structuredClone(EMPTY_ROSTER);
  for (const command of commands) applyToRoster(roster, command);
  return roster;
}

it('the first roster has the epoch 1, and no predecessor', () => {
  const lists = { down: [], earlier: [], joining: [], leaving: [] };
  expect(after()).toEqual({ epoch: 0, nodes: [], ...lists });
  expect(after(add('a', 'b'))).toEqual({ epoch: 1, nodes: ['a', 'b'], ...lists });
});

it('each change of the owners raises the epoch by 1, and keeps the roster before it', () => {
  expect(after(add('a', 'b'), add('b', 'c'), down('b', 'stranger'), leave('b'))).toMatchObject({
    epoch: 4,
    nodes: ['a', 'c'],
    down: [],
    earlier: [
      { epoch: 1, nodes: ['a', 'b'], down: [] },
      { epoch: 2, nodes: ['a', 'b', 'c'], down: [] },
      { epoch: 3, nodes: ['a', 'b', 'c'], down: ['b'] },
    ],
  });
});

it('keeps the seven latest predecessors, with none missing', () => {
  const flaps = Array.from({ length: 10 }, (_, n) => (n % 2 ? down() : down('b')));
  const { epoch, earlier } = after(add('a', 'b'), ...flaps);
  expect([...earlier.map((each) => each.epoch), epoch]).toEqual([4, 5, 6, 7, 8, 9, 10, 11]);
});

it.each([add('c'), down('b'), join('c'), leave('b'), left('d'), { type: 'poll' } as const])(
  'a repeated command changes nothing: %j',
  (command) => {
    const before = [add('a', 'b', 'd'), leave('d')];
    expect(after(...before, command, command)).toEqual(after(...before, command));
  },
);

it('a node that is leaving gets no keys until it has left', () => {
  const leaving = [add('a', 'b', 'c'), leave('b'), leave('c')];
  expect(after(...leaving, join('b'), add('b'))).toEqual(after(...leaving));
  expect(after(...leaving, left('b'), add('b'))).toMatchObject({
    nodes: ['a', 'b'],
    leaving: ['c'],
  });
});

it('a request to join ends when the node is added or removed', () => {
  const asked = [add('a'), join('a'), join('b'), join('c')];
  expect(after(...asked)).toMatchObject({ epoch: 1, joining: ['b', 'c'] });
  expect(after(...asked, add('b')).joining).toEqual(['c']);
  expect(after(...asked, leave('b'))).toMatchObject({ epoch: 1, joining: ['c'], leaving: ['b'] });
});

it('a command returns the nodes that are still leaving', () => {
  const roster = after(add('a', 'b'));
  expect(applyToRoster(roster, leave('b'))).toEqual(['b']);
  expect(applyToRoster(roster, { type: 'poll', id: 'b' } as RosterCommand)).toEqual(['b']);
  expect(applyToRoster(roster, left('b'))).toEqual([]);
});

it('the last node cannot leave', () => {
  expect(() => after(add('a'), leave('a'))).toThrow("'a' is the last node");
});
