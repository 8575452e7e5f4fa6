/** Overwrites every part of `value` that can be changed, and returns the parts that cannot. */
export function overwrite(value: unknown): object[] {
  if (typeof value !== 'object' || value === null) return [];
  if (value instanceof Uint8Array) {
    value.fill(0xff);
    return [];
  }

  const frozen = Object.values(value).flatMap(overwrite);
  if (Object.isFrozen(value)) return [value, ...frozen];
  for (const key of Object.keys(value)) Reflect.set(value, key, 'overwritten');
  if (Array.isArray(value)) value.length = 0;
  return frozen;
}
