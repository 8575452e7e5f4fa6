/** Validators for the fields of decoded messages. */
export type Shape = (value: unknown) => boolean;

export const anything: Shape = () => true;
export const none: Shape = (value) => value === null;
export const flag: Shape = (value) => typeof value === 'boolean';
export const text: Shape = (value) => typeof value === 'string';
export const bytes: Shape = (value) => value instanceof Uint8Array;
export const filledBytes: Shape = (value) => value instanceof Uint8Array && value.length > 0;
export const natural: Shape = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
export const positive: Shape = (value) => natural(value) && value !== 0;

/** An integer from `least` to `most`. */
export function within(least: number, most: number = Number.MAX_SAFE_INTEGER): Shape {
  return (value) =>
    Number.isInteger(value) && (value as number) >= least && (value as number) <= most;
}

/** From `least` to `most` bytes. */
export function sized(least: number, most: number): Shape {
  return (value) => value instanceof Uint8Array && value.length >= least && value.length <= most;
}

export function among(...values: readonly unknown[]): Shape {
  return (value) => values.includes(value);
}

export function optional(shape: Shape): Shape {
  return (value) => value === null || shape(value);
}

export function absentOr(shape: Shape): Shape {
  return (value) => value === undefined || shape(value);
}

export function matching(pattern: RegExp): Shape {
  return (value) => typeof value === 'string' && pattern.test(value);
}

export function either(...shapes: Shape[]): Shape {
  return (value) => shapes.some((shape) => shape(value));
}

export function list(shape: Shape, most: number = Number.POSITIVE_INFINITY): Shape {
  return (value) => Array.isArray(value) && value.length <= most && value.every(shape);
}

export function tuple(...shapes: Shape[]): Shape {
  return (value) => {
    if (!Array.isArray(value) || value.length !== shapes.length) return false;
    for (let at = 0; at < shapes.length; at += 1) if (!shapes[at]!(value[at])) return false;
    return true;
  };
}

/** An object with at least these fields. */
export function record(fields: Record<string, Shape>): Shape {
  const shapes = Object.entries(fields);
  return (value) =>
    typeof value === 'object' &&
    value !== null &&
    shapes.every(([name, shape]) => shape((value as Record<string, unknown>)[name]));
}

/** @throws {TypeError} unless `plain` has the shape */
export function checked<T>(what: string, plain: unknown, shape: Shape): T {
  if (shape(plain)) return plain as T;
  throw new TypeError(`malformed ${what}`);
}

/** Validates an array whose first element names its shape. */
export function tagged<M>(what: string, shapes: Record<string, Shape[]>): (plain: unknown) => M {
  const byTag = new Map<unknown, Shape>(
    Object.entries(shapes).map(([tag, fields]) => [tag, tuple(anything, ...fields)]),
  );
  const shape: Shape = (value) => Array.isArray(value) && !!byTag.get(value[0])?.(value);
  return (plain) => checked(what, plain, shape);
}
