/** Client undo while the server prunes. */
import { describe, expect, it } from 'vitest';
import { Document, pruning } from '../../src/document.ts';
import { schema, TestServer } from './test-server.ts';

const AGE_MS = 60_000;

it('an undo never reaches pruned history, even after a disconnection', async () => {
  const testServer = new TestServer({ pruneAfterMs: AGE_MS });
  const open = (replica: number) => new Document({ replica, schema, pruning });
  const pages = [1, 2, 3].map((replica) => testServer.page('a', open(replica)));
  const [alice, ben, carol] = pages as [(typeof pages)[0], (typeof pages)[0], (typeof pages)[0]];
  for (const page of pages) {
    page.add(`first of ${page.self}`);
    await testServer.pass(100);
  }
  testServer.network.cut('server', carol.self);
  for (let day = 0; day < 5; day += 1) {
    ben.add(`${day}`);
    await testServer.pass(100);
    testServer.clock.advance(AGE_MS);
  }
  testServer.network.heal('server', carol.self);
  await testServer.pass(12_000);
  expect(pages.map(({ document }) => document.canUndo)).toEqual([false, true, false]);
  for (const { document } of pages) for (let step = 0; step < 9; step += 1) document.undo();
  await testServer.pass(300);
  alice.add('last');
  await testServer.pass(12_000);
  const late = testServer.page('a', open(4));
  await testServer.pass(12_000);
  for (const page of [...pages, late]) {
    expect(page.titles()).toEqual(late.titles());
    expect(page.room.status).toMatchObject({ isSaved: true, problem: undefined });
  }
  expect(late.titles().slice(0, 3)).toEqual(pages.map(({ self }) => `first of ${self}`));
  expect(late.titles().length).toBeLessThan(3 + 5 + 1);
  await testServer.rooms.close();
});

describe.each([1, 2, 3, 4, 5])('an undo concurrent with pruning on day %i', (day) => {
  it.each(['on its way', 'without a network'])('is applied or has no effect: %s', async (how) => {
    const testServer = new TestServer({ pruneAfterMs: AGE_MS });
    const open = (replica: number) => new Document({ replica, schema, pruning });
    const [alice, ben] = [testServer.page('a', open(1)), testServer.page('a', open(2))];
    const nextDay = (): void => {
      testServer.clock.advance(AGE_MS);
      ben.add('from Ben');
    };
    alice.add('first');
    await testServer.pass(100);
    const early = alice.document.version();
    for (let passed = 1; passed < day; passed += 1) {
      nextDay();
      await testServer.pass(100);
    }
    if (how !== 'on its way') testServer.network.cut('server', alice.self);
    // The server prunes on receiving Ben's edit, and receives this undo just afterwards.
    nextDay();
    alice.document.undo();
    alice.add('last');
    await testServer.pass(AGE_MS / 2);
    testServer.network.heal('server', alice.self);
    for (let passed = 0; passed < 4; passed += 1) {
      await testServer.pass(1_000);
      nextDay();
    }
    await testServer.pass(12_000);
    const late = testServer.page('a', open(3));
    await testServer.pass(1_000);
    for (const { room, titles } of [alice, ben, late]) {
      expect(room.status).toMatchObject({ isSaved: true, problem: undefined });
      expect(titles()).toEqual(late.titles());
    }
    const isUndone = !late.titles().includes('first');
    expect(late.titles()).toHaveLength(day + 4 + (isUndone ? 1 : 2));
    expect(late.titles()).toContain('last');
    const past = (): unknown => late.document.at(early);
    expect(past).toThrow(expect.objectContaining({ code: 'CRDT_FORGOTTEN' }));
    await testServer.rooms.close();
  });
});
