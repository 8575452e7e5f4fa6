/**
 * Makes drafts throw on unsupported property access. Otherwise `todos[0] = milk` or `cart.apples =
 * 3` would set an ordinary property, and the change would be lost silently.
 */
import { argument, integer, show } from '@ds/internal';

/** Whether `await`, `JSON.stringify` or the runtime probe arbitrary objects for this property. */
export function isProbedProperty(name: string | symbol): boolean {
  return typeof name === 'symbol' || name === 'then' || name === 'toJSON';
}

/** Validates an integer from 0 to `most`. Builds the validator's message only if it is needed. */
export function upTo(what: string, value: number, most: number): number {
  const isValid = Number.isInteger(value) && value >= 0 && value <= most;
  return isValid ? value : argument(what, value, integer(0, most));
}

export function strict<Draft extends object>(draft: Draft): Draft {
  return new Proxy(draft, handler) as Draft;
}

const handler: ProxyHandler<object> = {
  get(draft, name) {
    const found = Reflect.get(draft, name);
    // `quantity += 1` would coerce a counter draft to '[object Object]'.
    const isNone =
      !(name in draft || isProbedProperty(name)) || found === Object.prototype.toString;
    if (isNone) throwUnsupported(draft, name);
    const isMethod = typeof found === 'function' && name !== 'constructor';
    return isMethod ? found.bind(draft) : found;
  },
  set: throwUnsupported,
  deleteProperty: throwUnsupported,
  has: throwUnsupported,
  // Otherwise `Object.keys` and `JSON.stringify` would report an empty object.
  ownKeys: throwUnsupported,
};

function throwUnsupported(draft: object, name: string | symbol = 'all'): never {
  const names: string[] = [];
  for (let each = draft; each !== Object.prototype; each = Object.getPrototypeOf(each)) {
    names.push(...Object.getOwnPropertyNames(each).filter((other) => other !== 'constructor'));
  }
  throw new TypeError(
    `${show(String(name))} cannot be used here; use ${[...new Set(names)].join(', ')}`,
  );
}
