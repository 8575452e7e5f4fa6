/**
 * Derives a saga's next actions from its state.
 *
 * Forward execution takes the steps in order. Compensation takes them in reverse, which is also the
 * reverse order of completion. Parallel branches run concurrently in both directions.
 *
 * A node that is done stays done, so each walk resumes at a cursor. Its cost depends on the number
 * of nodes in progress, not on the length of the saga.
 */
import type { Node, Sequence, StepNode, SubSagaNode } from '../definition/steps.ts';
import type { Ending, RecordedError } from './history.ts';
import { StepResults } from './step-results.ts';

/** The input and results visible to the functions of a saga or sub-saga. */
export interface Scope {
  /** The prefix of its step names. */
  readonly prefix: string;
  readonly input: unknown;
  readonly results: StepResults;
  /** For a fan-out, whose input is the array of items: how many may be in progress. */
  readonly concurrency: number | undefined;
  /** How far each sequence has been walked in the current direction. */
  readonly cursors: Map<Sequence, Cursor>;
}

interface Cursor {
  /** The nodes in the order of the walk. */
  readonly nodes: Sequence;
  next: number;
  /** The nodes before `next` that are not done. */
  open: Sequence;
}

export function newScope(prefix: string, input: unknown, concurrency?: number): Scope {
  return { prefix, input, results: new StepResults(), concurrency, cursors: new Map() };
}

interface Call {
  readonly step: string;
  readonly node: StepNode;
  readonly scope: Scope;
  /** Attempts so far. */
  readonly attempts: number;
  /** The earliest start time; 0 for immediately. */
  readonly atMs: number;
}

/** A call of a user's step or compensation function. */
export type Effect = { readonly do: 'run' | 'compensate' } & Call;

export type Action =
  | ({ readonly do: 'run' } & Call)
  | ({ readonly do: 'compensate' } & Call)
  /** Compensation began while this step was running: abort it and record its outcome. */
  | { readonly do: 'settle'; readonly step: string; readonly node: StepNode }
  /** Evaluate a choice, enter a sub-saga, or start a sleep or a signal timeout. */
  | { readonly do: 'begin'; readonly step: string; readonly node: Node; readonly scope: Scope }
  /** Wait until `atMs` or until a signal arrives. */
  | { readonly do: 'wait'; readonly step: string; readonly atMs: number | undefined }
  | { readonly do: 'receive' | 'leave'; readonly step: string }
  /** Parked: an operator must resolve the step or, if there is no step, the entire saga. */
  | {
      readonly do: 'ask';
      readonly step: string;
      readonly node: Node | undefined;
      readonly error: RecordedError;
    }
  /** Give a saga's function its new outcomes. */
  | { readonly do: 'turn' }
  | { readonly do: 'finish'; readonly ending: Ending };

export interface Attempts {
  readonly attempts: number;
  readonly atMs: number;
  /** The error that parked the step. No attempt is made until an operator resolves it. */
  readonly parked?: RecordedError | undefined;
}

export type StepState =
  | { readonly status: 'waiting'; readonly atMs: number }
  | { readonly status: 'entered' }
  /** `caught`: the step failed, and its result came from `catch`. */
  | { readonly status: 'ended'; readonly branch?: string; readonly caught?: 'refused' | 'inDoubt' }
  /** `isInDoubt`: an attempt may have taken effect. */
  | ({ readonly status: 'failed'; readonly isInDoubt: boolean } & Attempts)
  /** Compensation began while the step may have been running. `parked`: it ignores the abort. */
  | {
      readonly status: 'running';
      readonly isInDoubt: boolean;
      readonly parked?: RecordedError | undefined;
    }
  /** The step had no effect, or has been compensated. */
  | { readonly status: 'undone' };

/** The part of a saga's state that determines its next actions. */
export interface Progress {
  readonly steps: ReadonlyMap<string, StepState>;
  /** Compensation attempts by step. */
  readonly undoing: ReadonlyMap<string, Attempts>;
  /** The scopes of sub-sagas, by the step that includes them. */
  readonly scopes: ReadonlyMap<string, Scope>;
  /** The steps whose signals have arrived. */
  readonly signals: { has(step: string): boolean };
}

/** Adds the available forward actions to `actions`. Returns true if all steps have completed. */
export function forward(
  steps: Sequence,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
  const order = (): Sequence => (scope.concurrency === undefined ? steps : itemsOf(steps, scope));
  return walk(steps, scope, order, (node) => forwardNode(node, scope, progress, actions));
}

/** Visits the first nodes that are not done: one, or up to the concurrency of a fan-out. */
function walk(
  steps: Sequence,
  scope: Scope,
  order: () => Sequence,
  visit: (node: Node) => boolean,
): boolean {
  let cursor = scope.cursors.get(steps);
  if (cursor === undefined) {
    cursor = { nodes: order(), next: 0, open: [] };
    scope.cursors.set(steps, cursor);
  }
  const open = cursor.open.filter((node) => !visit(node));
  while (open.length < (scope.concurrency ?? 1) && cursor.next < cursor.nodes.length) {
    const node = cursor.nodes[cursor.next++]!;
    if (!visit(node)) open.push(node);
  }
  cursor.open = open;
  return open.length === 0;
}

/** Expands a fan-out into one sub-saga per item, named by its index. */
function itemsOf(steps: Sequence, { input }: Scope): readonly SubSagaNode[] {
  return (input as readonly unknown[]).map((item, index) => {
    return { kind: 'saga', name: String(index), saga: '', steps, input: () => item };
  });
}

export function forwardNode(
  node: Node,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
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

/** Adds the available compensations to `actions`. Returns true if none remains. */
export function backward(
  steps: Sequence,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
  const order = (): Sequence => {
    if (scope.concurrency === undefined) return undoOrder(steps);
    const items = itemsOf(steps, scope);
    const withStatus = (status: StepState['status']): Sequence =>
      items.filter(({ name }) => progress.steps.get(scope.prefix + name)?.status === status);
    // Items in progress come first, because their running steps must be aborted immediately.
    return [...withStatus('entered'), ...undoOrder(withStatus('ended'))];
  };
  return walk(steps, scope, order, (node) => backwardNode(node, scope, progress, actions));
}

/** A step may depend on the effects of earlier ones, so steps are compensated in reverse order. */
function undoOrder(steps: Sequence): Sequence {
  return [...steps].reverse();
}

export function backwardNode(
  node: Node,
  scope: Scope,
  progress: Progress,
  actions: Action[],
): boolean {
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

  // A compensation that overtook its running step would leave that step's effect in place.
  if (state.status === 'running') {
    if (state.parked) actions.push({ do: 'ask', step, node, error: state.parked });
    else actions.push({ do: 'settle', step, node });
    return false;
  }

  if (node.compensate === undefined) return true;
  if (state.status === 'ended' && state.caught === 'refused') return true;
  const { attempts = 0, atMs = 0, parked } = progress.undoing.get(step) ?? {};
  if (parked) actions.push({ do: 'ask', step, node, error: parked });
  else actions.push({ do: 'compensate', step, node, scope, attempts, atMs });
  return false;
}
