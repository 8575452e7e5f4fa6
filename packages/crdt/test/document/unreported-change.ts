import type { Path } from '../../src/document.ts';

/** Returns a path at which two values differ and that no reported path covers. */
export function unreportedChange(
  before: unknown,
  after: unknown,
  told: ReadonlySet<string>,
  path: Path = [],
): Path | undefined {
  if (before === after || told.has(JSON.stringify(path))) return undefined;
  const isSplit = typeof before === 'object' && typeof after === 'object' && before && after;
  const [old, now] = isSplit ? [Object.entries(before), Object.entries(after)] : [[], []];
  if (!isSplit || old.length !== now.length) return path;
  for (const [index, [name, part]] of old.entries()) {
    const [other, value] = now[index] as [string, unknown];
    const inner = [...path, Array.isArray(before) ? index : name];
    const missed = name === other ? unreportedChange(part, value, told, inner) : path;
    if (missed !== undefined) return missed;
  }
  return undefined;
}
