/** The stored format of tables, and the layouts of several members, without an engine. */
import { readFileSync } from 'node:fs';
import { ManualClock } from '@ds/clock/memory';
import { expect, it } from 'vitest';
import {
  type Key,
  type Tables,
  table,
  typedReader,
  typedTransaction,
  WriteSet,
} from '../../src/index.ts';
import { type TableStep, tableSetOf } from '../../src/internal.ts';
import { MemoryStore } from '../../src/memory.ts';

type User = { id: number; email?: string; team?: string; until?: number };
type Entries = [key: Key, value: unknown][];

const GOLDEN: Entries = JSON.parse(
  readFileSync(new URL('../golden/tables-v1.json', import.meta.url), 'utf8'),
);
const V1 = { users: table<User>({ key: 'id', indexes: ['team'], expires: 'until' }) };
const V2 = {
  users: table<User>({
    key: 'id',
    unique: ['email'],
    indexes: [['team', 'until']],
    expires: 'until',
  }),
};

function stateOf(entries: Entries = []) {
  const bytes = new WriteSet(new MemoryStore());
  const store = typedTransaction(bytes);
  for (const [key, value] of entries) store.put(key, value);
  const as = (tables: Tables, self: string, members = [self]) => {
    const set = tableSetOf('test', { tables });
    const context = { clock: new ManualClock(), members: () => members };
    const run = (step: TableStep) => set.runStep(store, step, context);
    const deploy = () => [run(['declare', self, set.declared]), run(['reconcile', 'users'])];
    return { run, deploy, users: (now = 0) => set.views(store, now).users! };
  };
  const indexes = () =>
    (store.get([null, 'users']) as { indexes: { fields: string[] }[] }).indexes.map(({ fields }) =>
      fields.join(),
    );
  const dump = (): Entries => Array.from(store.range(), ({ key, value }) => [key, value]);
  return { bytes, as, indexes, dump };
}

it('writes format 1: every form of entry, an unfinished index and a removed one', () => {
  const { as, dump } = stateOf();
  const users = as(V1, 'a').users();
  users.put({ id: 1, email: 'ada', team: 'x', until: 500 });
  users.put({ id: 2, email: 'twin' });
  users.put({ id: 3, email: 'twin', team: 'x' });
  users.put({ id: 4 });
  const next = as(V2, 'a');
  next.deploy();
  expect(next.run(['build', 'users', 3])).toEqual({
    records: 4,
    isComplete: true,
    duplicates: [[[2], [3]]],
  });
  expect(dump()).toEqual(GOLDEN);
});

it('reads format 1, and finishes its work', () => {
  const { as, dump } = stateOf(GOLDEN);
  const { users, run } = as(V2, 'a');
  expect(users(499).get({ email: 'ada' })).toEqual({ id: 1, email: 'ada', team: 'x', until: 500 });
  expect(users(500).get({ email: 'ada' })).toBeUndefined();
  expect(() => users().get({ email: 'twin' })).toThrow(/several records/);
  expect(
    users()
      .find({}, { orderBy: 'email' })
      .map(({ id }) => id),
  ).toEqual([4, 1, 2, 3]);

  const ofTeam = () =>
    users()
      .find({ team: 'x' }, { orderBy: 'until' })
      .map(({ id }) => id);
  expect(ofTeam).toThrow("the index [team, until] of the table 'users' is being built");
  run(['build', 'users', 4]);
  expect(ofTeam()).toEqual([3, 1]);
  while (run(['drop', 'users']));
  expect(dump().filter(([key]) => (key as Key[])[2] === 1)).toEqual([]);
});

it('refuses a later format, and a foreign value under its keys', () => {
  for (const value of [{ format: 2 }, null, 'mine']) {
    const { as } = stateOf([
      [[null, 'users'], value],
      [[null, ''], value],
    ]);
    expect(() => as(V1, 'a').users().get({ id: 1 })).toThrow(/not in their format 1/);
    expect(as(V1, 'a').deploy).toThrow(/not in their format 1/);
  }
});

it('an index exists while any member declares it, or has yet to declare', () => {
  const { as, indexes } = stateOf();
  as(V1, 'a').users().put({ id: 1 });
  const both = ['team', 'until', 'email', 'team,until'];
  as(V2, 'a', ['a', 'b']).deploy();
  expect(indexes()).toEqual(both);
  as(V1, 'b', ['a', 'b']).deploy();
  expect(indexes()).toEqual(both);
  as(V2, 'a', ['a']).deploy();
  expect(indexes()).toEqual(['until', 'email', 'team,until']);
});

it('old code maintains a new unique index, and only new code waits for it', () => {
  const { as } = stateOf();
  const [old, next] = [as(V1, 'a', ['a', 'b']), as(V2, 'b', ['a', 'b'])];
  old.users().put({ id: 1, email: 'ada' });
  next.deploy();
  expect(() => next.users().put({ id: 2, email: 'bob' })).toThrow(/being built/);
  old.users().put({ id: 2, email: 'bob' });
  old.run(['build', 'users', 3]);
  old.users().put({ id: 3, email: 'eve' });
  expect(['bob', 'eve'].map((email) => next.users().get({ email })?.id)).toEqual([2, 3]);
  expect(() => old.users().put({ id: 4, email: 'eve' })).toThrow(/another record/);
});

it('a reader cannot write, and a malformed step changes nothing', () => {
  const { as, bytes, dump } = stateOf(GOLDEN);
  const { users } = tableSetOf('test', { tables: V2 }).views(typedReader(bytes), 0);
  expect(() => users!.put({ id: 9 })).toThrow(/cannot write/);
  expect(() => users!.delete({ id: 1 })).toThrow(/cannot write/);
  const steps = [
    null,
    ['x', 'users'],
    ['drop', ''],
    ['declare', 'a', [null]],
    ['expire', 'users', 7],
  ];
  for (const step of steps) expect(() => as(V2, 'a').run(step as never)).toThrow(/no step/);
  expect(dump()).toEqual(GOLDEN);
});
