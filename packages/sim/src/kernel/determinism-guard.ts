/**
 * Detects node code that bypasses its ports and uses the host's clock, randomness, timers or
 * network. Such calls would silently make runs of the same seed differ.
 *
 * While a world runs, those globals are replaced with guards that throw for node code and pass
 * through for the test and the host. Imports from `node:timers` and similar modules are not
 * detected. Promises, `queueMicrotask` and `process.nextTick` are deterministic between two events
 * and remain allowed. So does the console, although a test runner's reads the clock to label its lines.
 *
 * Cost: about 20 property definitions per run of a world, and none per event.
 */

/** The world whose nodes may currently be executing. */
export interface GuardedHost {
  /** Whether the currently executing code belongs to a node. */
  readonly isRunningNodeCode: boolean;
  /** Records the nondeterministic call and returns the error to throw. */
  reportNondeterminism(what: string): Error;
}

const NAMES = [
  ...['setTimeout', 'setInterval', 'setImmediate', 'fetch', 'WebSocket', 'EventSource'],
  ...['XMLHttpRequest', 'Worker', 'BroadcastChannel', 'MessageChannel', 'crypto', 'performance'],
];

interface Replaced {
  readonly on: object;
  readonly name: string;
  readonly before: PropertyDescriptor;
}

type Callable = (...args: unknown[]) => unknown;

const guards = new WeakMap<object, object>();
let active: GuardedHost | undefined;
let guarding = 0;
let replaced: Replaced[] = [];

const AS_HOST: ProxyHandler<Callable> = {
  apply(target, self, args) {
    const before = enter(undefined);
    try {
      return Reflect.apply(target, self, args);
    } finally {
      enter(before);
    }
  },
};

/** Sets the world that the guards consult, and returns the previous one. */
export function enter(guest: GuardedHost | undefined): GuardedHost | undefined {
  const before = active;
  active = guest;
  return before;
}

/** Guards the globals until the returned function is called. Calls may nest and overlap. */
export function guardGlobals(): () => void {
  guarding += 1;
  if (guarding === 1) {
    for (const name of NAMES) replace(globalThis, name, name);
    replace(Math, 'random', 'Math.random');
    replace(AbortSignal, 'timeout', 'AbortSignal.timeout');
    replace(Date, 'now', 'Date.now');
    replace(globalThis, 'Date', 'new Date()');
    for (const name of ['log', 'info', 'warn', 'error', 'debug']) exempt(console, name);
  }
  return () => {
    guarding -= 1;
    if (guarding > 0) return;
    for (const { on, name, before } of replaced) Object.defineProperty(on, name, before);
    replaced = [];
  };
}

function replace(on: object, name: string, what: string): void {
  const before = Object.getOwnPropertyDescriptor(on, name);
  if (before?.configurable !== true) return;
  replaced.push({ on, name, before });
  const { get, value } = before;
  if (get !== undefined) {
    // Do not invoke the getter now: the host may load the global lazily.
    const guarded = (): unknown => {
      check(what);
      return get.call(on);
    };
    Object.defineProperty(on, name, { ...before, get: guarded });
  } else if (typeof value === 'function') {
    Object.defineProperty(on, name, { ...before, value: guardOf(value as Callable, what) });
  }
}

/** Makes a method count as the host's code, whoever calls it. */
function exempt(on: object, name: string): void {
  const before = Object.getOwnPropertyDescriptor(on, name);
  if (before?.configurable !== true || typeof before.value !== 'function') return;
  replaced.push({ on, name, before });
  Object.defineProperty(on, name, { ...before, value: new Proxy(before.value, AS_HOST) });
}

function guardOf(original: Callable, what: string): object {
  const known = guards.get(original);
  if (known !== undefined) return known;
  const guard = new Proxy(original, {
    apply: (target, self, args) => {
      check(what);
      return Reflect.apply(target, self, args);
    },
    construct: (target, args, newTarget) => {
      // `new Date(value)` is deterministic; only `new Date()` reads the clock.
      if (name(target) !== 'Date' || args.length === 0) check(what);
      return Reflect.construct(target, args, newTarget) as object;
    },
  });
  guards.set(original, guard);
  return guard;
}

function name(target: Callable): string {
  return target.name;
}

function check(what: string): void {
  if (active?.isRunningNodeCode) throw active.reportNondeterminism(what);
}
