/** Generates random sagas, with the metadata that the oracle needs. */
import { type Definition, saga } from '../../src/index.ts';

export interface StepPlan {
  readonly kind: 'step' | 'transaction' | 'pivot';
  readonly name: string;
  /** `never`: it is the pivot, or comes after it. */
  readonly undo: 'possible' | 'needless' | 'never';
}

export type Plan =
  | StepPlan
  | { readonly kind: 'sleep'; readonly name: string; readonly durationMs: number }
  | { readonly kind: 'signal'; readonly name: string; readonly timeoutMs: number | undefined }
  | { readonly kind: 'parallel'; readonly branches: readonly Plans[] }
  | {
      readonly kind: 'choice';
      readonly name: string;
      readonly branches: readonly Plans[];
      readonly chosen: number;
    }
  | { readonly kind: 'saga'; readonly name: string; readonly steps: Plans };

export type Plans = readonly Plan[];

/** A step on a saga's execution path. */
export interface Stop extends StepPlan {
  /** Its name, prefixed with those of the enclosing sub-sagas. */
  readonly path: string;
  /** The steps that must complete before it starts. */
  readonly before: readonly Stop[];
  /** The sleep time between those steps and this one. */
  readonly sleptMs: number;
}

export function drawPlan(random: () => number): Plans {
  let count = 0;
  const pick = (below: number): number => Math.floor(random() * below);
  const draw = (depth: number, length: number, isDecided: boolean): Plan[] =>
    Array.from({ length }, (): Plan => {
      count += 1;
      const name = `s${count}`;
      const branches = (): Plan[][] =>
        Array.from({ length: 2 }, () => draw(depth + 1, 1 + pick(2), isDecided));
      const kind = pick(depth < 2 ? 12 : 7);
      if (kind === 5) return { kind: 'sleep', name, durationMs: 1 + pick(5_000) };
      if (kind === 6) {
        return { kind: 'signal', name, timeoutMs: pick(2) ? 1 + pick(3_000) : undefined };
      }
      if (kind === 7 || kind === 8) return { kind: 'parallel', branches: branches() };
      if (kind === 9) return { kind: 'choice', name, branches: branches(), chosen: pick(2) };
      if (kind === 10 && !isDecided) {
        return { kind: 'saga', name, steps: draw(depth + 1, 1 + pick(2), isDecided) };
      }
      const undo = pick(10) === 0 ? 'needless' : 'possible';
      const isTransaction = kind === 4 || kind === 11;
      return {
        kind: isTransaction ? 'transaction' : 'step',
        name,
        undo: isDecided ? 'never' : undo,
      };
    });
  const steps = draw(0, 1 + pick(3), false);
  if (random() < 0.4) return steps;
  return [...steps, { kind: 'pivot', name: 'pivot', undo: 'never' }, ...draw(0, pick(3), true)];
}

/** The names of all signals. */
export function signalsOf(plans: Plans): string[] {
  return plans.flatMap((plan) => {
    if (plan.kind === 'signal') return [plan.name];
    if (plan.kind === 'saga') return signalsOf(plan.steps);
    return 'branches' in plan ? plan.branches.flatMap(signalsOf) : [];
  });
}

/** The steps of a saga's successful path. */
export function wayOf(plans: Plans): Stop[] {
  const stops: Stop[] = [];
  walk(plans, '', { before: [], sleptMs: 0 }, stops);
  return stops;
}

type Past = Pick<Stop, 'before' | 'sleptMs'>;

function walk(plans: Plans, prefix: string, start: Past, stops: Stop[]): Past {
  let past = start;
  for (const plan of plans) {
    if (plan.kind === 'signal') continue;
    if (plan.kind === 'sleep') {
      past = { ...past, sleptMs: past.sleptMs + plan.durationMs };
    } else if (plan.kind === 'saga') {
      past = walk(plan.steps, `${prefix}${plan.name}/`, past, stops);
    } else if (plan.kind === 'choice') {
      past = walk(plan.branches[plan.chosen]!, prefix, past, stops);
    } else if (plan.kind === 'parallel') {
      const ends = plan.branches.map((branch) => walk(branch, prefix, past, stops));
      const before = [...new Set(ends.flatMap((end) => end.before))];
      // The shortest sleep of any branch is the lower bound for all.
      past = { before, sleptMs: Math.min(...ends.map((end) => end.sleptMs)) };
    } else {
      const stop = { ...plan, ...past, path: prefix + plan.name };
      stops.push(stop);
      past = { before: [...past.before, stop], sleptMs: 0 };
    }
  }
  return past;
}

/** An untyped saga or branch builder. */
type Untyped = Definition & {
  readonly [Method in Plan['kind'] | 'include']: (...args: readonly unknown[]) => Untyped;
};

/**
 * Builds the saga definition for a plan.
 * @param optionsOf returns the functions of a step
 */
export function build(
  name: string,
  plans: Plans,
  optionsOf: (path: string, plan: StepPlan) => object,
): Definition {
  const add = (start: Untyped, steps: Plans, prefix: string): Untyped => {
    const branches = (each: readonly Plans[]): object =>
      Object.fromEntries(
        each.map((branch, i) => [`b${i}`, (from: Untyped) => add(from, branch, prefix)]),
      );
    return steps.reduce((built, plan) => {
      if (plan.kind === 'parallel') return built.parallel(branches(plan.branches));
      if (plan.kind === 'choice') {
        return built.choice(plan.name, () => `b${plan.chosen}`, branches(plan.branches));
      }
      if (plan.kind === 'sleep') return built.sleep(plan.name, plan.durationMs);
      if (plan.kind === 'signal') return built.signal(plan.name, { timeoutMs: plan.timeoutMs });
      if (plan.kind === 'saga') {
        const inner = add(begin('inner'), plan.steps, `${prefix}${plan.name}/`);
        return built.include(plan.name, inner, () => null);
      }
      return built[plan.kind](plan.name, optionsOf(prefix + plan.name, plan));
    }, start);
  };
  const begin = (title: string): Untyped => saga(title) as unknown as Untyped;
  return add(begin(name), plans, '');
}
