/** One call with something left out, and what must come of it. */

export interface Scene {
  /** Makes the call with an `undefined`, an empty list or a callback that returns nothing. */
  call(): unknown;
  /** Reads the data that the call could destroy. */
  stored?(): unknown;
}

export type Row = {
  /** The files below `packages` that declare the option, if the row is about one. */
  readonly declaredIn?: readonly string[];
  arrange(): Scene | Promise<Scene>;
} & ({ readonly refusal: RegExp } | { readonly result: unknown });

export type Rows = Readonly<Record<string, Row>>;

/** Stands for a lookup that found nothing, where the types require a value. */
export const MISSING = undefined as never;

/** A callback whose author forgot its `return`. */
export const returnsNothing = (): never => MISSING;

export function refused(refusal: RegExp, arrange: Row['arrange'], ...declaredIn: string[]): Row {
  return { refusal, arrange, declaredIn };
}

export function gives(result: unknown, arrange: Row['arrange'], ...declaredIn: string[]): Row {
  return { result, arrange, declaredIn };
}

/** Returns a function that makes the scene of one call on what `open` creates. */
export function on<Subject>(
  open: () => Subject | Promise<Subject>,
  stored?: (subject: Subject) => unknown,
): (call: (subject: Subject) => unknown) => Row['arrange'] {
  return (call) => async () => {
    const subject = await open();
    return { call: () => call(subject), stored: () => stored?.(subject) };
  };
}

/** Spread into the options of a call. It sets one of them to `undefined`. */
type Unset = object;
type Call<Subject> = (subject: Subject, unset: Unset) => unknown;

/** Makes a row for each option of each call. A call's key is its name, a colon and its options. */
export function unsetting<Subject>(
  scene: (call: (subject: Subject) => unknown) => Row['arrange'],
  calls: Readonly<Record<string, Call<Subject>>>,
): Rows {
  const rows = Object.entries(calls).flatMap(([key, call]) => {
    const [name, options] = key.split(': ');
    return options!.split(', ').map((option) => [
      `${name} with ${option}: undefined`,
      refused(
        new RegExp(`\\b${option} is undefined: .* omit`),
        scene((subject) => call(subject, { [option]: MISSING })),
      ),
    ]);
  });
  return Object.fromEntries(rows);
}
