/**
 * Options whose absence makes a call do more. Elsewhere an `undefined` option counts as absent, but
 * here it usually comes from a lookup that found nothing, so these checks reject it.
 */

/**
 * Rejects a write condition that is present but `undefined`, as in `ifVersion: entry?.version` for
 * a missing key. Treating it as absent would make the write unconditional.
 * @param instead appended to the remedy in the message
 * @throws {TypeError}
 */
export function checkConditions(
  who: string,
  options: object | undefined,
  names: readonly string[],
  instead = '',
): void {
  const given = options as Readonly<Record<string, unknown>> | undefined;
  const name = names.find((one) => given && one in given && given[one] === undefined);
  if (name === undefined) return;
  const hint = `omit it to write unconditionally${instead}`;
  throw new TypeError(`${who}: the condition ${name} is undefined: ${hint}`);
}

/**
 * Rejects an option that selects a part of the data and is present but `undefined`, as in
 * `eq: user.tenant` for a user without one. Treating it as absent would select all the data.
 * @throws {TypeError}
 */
export function checkSelection(who: string, options: object | undefined, name: string): void {
  const given = options as Readonly<Record<string, unknown>> | undefined;
  if (Object(given) !== given || given![name] !== undefined || !(name in given!)) return;
  throw new TypeError(`${who}: ${name} is undefined: pass a value, or omit it to select all`);
}
