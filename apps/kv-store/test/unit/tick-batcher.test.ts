/** Requests of one tick start together; a lone request is not delayed. */
import { ManualClock } from '@ds/clock/memory';
import { Tracer } from '@ds/internal/tracer';
import { expect, it } from 'vitest';
import { TickBatcher } from '../../src/node/tick-batcher.ts';

it('a lone request starts immediately', () => {
  const batch = new TickBatcher(new ManualClock());
  const started: number[] = [];
  batch.add(() => started.push(1), true);
  expect(started).toEqual([1]);
});

it('requests of one tick start together, in arrival order', () => {
  const clock = new ManualClock();
  const batch = new TickBatcher(clock);
  const started: number[] = [];
  batch.add(() => started.push(1), false);
  // Alone now, but it must not overtake the waiting requests.
  batch.add(() => started.push(2), true);
  expect(started).toEqual([]);
  clock.advance(0);
  expect(started).toEqual([1, 2]);
  batch.add(() => started.push(3), false);
  clock.advance(0);
  expect(started).toEqual([1, 2, 3]);
});

it('nothing starts after close', () => {
  const clock = new ManualClock();
  const batch = new TickBatcher(clock);
  const started: number[] = [];
  batch.add(() => started.push(1), false);
  batch.close();
  clock.advance(0);
  expect(started).toEqual([]);
});

it('each request of a tick starts in its own trace', () => {
  const tracer = new Tracer('ds:transport:request');
  const clock = new ManualClock();
  const batch = new TickBatcher(clock);
  const traces: unknown[] = [];
  const add = (): void => batch.add(() => traces.push(tracer.current), false);
  tracer.run('one', add);
  tracer.run('two', add);
  add();
  tracer.run('one', () => clock.advance(0));
  expect(traces).toEqual(['one', 'two', undefined]);
});
