/**
 * Derives when each step of a saga started and ended.
 *
 * A history records only outcomes. A step started when replay first made it due, which is correct
 * for parallel branches too. The time that it waited for a worker is included.
 */
import { START } from '../core/function-state.ts';
import type { SagaEvent } from '../core/history.ts';
import type { RunCore } from '../core/run-core.ts';

/** One attempt, compensation or wait of a step. */
export interface StepSpan {
  /** The step's qualified name, such as `lines/3/reserve`. */
  readonly step: string;
  /** The `number` of the history event that ended it. */
  readonly number: number;
  /** When it began, in ms since the Unix epoch. */
  readonly startMs: number;
  /** When it ended, in ms since the Unix epoch. */
  readonly endMs: number;
}

interface Recorded {
  readonly event: SagaEvent;
  readonly record: { readonly version: number; readonly recordedAt: number };
}

/** With more open operations, asking a function for all due steps after each event is too slow. */
const MAX_WALKED = 32;

/** @param coreOf creates the core for a `started` event */
export async function timelineOf(
  history: AsyncIterable<Recorded>,
  coreOf: (started: SagaEvent & { readonly type: 'started' }) => Promise<RunCore>,
): Promise<readonly StepSpan[]> {
  const spans: StepSpan[] = [];
  let core: RunCore | undefined;
  let dueSince = new Map<string, number>();
  for await (const { event, record } of history) {
    const { version: number, recordedAt: endMs } = record;
    if (event.type === 'started') core = await coreOf(event);
    if ('step' in event) {
      const { step } = event;
      spans.push({ step, number, startMs: Math.min(dueSince.get(step) ?? endMs, endMs), endMs });
      dueSince.delete(step);
    }
    core!.apply(event);
    const open = core!.direction === 'forward' ? core!.function?.open : undefined;
    if (open && open.size > MAX_WALKED && event.type !== 'retried') {
      for (const step of begunBy(event)) dueSince.set(step, 'atMs' in event ? event.atMs! : endMs);
      continue;
    }
    const before = dueSince;
    dueSince = new Map();
    for (const action of core!.next()) {
      if (action.do === 'ask' || !('step' in action)) continue;
      // A retry starts after its backoff.
      const isCall = action.do === 'run' || action.do === 'compensate';
      const startMs = before.get(action.step) ?? Math.max(endMs, isCall ? action.atMs : 0);
      dueSince.set(action.step, startMs);
    }
  }
  return spans;
}

/** The steps of a function that an event makes due. A pivot waits until the fan-out has ended. */
function begunBy(event: SagaEvent): readonly string[] {
  if (event.type === 'failed' && event.verdict === 'retry') return [event.step];
  if (event.type === 'ended' && event.step.endsWith(START)) {
    return [event.step.slice(0, -START.length)];
  }
  if (event.type !== 'turn') return [];
  const asked = (event.asked ?? []).filter(({ kind }) => kind !== 'pivot');
  return asked.map(({ step, kind }) => (kind === 'child' ? step + START : step));
}
