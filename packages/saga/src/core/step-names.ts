/** Finds the steps of a builder's definition by their qualified names. */
import type { Node, Sequence, SignalNode } from '../definition/steps.ts';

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

const signalCache = new WeakMap<Sequence, ReadonlyMap<string, SignalNode>>();

/** The signal steps by qualified name, in which `*` stands for the index of a fan-out item. */
export function signalsIn(steps: Sequence): ReadonlyMap<string, SignalNode> {
  let signals = signalCache.get(steps);
  if (signals === undefined) {
    signals = new Map(
      [...stepsIn(steps)].flatMap(([step, node]) =>
        node.kind === 'signal' ? [[step, node] as const] : [],
      ),
    );
    signalCache.set(steps, signals);
  }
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
