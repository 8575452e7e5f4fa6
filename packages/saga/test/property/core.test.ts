import { seededRandom } from '@ds/sim';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { SagaEvent } from '../../src/core/history.ts';
import { advance } from '../../src/core/internal-transitions.ts';
import { RunCore } from '../../src/core/run-core.ts';
import type { Action } from '../../src/core/steps-and-compensation.ts';
import { build, drawPlan, wayOf } from '../simulation/plan.ts';

const step = { run: (): void => {} };
const error = { name: 'Error', message: 'no reply' };

/** Picks a possible outcome of an action. */
function outcomeOf(action: Action, core: RunCore, random: () => number): SagaEvent | undefined {
  if (!('step' in action)) return undefined;
  const at = { step: action.step };
  const luck = random();
  switch (action.do) {
    case 'run': {
      if (luck < 0.7) return { type: 'ended', ...at, result: luck };
      if (luck < 0.8) return { type: 'failed', ...at, error, verdict: 'retry', atMs: 5 };
      const verdict = core.isPastPivot || action.node.isPivot ? 'park' : 'compensate';
      return { type: 'failed', ...at, error, verdict, ...(luck < 0.9 && { refused: true }) };
    }
    case 'settle':
      if (luck < 0.5) return { type: 'ended', ...at };
      return { type: 'failed', ...at, error, verdict: 'compensate' };
    case 'compensate':
      if (luck < 0.8) return { type: 'compensated', ...at };
      return { type: 'compensation-failed', ...at, error, verdict: 'park' };
    case 'wait':
      if (action.atMs !== undefined) return { type: 'woke', ...at };
      return { type: 'signalled', name: action.step, payload: luck };
    case 'ask':
      return luck < 0.5 ? { type: 'retried' } : { type: 'skipped', ...at };
    default:
      return undefined;
  }
}

it('for any step outcomes, a saga terminates, keeps its order and matches its replay', async () => {
  const property = fc.property(fc.integer({ min: 0 }), (seed) => {
    const random = seededRandom(seed);
    const plan = drawPlan(random);
    const definition = build('any', plan, (_, { undo }) => {
      return undo === 'never'
        ? step
        : { ...step, compensate: undo === 'possible' ? step.run : null };
    });
    const way = wayOf(plan);
    const core = new RunCore(definition, 'any');
    const history: SagaEvent[] = [
      { type: 'started', saga: 'any', version: 1, input: null, atMs: 1, by: 'one' },
    ];
    core.apply(history[0]!);
    const begun = new Set<string>();
    while (core.ending === undefined) {
      expect(history.length).toBeLessThan(2_000);
      history.push(...advance(core, 1));
      const actions = core.next();
      for (const action of actions) {
        if (action.do !== 'run') continue;
        expect(core.direction).toBe('forward');
        // Each predecessor has finished: it has a result, or has started and has no pending action.
        for (const { path } of way.find(({ path }) => path === action.step)!.before) {
          expect(
            begun.has(path) && !actions.some((each) => 'step' in each && each.step === path),
          ).toBe(true);
        }
        begun.add(action.step);
      }
      const action = actions[Math.floor(random() * actions.length)];
      const event = action && outcomeOf(action, core, random);
      if (event === undefined) continue;
      const isPastPivot = core.isPastPivot;
      core.apply(event);
      history.push(event);
      if (isPastPivot) expect(core.direction).toBe('forward');
    }
    const replayed = new RunCore(definition, 'any');
    for (const event of history) replayed.apply(event);
    expect(replayed.ending).toBe(core.ending);
    expect(replayed.results).toEqual(core.results);
    expect([...replayed.steps]).toEqual([...core.steps]);
  });
  await fc.assert(property, { numRuns: 300 });
});
