/** Returns the `id` field of a value, if that is a number or a string other than ''. */
export function idOf(value: unknown): string | number | undefined {
  const id = (value as { id?: unknown } | undefined)?.id;
  return typeof id === 'number' || (typeof id === 'string' && id !== '') ? id : undefined;
}
