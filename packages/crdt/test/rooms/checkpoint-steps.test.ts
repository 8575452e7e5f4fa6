/** No writer can make one step of building a checkpoint take quadratic time. */
import { ManualClock } from '@ds/clock/memory';
import { afterEach, expect, it, vi } from 'vitest';
import { Commits } from '../../src/document/history/commits.ts';
import { NEVER } from '../../src/document/history/packed-bytes.ts';
import { MoveResolver } from '../../src/document/state/move-resolution.ts';
import { Document, list, tree } from '../../src/document.ts';
import { openServerDocument, renewCheckpoint, saveOf } from '../../src/rooms/server-document.ts';
import { TimeSlicer } from '../../src/rooms/time-slicer.ts';
import { SpanTree } from '../../src/text/span-tree.ts';

const schema = { items: list(''), outline: tree({ title: '' }) };
const COUNT = 300;

afterEach(() => void vi.restoreAllMocks());

/** Returns the calls of one method in all steps, and in the step that has most. */
function countCalls<Owner extends object>(
  updates: readonly Uint8Array[],
  owner: Owner,
  method: keyof Owner,
): { all: number; most: number } {
  const server = openServerDocument();
  const replayed = new Document({ replica: 9, schema });
  for (const update of updates) for (const each of [server, replayed]) each.apply(update);

  const original = owner[method] as (...given: unknown[]) => unknown;
  let calls = 0;
  let most = 0;
  owner[method] = function (this: unknown, ...given: unknown[]) {
    calls += 1;
    return original.apply(this, given);
  } as Owner[keyof Owner];
  try {
    const steps = renewCheckpoint(server);
    for (let done = false; !done;) {
      const before = calls;
      done = steps.next().done === true;
      most = Math.max(most, calls - before);
    }
  } finally {
    owner[method] = original as Owner[keyof Owner];
  }
  const loaded = Document.load(saveOf(server, NEVER), { replica: 9, schema });
  expect(loaded.value).toEqual(replayed.value);
  return { all: calls, most };
}

it('concurrent insertions at one place take a step each', () => {
  const updates = Array.from({ length: COUNT }, (_, nth) =>
    new Document({ replica: nth + 1, schema }).change(({ items }) => items.push('x')),
  );
  const { all, most } = countCalls(updates, SpanTree.prototype, 'nextSpan');
  expect(all).toBeGreaterThan(COUNT ** 2 / 4);
  expect(most).toBeLessThan(2 * COUNT);
});

it('one undo of many moves is split, down to the check of a single move', () => {
  const author = new Document({ replica: 1, schema });
  author.change(({ outline }) => {
    for (let nth = 0; nth <= COUNT; nth += 1) outline.push({ title: `${nth}` });
  });
  const [, ...nodes] = author.value.outline;
  author.change(({ outline }) => {
    for (const node of nodes) outline.at(0).children.move(node, 0);
  });
  author.undo();

  const updates = [author.updateSince()];
  const checks = countCalls(updates, MoveResolver.prototype, 'recheck');
  expect([checks.all > COUNT ** 2 / 4, checks.most]).toEqual([true, 1]);
  expect(countCalls(updates, Commits.prototype, 'heightOf').most).toBeLessThan(10 * COUNT);
});

it('jobs share one budget of time and take turns, and a failure ends only its own job', async () => {
  const clock = new ManualClock();
  let nowMs = 0;
  const order: string[] = [];
  function* job(name: string, steps: number, error?: Error): Generator<undefined> {
    for (let rest = steps; rest > 0; rest -= 1) {
      order.push(name);
      nowMs += 2;
      yield;
    }
    if (error) throw error;
  }
  const slicer = new TimeSlicer({
    monotonic: () => nowMs,
    setTimer(delayMs, fire) {
      order.push('|');
      return clock.setTimer(delayMs, fire);
    },
  });

  const outcomes = Promise.allSettled([
    slicer.run(job('a', 5), () => false),
    slicer.run(job('b', 1, new Error('broken')), () => false),
    slicer.run(job('c', Number.POSITIVE_INFINITY), () => order.includes('c')),
  ]);
  await clock.run(10);
  expect(order.join('')).toBe('aa|bc|aa|a');
  expect((await outcomes).map(({ status }) => status)).toEqual([
    'fulfilled',
    'rejected',
    'fulfilled',
  ]);
});
