/**
 * The safety conditions of a saga, one function each. Mutation tests replace them one at a time and
 * must detect it.
 */
import type { Node, Sequence } from '../definition/steps.ts';

export const sagaRules = {
  /** Sequential steps are compensated in reverse order. */
  undoOrder: (steps: Sequence): Iterable<Node> => [...steps].reverse(),

  /** Compensation is impossible after the pivot, and while the pivot's outcome is unknown. */
  mayTurnBack: (isPastPivot: boolean, isPivotRunning: boolean): boolean => {
    return !isPastPivot && !isPivotRunning;
  },

  /** A failed step is compensated too, unless no attempt can have had an effect. */
  needsUndoing: (isRefused: boolean, isInDoubt: boolean): boolean => isInDoubt || !isRefused,

  /** A running step must finish before it is compensated. */
  awaitsRunningSteps: (): boolean => true,

  /** `continueAsNew` carries unconsumed signals over to the next round. */
  carriesOver: (isConsumed: boolean): boolean => !isConsumed,
};

export type SagaRules = typeof sagaRules;
