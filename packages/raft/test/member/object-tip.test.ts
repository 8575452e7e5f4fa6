import { readFileSync } from 'node:fs';
import { inspect } from 'node:util';
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { ObjectTip } from '../../src/member/state/tip.ts';
import { resolveMoves } from '../../src/state-machine/draft/moves.ts';
import { Overlay } from '../../src/state-machine/draft/overlay.ts';
import { applyPatches, recordChanges } from '../../src/state-machine/object-state.ts';
import { decodePatches } from '../../src/state-machine/state-json.ts';
import { bytes, text } from './machine.ts';

type Order = { id: number; note: string };
type Shop = { today: Order[]; all: Order[]; archive: Record<string, unknown> };
type Command = (state: Shop, id: number) => unknown;

const order = (id: number) => ({ id, note: 'a "quoted", long note'.repeat(3) });
const shop = (orders: number): Shop => ({
  today: Array.from({ length: orders }, (_, id) => order(id)),
  all: [],
  archive: {},
});

function tipOf(committed: Shop) {
  let next: (state: Shop) => unknown;
  const tip = new ObjectTip(committed, (state) => bytes(void next(state as Shop)));
  return (command: Command, id = 0, hasMoves = true) => {
    next = (state) => command(state, id);
    const evaluated = tip.run({} as never, () => hasMoves);
    if (evaluated.patches) tip.keep(evaluated);
    return evaluated.changes[0] ?? bytes('[]');
  };
}

const MOVES: Record<string, Command> = {
  assigned: (state) => ([state.archive.day, state.today] = [state.today, []]),
  wrapped: (state, id) => (state.archive.day = { id, orders: state.today }),
  spliced: (state) => (state.archive.day = state.today.splice(0)),
  appended: (state) => state.all.push(...state.today.splice(1)),
  filtered: (state) => (state.today = state.today.filter(({ id }) => id !== 7)),
  'changed first': (state, id) => {
    state.today.unshift(order(id));
    state.today.at(-1)!.note = `${id}`;
    state.archive.day = state.today;
  },
};

it.each(Object.entries(MOVES))('a large array that is %s is logged as a move', (_, command) => {
  const moved = tipOf(shop(500))(command);
  expect(moved.length).toBeLessThan(600);
  expect(text(resolveMoves(shop(500), moved))).toBe(text(tipOf(shop(500))(command, 0, false)));
});

it.each<[string, Command]>([
  ['have a value between them', ({ today }) => [today[0], null, today[1]]],
  ['are of different arrays', ({ today, all }) => [today[0], all[1]]],
  ['are of a nested array', ({ archive }) => [...(archive.old as Order[])]],
])('a move keeps items with consecutive indexes that %s', (_, select) => {
  const before = () => ({
    ...shop(2),
    all: [order(2), order(3)],
    archive: { old: [order(4), order(5)] },
  });
  const command: Command = (state) => (state.archive.day = select(state, 0));
  const moved = tipOf(before())(command);
  expect(text(moved)).toContain('pieces');
  expect(text(resolveMoves(before(), moved))).toBe(text(tipOf(before())(command, 0, false)));
});

it('a tip and the committed state that it shares each equal a serial run, at any lag', () => {
  const commands: Command[] = [
    ...Object.values(MOVES),
    (state, id) => state.today.push(order(id), order(-id - 1)),
    (state) => state.today.shift(),
    (state) => state.all.reverse(),
    (state) => delete state.archive.day,
  ];
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = seededRandom(seed);
    const committed = shop(seed === 1 ? 1_100 : 10);
    let model = JSON.stringify(committed);
    const run = tipOf(committed);
    const inFlight: [effect: Uint8Array, after: string][] = [];
    for (let id = 0; id < 25; id += 1) {
      const command = commands[Math.floor(random() * commands.length)]!;
      const plain = JSON.parse(model);
      command(plain, id);
      model = JSON.stringify(plain);
      inFlight.push([run(command, id, random() < 0.5), model]);
      while (inFlight.length > 0 && random() < 0.5) {
        const [effect, after] = inFlight.shift()!;
        applyPatches(committed, decodePatches(resolveMoves(committed, effect)));
        expect(JSON.stringify(committed)).toBe(after);
      }
      run((state) => expect(JSON.stringify(state)).toBe(model));
    }
  }
});

it('a new tip reads only the parts that a command changes', () => {
  const { proxy, revoke } = Proxy.revocable([], {});
  revoke();
  const committed = { ...shop(1), all: proxy };
  tipOf(committed)((state) => state.today.push(order(1)));
  expect(committed.today).toHaveLength(1);
});

it('a new tip lists no keys of the objects that a command writes to', () => {
  const wide = <Part extends object>(part: Part) =>
    new Proxy(part, { ownKeys: () => expect.unreachable('the keys were listed') });
  const committed = wide({ ...shop(0), archive: wide({ old: 1, year: wide({ day: 1 }) }) });
  const run = tipOf(committed);
  run(({ archive }) => [delete archive.old, (Object(archive.year).day += 1)]);
  run(({ archive }) => expect([archive.old, Object(archive.year).day]).toEqual([undefined, 2]));
  expect([committed.archive.old, committed.archive.year.day]).toEqual([1, 1]);
});

it('a tip orders its keys as a plain object does, however they are added, deleted and committed', () => {
  type Tree = { [key: string]: Tree | null };
  const keys = ['a', 'b', 'c', '7', '10', '01', '4294967294', '4294967295'];
  for (let seed = 1; seed <= 20; seed += 1) {
    const random = seededRandom(seed);
    const anyKey = () => keys[Math.floor(random() * keys.length)]!;
    const model: Tree = { b: { a: null, 7: null }, 10: null };
    const committed = structuredClone(model);
    let command: (state: Tree) => void;
    const tip = new ObjectTip(committed, (state) => bytes(void command(state as Tree)));
    const inFlight: Uint8Array[] = [];

    for (let step = 0; step < 150; step += 1) {
      const [outer, key, choice] = [anyKey(), anyKey(), random()];
      const change = (state: Tree) => {
        const part = state[outer] ?? state;
        if (choice < 0.6) delete part[key];
        if (choice > 0.4) part[key] = choice > 0.8 ? { a: null, 10: null } : null;
      };
      command = (state) => {
        expect(JSON.stringify(state)).toBe(JSON.stringify(model));
        change(state);
      };
      const evaluated = tip.run({} as never);
      change(model);
      if (evaluated.patches) tip.keep(evaluated);
      inFlight.push(...evaluated.changes);

      while (inFlight.length > 0 && random() < 0.4) {
        applyPatches(committed, decodePatches(inFlight.shift()!));
        tip.landed();
      }
    }
  }
});

it('an overlay forgets a deleted key once the deletion has committed', () => {
  const base: { job?: number } = { job: 1 };
  const overlay = new Overlay(base);
  const tombstone = overlay.delete('job');
  delete base.job;
  overlay.release(tombstone);
  // Only a tombstone that is still in memory could hide this.
  base.job = 2;
  expect(overlay.get('job')).toBe(2);
});

it('moves keep their format, and damaged ones change nothing or fit', () => {
  const golden = readFileSync(new URL('../golden/patches-2', import.meta.url));
  const close: Command = (state) => ([state.archive.monday, state.today] = [[...state.today], []]);
  expect(text(tipOf(shop(2))(close))).toBe(text(golden));
  expect(() => resolveMoves(shop(1), golden)).toThrow('lacks');
  expect(() => resolveMoves(shop(2), bytes(text(golden).replace('2', '3')))).toThrow('format 3');
  const random = seededRandom(1);
  for (let at = 0; at < golden.length; at += 1) {
    const [state, damaged] = [shop(2), golden.with(at, 32 + Math.floor(95 * random()))];
    try {
      applyPatches(state, decodePatches(resolveMoves(state, damaged)));
    } catch {
      expect(state).toEqual(shop(2));
    }
  }
});

it('console.log shows the values that a command has written', () => {
  const { result } = recordChanges({ count: 0, list: [{ a: 1 }] }, (state) => {
    state.count += 1;
    state.list[0]!.a = 2;
    state.list.push({ a: 3 });
    return inspect(state);
  });
  expect(result).toMatch(/count: 1,.*a: 2.*a: 3/s);
});
