/**
 * Transitions without side effects: choices, the start and end of waits and sub-sagas, and the end
 * of the saga. They are written in the same append as the event that caused them.
 */
import { argument, requireSync, show } from '@ds/internal';
import { duration } from '../definition/builder.ts';
import type { Context, Node, SagaIdentity, Sequence, SignalNode } from '../definition/steps.ts';
import { decideOnFailure, recorded } from './failure-policy.ts';
import type { SagaEvent } from './history.ts';
import { recordable } from './history.ts';
import { neverStarted, type RunCore } from './run-core.ts';
import type { Action, Effect, Scope } from './steps-and-compensation.ts';

type Begin = Extract<Action, { readonly do: 'begin' }>;

/** For a saga whose events did not fit in one append. */
export interface Stepwise {
  /** Why the next transition did not fit alone either. It then fails with this error. */
  readonly failure?: Error | undefined;
}

/**
 * Advances the saga as far as possible without an effect, and returns the resulting events.
 * @param stepwise makes only one transition
 */
export function advance(core: RunCore, nowMs: number, stepwise?: Stepwise): SagaEvent[] {
  const events = checkSignals(core);
  while (stepwise === undefined || events.length === 0) {
    let event: SagaEvent | undefined;
    for (const action of core.next()) {
      event = eventOf(action, core, nowMs, stepwise?.failure);
      if (event !== undefined) break;
    }
    if (event === undefined) return events;
    const isNewRound = event.type === 'started';
    const unread = isNewRound ? core.unread() : [];
    for (const each of [event, ...unread]) {
      core.apply(each);
      events.push(each);
    }
    // Stops so that the round is written. Otherwise a saga that never waits would loop here
    // forever.
    if (isNewRound) break;
  }
  return events;
}

/** Checks the signals that were sent by processes without the definition. */
function checkSignals(core: RunCore): SagaEvent[] {
  if (core.ending !== undefined || core.unchecked.length === 0) return [];
  const events = core.unchecked.flatMap((sent): SagaEvent[] => {
    const { name, payload } = sent;
    try {
      const checked = checkedPayload(signalAt(core.definition.steps, name)!, payload);
      return [
        { type: 'signal-checked', name },
        { ...sent, type: 'signalled', payload: checked },
      ];
    } catch (error) {
      return [{ type: 'signal-checked', name, error: recorded(error) }];
    }
  });
  for (const event of events) core.apply(event);
  return events;
}

/** Passes a payload through the signal's `check`, which may throw. */
export function checkedPayload({ check }: SignalNode, payload: unknown): unknown {
  const checked = check
    ? requireSync('check', check(payload), 'await in a step before it')
    : payload;
  return recordable('signal: the payload', checked);
}

const signalCache = new WeakMap<Sequence, ReadonlyMap<string, SignalNode>>();

/** The signal steps by qualified name, in which `*` stands for the index of a fan-out item. */
export function signalsIn(steps: Sequence): ReadonlyMap<string, SignalNode> {
  const signals =
    signalCache.get(steps) ??
    new Map(
      [...stepsIn(steps)].flatMap(([step, node]) =>
        node.kind === 'signal' ? [[step, node] as const] : [],
      ),
    );
  signalCache.set(steps, signals);
  return signals;
}

/** The signal step with this qualified name. */
export function signalAt(steps: Sequence, step: string): SignalNode | undefined {
  if (step.includes('*')) return undefined;
  return signalsIn(steps).get(withoutIndexes(step));
}

/** Replaces the index of each fan-out item in a qualified step name with `*`. */
export function withoutIndexes(step: string): string {
  return step.replace(/\/(0|[1-9]\d*)(?=\/)/g, '/*');
}

function eventOf(
  action: Action,
  core: RunCore,
  nowMs: number,
  failure: Error | undefined,
): SagaEvent | undefined {
  switch (action.do) {
    case 'begin':
      return begin(action, core, nowMs, failure);
    case 'wait': {
      const isOver = action.atMs !== undefined && action.atMs <= nowMs;
      return isOver ? { type: 'woke', step: action.step } : undefined;
    }
    case 'settle':
      return core.queued.has(action.step) ? neverStarted(action.step) : undefined;
    case 'receive':
      return { type: 'received', step: action.step };
    case 'leave':
      return { type: 'left', step: action.step };
    case 'finish':
      return { type: 'finished', ending: action.ending, atMs: nowMs };
    default:
      return undefined;
  }
}

function begin(action: Begin, core: RunCore, nowMs: number, known: Error | undefined): SagaEvent {
  const { step, node } = action;
  try {
    if (known) throw known;
    return begun(action, core, nowMs);
  } catch (error) {
    const failure = { action, error, isPastPivot: core.isPastPivot, nowMs, draw: 0 };
    const name = node.kind === 'parallel' ? '' : node.name;
    const { message } = recorded(error);
    const described = { name: 'Error', message: `${node.kind} '${name}' failed: ${message}` };
    return { type: 'failed', step, error: described, ...decideOnFailure(failure) };
  }
}

/** The fields that every callback of a saga receives. */
export function contextOf(
  { id }: RunCore,
  { input, results }: Scope,
): Context<unknown, unknown> & SagaIdentity {
  return { sagaId: id, input, results: results.snapshot() };
}

/** The step's result as its compensation sees it; undefined if its outcome is unknown. */
export function resultFor({ steps }: RunCore, { step, node, scope }: Effect): unknown {
  const state = steps.get(step);
  return state?.status === 'ended' && state.caught ? undefined : scope.results.get(node.name);
}

/** Calls the user's callbacks, which see only recorded data. */
function begun({ step, node, scope }: Begin, core: RunCore, nowMs: number): SagaEvent {
  const ask = (callback: (context: never) => unknown): unknown =>
    requireSync(
      'this function',
      callback(contextOf(core, scope) as never),
      'await in a step before it',
    );
  if (node.kind === 'choice') {
    const branch = ask(node.choose);
    if (typeof branch === 'string' && Object.hasOwn(node.branches, branch)) {
      return { type: 'chosen', step, branch };
    }
    throw new TypeError(`there is no branch ${String(branch)}`);
  }
  if (node.kind === 'saga') {
    const { concurrency } = node;
    const input = recordable('its input', ask(node.input));
    if (concurrency === undefined) return { type: 'entered', step, input };
    if (Array.isArray(input)) return { type: 'entered', step, input, concurrency };
    throw new TypeError(`the items must be an array, got ${show(input)}`);
  }
  if (node.kind === 'again') {
    const { successor, owner, firstInput, round, run } = core;
    const { name: saga, version } = successor;
    const next = recordable('its next input', ask(node.input)) ?? null;
    const again = { atMs: nowMs, by: owner!, round: round + 1, firstInput, run };
    const keys = core.keys && core.carriedKeys(core.unread());
    return { type: 'started', saga, version, input: next, ...again, ...keys };
  }
  const durationMs = argument('the duration in ms', durationOf(node, ask), duration);
  return { type: 'waiting', step, untilMs: Math.ceil(nowMs + durationMs) };
}

function durationOf(node: Node, ask: (callback: (context: never) => unknown) => unknown): number {
  if (node.kind === 'signal') return node.timeoutMs!;
  if (node.kind !== 'sleep') throw new TypeError(`a ${node.kind} takes no time`);
  const { durationMs } = node;
  return (typeof durationMs === 'number' ? durationMs : ask(durationMs)) as number;
}

/** Every step in the order of the definition, with those of branches and inner sagas. */
export function* stepsIn(steps: Sequence, prefix = ''): Generator<readonly [string, Node]> {
  for (const node of steps) {
    if (node.kind !== 'parallel') yield [prefix + node.name, node];
    if (node.kind === 'saga') {
      yield* stepsIn(node.steps, `${prefix}${node.name}/${node.concurrency ? '*/' : ''}`);
    }
    if (node.kind !== 'parallel' && node.kind !== 'choice') continue;
    for (const branch of Object.values(node.branches)) yield* stepsIn(branch, prefix);
  }
}
