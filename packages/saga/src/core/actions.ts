/**
 * What a saga can do next: a decision table over the state that its history has led to.
 *
 * The way forward takes the steps in order. The way back takes them in the reverse order, which is
 * the reverse of that in which they have ended; parallel branches go side by side both times.
 */
import type { Node, Sequence, StepNode, SubSagaNode } from '../definition/steps.ts';
import type { Ending, RecordedError } from './history.ts';
import type { SagaRules } from './safety-rules.ts';

/** A saga, or one within it: what its functions are told. */
export interface Scope {
  /** What stands before the names of its steps. */
  readonly prefix: string;
  readonly input: unknown;
  readonly results: Readonly<Record<string, unknown>>;
}

interface Call {
  readonly step: string;
  readonly node: StepNode;
  readonly scope: Scope;
  /** Attempts so far. */
  readonly attempts: number;
  /** Not before this time; 0 for at once. */
  readonly atMs: number;
}

/** A function of the saga's author is to be called. */
export type Effect = { readonly do: 'run' | 'compensate' } & Call;

export type Action =
  | ({ readonly do: 'run' } & Call)
  | ({ readonly do: 'compensate' } & Call)
  /** The saga has turned back while this step ran: have it end, and say how. */
  | { readonly do: 'settle'; readonly step: string; readonly node: StepNode }
  /** Make a choice, enter an inner saga, begin a sleep or a wait that has a timeout. */
  | { readonly do: 'begin'; readonly step: string; readonly node: Node; readonly scope: Scope }
  /** Until then, or until a signal comes. */
  | { readonly do: 'wait'; readonly step: string; readonly atMs: number | undefined }
  | { readonly do: 'receive' | 'leave'; readonly step: string }
  /** Only an operator can help: with a step, or, where there is none, with the whole saga. */
  | {
      readonly do: 'ask';
      readonly step: string;
      readonly node: Node | undefined;
      readonly error: RecordedError;
    }
  | { readonly do: 'finish'; readonly ending: Ending };

export interface Attempts {
  readonly attempts: number;
  readonly atMs: number;
  /** What an operator has to look at. Until then there is no further attempt. */
  readonly parked?: RecordedError | undefined;
}

export type StepState =
  | { readonly status: 'waiting'; readonly atMs: number }
  | { readonly status: 'entered' }
  | { readonly status: 'ended'; readonly branch?: string }
  /** `isUnclear`: one of the attempts may have had its effect. */
  | ({ readonly status: 'failed'; readonly isUnclear: boolean } & Attempts)
  /** The saga turned back while it may have been running. `parked`: it does not stop. */
  | {
      readonly status: 'running';
      readonly isUnclear: boolean;
      readonly parked?: RecordedError | undefined;
    }
  /** Nothing has happened, or what happened is undone. */
  | { readonly status: 'undone' };

/** The state of a saga, as far as decisions depend on it. */
export interface Progress {
  readonly rules: SagaRules;
  readonly steps: ReadonlyMap<string, StepState>;
  /** Attempts at undoing a step. */
  readonly undoing: ReadonlyMap<string, Attempts>;
  /** Of the sagas within, by the step that they are. */
  readonly scopes: ReadonlyMap<string, Scope>;
  /** What came from outside, by the step that it is for. */
  readonly signals: ReadonlyMap<string, unknown>;
}

/** Adds what can be done in these steps to `actions`; true when all of them have ended. */
export function forward(
  steps: Sequence,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
  for (const node of steps) if (!forwardNode(node, scope, progress, actions)) return false;
  return true;
}

function forwardNode(node: Node, scope: Scope, progress: Progress, actions: Action[]): boolean {
  if (node.kind === 'parallel') {
    let isDone = true;
    for (const branch of Object.values(node.branches)) {
      isDone = forward(branch, scope, progress, actions) && isDone;
    }
    return isDone;
  }
  const step = scope.prefix + node.name;
  const state = progress.steps.get(step);
  if (state?.status === 'ended') {
    return (
      node.kind !== 'choice' || forward(node.branches[state.branch!]!, scope, progress, actions)
    );
  }
  const action = forwardAction(node, step, state, scope, progress, actions);
  if (action) actions.push(action);
  return false;
}

function forwardAction(
  node: Exclude<Node, { kind: 'parallel' }>,
  step: string,
  state: StepState | undefined,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): Action | undefined {
  const failed = state?.status === 'failed' ? state : undefined;
  if (failed?.parked) return { do: 'ask', step, node, error: failed.parked };
  switch (node.kind) {
    case 'step':
    case 'transaction': {
      const { attempts = 0, atMs = 0 } = failed ?? {};
      return { do: 'run', step, node, scope, attempts, atMs };
    }
    case 'saga': {
      const inner = progress.scopes.get(step);
      if (inner === undefined) return { do: 'begin', step, node, scope };
      return forward(node.steps, inner, progress, actions) ? { do: 'leave', step } : undefined;
    }
    case 'signal':
      if (progress.signals.has(step)) return { do: 'receive', step };
      if (node.timeoutMs === undefined) return { do: 'wait', step, atMs: undefined };
  }
  if (state?.status === 'waiting') return { do: 'wait', step, atMs: state.atMs };
  return { do: 'begin', step, node, scope };
}

/** Adds what can be undone now to `actions`; true when nothing of these steps is left. */
export function backward(
  steps: Sequence,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
  for (const node of progress.rules.undoOrder(steps)) {
    if (!backwardNode(node, scope, progress, actions)) return false;
  }
  return true;
}

function backwardNode(node: Node, scope: Scope, progress: Progress, actions: Action[]): boolean {
  if (node.kind === 'parallel') {
    let isDone = true;
    for (const branch of Object.values(node.branches)) {
      isDone = backward(branch, scope, progress, actions) && isDone;
    }
    return isDone;
  }
  const step = scope.prefix + node.name;
  const state = progress.steps.get(step);
  if (node.kind === 'saga') {
    const inner = progress.scopes.get(step);
    return inner === undefined || backward((node as SubSagaNode).steps, inner, progress, actions);
  }
  if (state === undefined || state.status === 'undone') return true;
  if (node.kind === 'choice') {
    return (
      state.status !== 'ended' || backward(node.branches[state.branch!]!, scope, progress, actions)
    );
  }
  if (node.kind === 'sleep' || node.kind === 'signal' || node.kind === 'again') return true;
  if (state.status === 'running') {
    if (state.parked) actions.push({ do: 'ask', step, node, error: state.parked });
    else actions.push({ do: 'settle', step, node });
    return false;
  }
  if (node.compensate === undefined) return true;
  const { attempts = 0, atMs = 0, parked } = progress.undoing.get(step) ?? {};
  if (parked) actions.push({ do: 'ask', step, node, error: parked });
  else actions.push({ do: 'compensate', step, node, scope, attempts, atMs });
  return false;
}
