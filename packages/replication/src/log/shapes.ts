/** Validators for the fields of decoded messages. */
export type Shape = (value: unknown) => boolean;

export const anything: Shape = () => true;
export const flag: Shape = (value) => typeof value === 'boolean';
export const text: Shape = (value) => typeof value === 'string';
export const bytes: Shape = (value) => value instanceof Uint8Array;
export const filledBytes: Shape = (value) => value instanceof Uint8Array && value.length > 0;
export const natural: Shape = (value) => Number.isSafeInteger(value) && (value as number) >= 0;
export const positive: Shape = (value) => natural(value) && value !== 0;

export function among(...values: unknown[]): Shape {
  return (value) => values.includes(value);
}

export function optional(shape: Shape): Shape {
  return (value) => value === null || shape(value);
}

export function either(...shapes: Shape[]): Shape {
  return (value) => shapes.some((shape) => shape(value));
}

export function list(shape: Shape): Shape {
  return (value) => Array.isArray(value) && value.every(shape);
}

export function tuple(...shapes: Shape[]): Shape {
  return (value) => {
    if (!Array.isArray(value) || value.length !== shapes.length) return false;
    for (let at = 0; at < shapes.length; at += 1) if (!shapes[at]!(value[at])) return false;
    return true;
  };
}

/** Validates an array whose first element names its shape. */
export function tagged<M>(what: string, shapes: Record<string, Shape[]>): (plain: unknown) => M {
  const byTag = new Map<unknown, Shape>(
    Object.entries(shapes).map(([tag, fields]) => [tag, tuple(anything, ...fields)]),
  );
  return (plain) => {
    if (Array.isArray(plain) && byTag.get(plain[0])?.(plain)) return plain as M;
    throw new TypeError(`malformed ${what}`);
  };
}
