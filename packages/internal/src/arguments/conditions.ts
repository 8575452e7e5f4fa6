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
