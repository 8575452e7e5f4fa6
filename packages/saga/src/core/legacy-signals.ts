/**
 * The unread signals that a stored history may hold. New ones go to the inbox.
 *
 * If a run ends without reading them, they pass to its *successor*, the next run under the same id. If one
 * of them was sent with `reuseId`, the append that ends the run also starts the successor.
 */
import { jsonEqual } from '@ds/internal';
import { type Definition, isEndless } from '../definition/steps.ts';
import type { SagaEvent, SignalEvent } from './history.ts';
import type { RunCore } from './run-core.ts';
import { freshKeyRound } from './run-identity.ts';
import { signalAt } from './step-names.ts';

type Restart = NonNullable<SignalEvent['restart']>;

/** The events that start the successor of a run which has just ended, if a signal in its history asks for one. */
export function successorEvents(ended: RunCore, atMs: number): SagaEvent[] | undefined {
  if (!isEndless(ended.definition.steps)) return undefined;
  const { successor, owner, round, keyRound } = ended;
  const inherited = inheritedSignals(ended, successor);
  const first = inherited.find(({ restart }) => restart !== undefined);
  if (first === undefined) return undefined;
  const { restart, ...used } = first;
  // The successor may end on an earlier signal, and so leave this one unread in turn. The signal
  // keeps its right to a start only while the runs read some, or they could follow each other forever.
  const keepsRight = first !== inherited[0] && ended.signals.hasConsumedAny;
  const { name: saga, version } = successor;
  const { input = ended.firstInput } = restart!;
  const start = {
    saga,
    version,
    input,
    atMs,
    by: owner!,
    round: round + 1,
    keyRound: freshKeyRound(atMs, keyRound),
  };
  const signals = inherited.map((each) => (each === first && !keepsRight ? used : each));
  return [
    { type: 'started', ...start, ...ended.carriedKeys(inherited) },
    ...rebased(signals, ended, input),
  ];
}

/** The senders usually all pass the same input, and a copy in each signal would fill the backlog. */
function restartWith(input: unknown, inputOfRun: unknown): Restart {
  return jsonEqual(input, inputOfRun) ? {} : { input };
}

/** The signals of `ended`, for a run with another input. */
export function rebased(
  signals: SignalEvent[],
  ended: RunCore,
  inputOfRun: unknown,
): SignalEvent[] {
  return signals.map((event) => {
    if (event.restart === undefined) return event;
    const { input = ended.firstInput } = event.restart;
    return { ...event, restart: restartWith(input, inputOfRun) };
  });
}

/**
 * The signals that a run has in its history and has not read. A successor with rounds also inherits
 * those that it has no step for, and parks at its first `continueAsNew`.
 */
export function inheritedSignals(ended: RunCore, { name, steps }: Definition): SignalEvent[] {
  if (name !== ended.definition.name || !isEndless(ended.definition.steps)) return [];
  const unread = ended.signals.pending();
  return isEndless(steps) ? unread : unread.filter((each) => signalAt(steps, each.name));
}
