import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { type HistoryEntry, replay, saga } from '../../src/index.ts';
import { golden, play } from '../golden-histories.ts';

const file = new URL('../golden/histories-1.json', import.meta.url);
const kept = JSON.parse(readFileSync(file, 'utf8')) as Record<keyof typeof golden, HistoryEntry[]>;

describe('a golden history', () => {
  it('replays to its original outcome', () => {
    const completed = replay(golden.completed, kept.completed);
    expect(completed.ending).toBe('completed');
    expect(completed.results).toMatchObject({ inner: { reserve: 'done' }, count: 7, last: 'done' });
    expect(replay(golden.compensated, kept.compensated).ending).toBe('compensated');
    expect(replay(golden.parked, kept.parked).parked).toMatchObject([{ step: 'broken' }]);
    // Every prefix replays too.
    for (const [name, history] of Object.entries(kept)) {
      const definition = golden[name as keyof typeof golden];
      for (let end = 1; end < history.length; end += 1) replay(definition, history.slice(0, end));
    }
  });

  it('is reproduced by the current code', async () => {
    // Stack traces depend on the location of the checkout, and these histories have no key round.
    const played = JSON.stringify(await play(), (key, value) =>
      key === 'stack' || key === 'keyRound' ? undefined : value,
    );
    expect(JSON.parse(played)).toEqual(kept);
  });

  it('does not match changed steps, and the error names the step', () => {
    const step = { run: () => 1, compensate: null };
    const changed = saga<number>('completed').step('second', step).step('first', step);
    expect(() => replay(changed, kept.completed)).toThrow(/cannot accept 'failed'.*'first'/);
  });
});
