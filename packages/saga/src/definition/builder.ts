/**
 * Makes and checks the steps of a saga. Each method returns a new saga, so one can be the beginning
 * of several.
 */
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  integer,
  name as nameKind,
  number,
  recordOf,
  required,
  syncFunction,
  type Validator,
  validator,
} from '@ds/internal';
import type { Transaction } from '@ds/storage';
import type { Saga } from './saga.ts';
import {
  type ChoiceNode,
  type Definition,
  isEndless,
  type Node,
  type RetryPolicy,
  type Sequence,
  type StepNode,
} from './steps.ts';

export interface SagaOptions {
  /**
   * Raise it when you change the steps. Sagas that run go on with the version they began with, so
   * keep that one registered until none is left. @default 1
   */
  readonly version?: number | undefined;
}

const DEFAULT_TIMEOUT_MS = 60_000;
/** The longest wait; a date that JavaScript can still show is further away. */
const MAX_MS = 100 * 365 * 86_400_000;

const RETRY: Fields<RetryPolicy> = {
  attempts: integer(1),
  initialMs: number(0, MAX_MS),
  maxMs: number(0, MAX_MS),
  when: syncFunction as Validator<(error: unknown) => boolean>,
};
export const retryKind: Validator<RetryPolicy> = validator<RetryPolicy>(
  'an object',
  (value) => value !== null && typeof value === 'object',
);
export const duration: Validator<number> = number(0, MAX_MS);
/** Not 0, which elsewhere means "for ever": every step would be told to stop as it begins. */
const stepTimeout = number(1, MAX_MS);
export const stepName: Validator<string> = validator<string>(
  'a name of letters, digits, - and _, beginning with a letter, and none that every object has',
  (value) => {
    return typeof value === 'string' && /^[a-zA-Z][\w-]{0,63}$/.test(value) && !(value in {});
  },
  'string',
);
export const undo: Validator<unknown> = validator(
  'a function that undoes the step, or null when there is nothing to undo',
  (value) => value === null || typeof value === 'function',
);
const pause = validator(
  'a duration in ms, or a function that returns one at once',
  (value) => syncFunction.accepts(value) || duration.accepts(value),
);
const branchesKind = recordOf(callable);

interface GivenStep {
  readonly run: () => unknown;
  readonly compensate?: (() => unknown) | null;
  readonly retry?: RetryPolicy;
  readonly timeoutMs?: number;
}

/**
 * Begins a saga; add its steps by `step`, `pivot` and the other methods. `Input` is what it will be
 * started with, and `Tx` what its transactions get: for PostgreSQL a `PoolClient` of `pg`.
 */
export function saga<Input = void, Tx = Transaction>(
  name: string,
  options?: SagaOptions,
): Saga<Input, object, Tx> {
  argument('saga: the name', name, stepName);
  const { version = 1 } = checkOptions('saga', options, { version: integer(1) });
  return new Builder(name, version, []) as unknown as Saga<Input, object, Tx>;
}

/** Not `instanceof`: `require` loads another copy of this package than `import`. */
export const IS_SAGA: unique symbol = Symbol.for('@ds/saga');

function isBuilder(value: unknown): value is Builder {
  return (value as Partial<Builder> | null | undefined)?.[IS_SAGA] === true;
}

/** In what kind of branch steps are; the outermost `parallel` counts. */
type Within = 'parallel' | 'choice' | undefined;

class Builder implements Definition {
  readonly name: string;
  readonly version: number;
  readonly steps: Sequence;
  readonly [IS_SAGA] = true;
  /** Whether these are steps after a pivot. */
  readonly isDecided: boolean;
  readonly #within: Within;

  constructor(
    name: string,
    version: number,
    steps: Sequence,
    { isDecided = false, within = undefined as Within } = {},
  ) {
    this.name = name;
    this.version = version;
    this.steps = steps;
    this.isDecided = isDecided;
    this.#within = within;
  }

  step(name: string, options: GivenStep): Builder {
    return this.#addStep('step', name, options, false);
  }

  transaction(name: string, options: GivenStep): Builder {
    return this.#addStep('transaction', name, options, false);
  }

  pivot(name: string, options: GivenStep): Builder {
    checkName(name);
    if (this.isDecided) {
      throw new TypeError(`pivot '${name}': a saga has one pivot, and '${this.name}' has it`);
    }
    if (this.#within) {
      throw new TypeError(`pivot '${name}': a pivot cannot stand in a branch; put it behind them`);
    }
    return this.#addStep('step', name, options, true);
  }

  sleep(name: string, durationMs: number | (() => number)): Builder {
    argument(`sleep '${checkName(name)}': durationMs`, durationMs, pause);
    return this.#add({ kind: 'sleep', name, durationMs });
  }

  signal(name: string, options?: { timeoutMs?: number; check?: () => unknown }): Builder {
    const fields = { timeoutMs: duration, check: syncFunction };
    const { timeoutMs, check } = checkOptions(`signal '${checkName(name)}'`, options, fields);
    return this.#add({ kind: 'signal', name, timeoutMs, check: check as undefined });
  }

  parallel(branches: Readonly<Record<string, () => unknown>>): Builder {
    return this.#add({
      kind: 'parallel',
      branches: this.#branches('parallel', 'parallel', branches),
    });
  }

  choice(
    name: string,
    choose: () => string,
    branches: Readonly<Record<string, () => unknown>>,
  ): Builder {
    const who = `choice '${checkName(name)}'`;
    argument(`${who}: choose`, choose, syncFunction);
    const built = this.#branches('choice', who, branches);
    return this.#add({ kind: 'choice', name, choose, branches: built } satisfies ChoiceNode);
  }

  include(name: string, saga: Builder, input: () => unknown): Builder {
    const who = `include '${checkName(name)}'`;
    if (!isBuilder(saga)) throw new TypeError(`${who}: the second argument is a saga`);
    argument(`${who}: the function that gives its input`, input, syncFunction);
    if (this.isDecided || saga.isDecided) {
      throw new TypeError(`${who}: a saga is included before the pivot, and has none itself`);
    }
    if (isEndless(saga.steps)) {
      throw new TypeError(`${who}: a saga that continues as new has no end to wait for; start it`);
    }
    return this.#add({ kind: 'saga', name, input, saga: saga.name, steps: saga.steps });
  }

  continueAsNew(input: () => unknown): Builder {
    argument('continueAsNew: the function that gives the next input', input, syncFunction);
    if (this.#within === 'parallel') {
      throw new TypeError('continueAsNew cannot stand in a parallel branch; put it behind them');
    }
    return this.#add({ kind: 'again', name: 'continue as new', input });
  }

  #addStep(
    kind: 'step' | 'transaction',
    name: string,
    given: GivenStep,
    isPivot: boolean,
  ): Builder {
    const isDecided = isPivot || this.isDecided;
    const who = `${isPivot ? 'pivot' : kind} '${checkName(name)}'`;
    if (isDecided && (given as GivenStep | undefined)?.compensate !== undefined) {
      const where = isPivot ? 'is the pivot' : 'comes after the pivot';
      throw new TypeError(`${who} ${where}, so it is never undone: leave out compensate`);
    }
    const { run, compensate, retry, timeoutMs } = checkOptions<GivenStep>(who, given, {
      run: required(callable),
      ...(isDecided ? {} : { compensate: required(undo) }),
      ...(kind === 'step' ? { retry: retryKind, timeoutMs: stepTimeout } : {}),
    } as Fields<GivenStep>);
    const { attempts, initialMs, maxMs, when } = checkOptions(`${who}: retry`, retry, RETRY);
    return this.#add(
      {
        kind,
        name,
        run,
        compensate: compensate ?? undefined,
        isPivot,
        retry: { attempts, initialMs, maxMs, when },
        timeoutMs: timeoutMs ?? DEFAULT_TIMEOUT_MS,
      } satisfies StepNode,
      isDecided,
    );
  }

  #add(node: Node, isDecided = this.isDecided): Builder {
    if (this.steps.at(-1)?.kind === 'again') {
      throw new TypeError('continueAsNew begins the saga again: no step can come after it');
    }
    const steps = [...this.steps, node];
    const names = new Set<string>();
    for (const name of namesIn(steps)) {
      if (names.has(name)) {
        throw new TypeError(`saga '${this.name}' has two steps named '${name}'; rename one`);
      }
      names.add(name);
    }
    return new Builder(this.name, this.version, steps, { isDecided, within: this.#within });
  }

  #branches(
    kind: 'parallel' | 'choice',
    who: string,
    branches: Readonly<Record<string, () => unknown>>,
  ): Readonly<Record<string, Sequence>> {
    argument(`${who}: the branches`, branches, branchesKind);
    const built: Record<string, Sequence> = {};
    const within = this.#within === 'parallel' ? 'parallel' : kind;
    for (const [name, build] of Object.entries(branches)) {
      argument(`${who}: a branch`, name, nameKind);
      const options = { isDecided: this.isDecided, within };
      const empty = new Builder(this.name, this.version, [], options);
      const branch = (build as (branch: Builder) => unknown)(empty);
      if (!isBuilder(branch)) {
        throw new TypeError(`${who}: branch '${name}' has to return its last step, as in b.step()`);
      }
      built[name] = branch.steps;
    }
    if (Object.keys(built).length === 0) throw new TypeError(`${who} needs a branch`);
    return built;
  }
}

function checkName(name: string): string {
  return argument("a step's name", name, stepName);
}

/** Steps of the branches are among them: a saga's results lie side by side. */
function* namesIn(steps: Sequence): Generator<string> {
  for (const node of steps) {
    if (node.kind !== 'parallel' && node.kind !== 'again') yield node.name;
    if (node.kind !== 'parallel' && node.kind !== 'choice') continue;
    for (const branch of Object.values(node.branches)) yield* namesIn(branch);
  }
}

/** What `openSagas` and `start` take. */
export const sagaKind: Validator<Definition> = validator<Definition>(
  'a saga, as saga() makes it',
  isBuilder,
);
