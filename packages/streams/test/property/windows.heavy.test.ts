import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  hopping,
  type Output,
  Pipeline,
  session,
  sliding,
  tumbling,
  type Window,
} from '../../src/index.ts';
import { Task } from '../../src/task.ts';

interface Scenario {
  readonly window: Window;
  readonly merges: boolean;
  readonly lagMs: number;
  readonly latenessMs: number;
  readonly events: readonly { key: string; time: number; restart: boolean }[];
}

const upTo = (max: number, min = 0): fc.Arbitrary<number> => fc.integer({ min, max });
const events = fc
  .array(fc.tuple(fc.constantFrom('a', 'b'), upTo(12, -9), fc.boolean()), {
    maxLength: 40,
    size: 'max',
  })
  .map((list) =>
    list.map(([key, jitter, restart], at) => ({ key, time: at * 2 + jitter - 20, restart })),
  );

/** Collects the indexes of events. With `restarts`, continues from the changelog where marked. */
function run({ window, merges, lagMs, latenessMs, events }: Scenario, restarts: boolean): Output[] {
  const pipeline = new Pipeline();
  const append = (list: number[], more: number | number[]): number[] => {
    list.push(...[more].flat());
    return list;
  };
  pipeline
    .stream<number>('in', { maxOutOfOrderMs: lagMs })
    .window(window, { allowedLatenessMs: latenessMs, late: 'out' })
    .aggregate<number[]>({
      initial: [],
      add: append,
      merge: merges || window.kind === 'session' ? append : undefined,
    })
    .to('out');
  const outputs: Output[] = [];
  const changelog: string[] = [];
  function open(): Task {
    const task = new Task({
      nodes: pipeline.nodes,
      sink: () => (key, value, timestamp) => outputs.push({ key, value, timestamp }),
    });
    for (const [map, key, value] of changelog.map((change) => JSON.parse(change))) {
      task.restore(map, key, value ?? undefined);
    }
    task.restored();
    return task;
  }
  const source = pipeline.nodes[0]!;
  let task = open();
  for (const [index, { key, time, restart }] of events.entries()) {
    task.ingest(source, key, index, time, 0);
    changelog.push(...task.drain().map((change) => JSON.stringify(change)));
    if (restarts && restart) task = open();
  }
  task.advance(source, Infinity);
  for (const [name, map] of task.maps) if (name !== 'watermarks') expect(map.size).toBe(0);
  return outputs;
}

/** Applies the definitions directly, with a list of every window. */
function oracle({
  window: { kind, sizeMs, stepMs },
  lagMs,
  latenessMs,
  events,
}: Scenario): string[] {
  type Open = { key: string; start: number; end: number; members: number[] };
  let windows: Open[] = [];
  const accepted: number[] = [];
  const late: string[] = [];
  /** For each key, the time before which its sessions were forgotten when its open ones began. */
  const forgotten = new Map<string, number>();
  let closed = -Infinity;
  for (const [index, { key, time }] of events.entries()) {
    const inclusive = kind === 'sliding' ? 1 : 0;
    const isOpen = (end: number): boolean => end + inclusive > closed;
    const containing = (): Open[] =>
      windows.filter(
        (w) => w.key === key && isOpen(w.end) && w.start <= time && time < w.end + inclusive,
      );
    const create = (start: number, members: number[]): void => {
      const exists = windows.some((w) => w.key === key && w.start === start);
      if (!exists && isOpen(start + sizeMs))
        windows.push({ key, start, end: start + sizeMs, members });
    };
    let isLate = kind === 'sliding' && !isOpen(time);
    if (kind === 'session') {
      const own = windows.filter((w) => w.key === key);
      if (!own.some((w) => isOpen(w.end))) forgotten.set(key, closed - 2 * sizeMs);
      if (time < forgotten.get(key)! || own.some((w) => !isOpen(w.end) && time < w.end)) {
        late.push(`late ${index}`);
        continue;
      }
      const met = windows.filter(
        (w) => w.key === key && isOpen(w.end) && w.start < time + sizeMs && time < w.end,
      );
      const start = Math.min(time, ...met.map((w) => w.start));
      const end = Math.max(time + sizeMs, ...met.map((w) => w.end));
      windows = windows.filter((w) => !met.includes(w));
      if (isOpen(end)) windows.push({ key, start, end, members: met.flatMap((w) => w.members) });
    } else if (kind !== 'sliding') {
      for (let start = time - sizeMs + 1; start <= time; start += 1) {
        if (start % stepMs !== 0) continue;
        create(start, []);
        isLate ||= !isOpen(start + sizeMs);
      }
    } else if (isOpen(time) || containing().length > 0) {
      for (const start of [time - sizeMs, time + 1]) {
        const isIn = (each: { key: string; time: number }): boolean =>
          each.key === key && each.time >= start && each.time <= start + sizeMs;
        create(
          start,
          accepted.filter((at) => isIn(events[at]!)),
        );
      }
    }
    for (const { members } of containing()) members.push(index);
    if (containing().length > 0) accepted.push(index);
    if (isLate || containing().length === 0) late.push(`late ${index}`);
    closed = Math.max(closed, time - lagMs - latenessMs);
  }
  const results = windows
    .filter((w) => w.members.length > 0)
    .map((w) => line(w.key, w.start, w.end, w.members));
  return [...late, ...results].sort();
}

function line(key: string, start: number, end: number, members: readonly number[]): string {
  return `${key} ${start} ${end}: ${members.toSorted((a, b) => a - b)}`;
}

describe.each<[string, fc.Arbitrary<Window>]>([
  ['tumbling', upTo(12, 1).map(tumbling)],
  ['hopping', fc.tuple(upTo(6, 1), upTo(20)).map(([step, more]) => hopping(step + more, step))],
  ['sliding', upTo(12, 1).map(sliding)],
  ['session', upTo(8, 1).map(session)],
])('%s windows', (_, window) => {
  it('match their definition, and restarts change neither results nor their order', async () => {
    const scenarios = fc.record({
      window,
      merges: fc.boolean(),
      lagMs: upTo(10),
      latenessMs: upTo(5),
      events,
    });
    const property = fc.property(scenarios, (scenario) => {
      const outputs = run(scenario, false);
      const lines = outputs.map(({ key, value }) =>
        typeof value === 'number'
          ? `late ${value}`
          : line(key, value.start, value.end, value.value),
      );
      expect(lines.sort()).toEqual(oracle(scenario));
      expect(JSON.stringify(run(scenario, true))).toBe(JSON.stringify(outputs));
    });
    await fc.assert(property, { seed: 1, numRuns: 100 });
  });
});
