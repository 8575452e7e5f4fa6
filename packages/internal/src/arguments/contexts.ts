/**
 * Lets users pass a *context* on as the options of another call. A context is the object with a `signal`
 * that we hand to their function, such as the second argument of a cache's loader. TypeScript accepts it
 * wherever `{ signal }` is expected, so its other fields must not count as misspelled options.
 *
 * A transaction and a lock's handle have a `signal` too, but are no contexts. A user who passes one as
 * options expects the call to join the transaction, or to be fenced, and must learn that it would not.
 */

/**
 * The key under which a context refers to itself. A copy such as `{ ...context, timeoutMs }` keeps that
 * reference, which tells the fields of the context from those that the user has added.
 */
export const CONTEXT: unique symbol = /* @__PURE__ */ Symbol.for('@ds/context');

/** Marks a plain object. A class declares the field {@link CONTEXT} instead, which is cheaper. */
export function asContext<Context extends object>(context: Context): Context {
  (context as { [CONTEXT]?: object })[CONTEXT] = context;
  return context;
}

/**
 * Whether a call may ignore `name`, which is none of its `known` options, because it comes from a context.
 * If another field of the context has the name of an option, we cannot know whether the user means it.
 */
export function isContextField(given: object, name: string, known: object): boolean {
  const options = given as Readonly<Record<PropertyKey, unknown>>;
  const context = options[CONTEXT] as typeof options | undefined;
  if (context === undefined || !(name in context) || !('signal' in known)) return false;
  // The copy of a class's instance lacks its getter, and the call would miss the abort.
  if (!('signal' in given)) return false;
  return Object.keys(known).every(
    (option) => option === 'signal' || !(option in context) || options[option] !== context[option],
  );
}

/** For options that are checked elsewhere, such as on another thread. `rest` is `given` without its `signal`. */
export function withoutContextFields<Rest extends object>(rest: Rest, given: object): Rest {
  const context = (given as { [CONTEXT]?: Readonly<Record<string, unknown>> })[CONTEXT];
  if (context === undefined) return rest;
  const own = Object.entries(rest).filter(([name, value]) => value !== context[name]);
  return Object.fromEntries(own) as Rest;
}
