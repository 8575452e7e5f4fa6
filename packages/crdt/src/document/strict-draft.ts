/**
 * Tells of what a draft does not have. Without it `todos[0] = milk` or `cart.apples = 3` would set
 * a property that nobody reads, and the change would be lost.
 */
import { show } from '@ds/internal';

/** Whether `await`, `JSON.stringify` and others ask any object for it. */
export function isProbedProperty(name: string | symbol): boolean {
  return typeof name === 'symbol' || name === 'then' || name === 'toJSON';
}

export function strict<Draft extends object>(draft: Draft): Draft {
  return new Proxy(draft, handler) as Draft;
}

const handler: ProxyHandler<object> = {
  get(draft, name) {
    const found = Reflect.get(draft, name);
    // `quantity += 1` asks a sum for its text, which would be '[object Object]'.
    const isNone =
      !(name in draft || isProbedProperty(name)) || found === Object.prototype.toString;
    if (isNone) throwUnsupported(draft, name);
    const isMethod = typeof found === 'function' && name !== 'constructor';
    return isMethod ? found.bind(draft) : found;
  },
  set: throwUnsupported,
  deleteProperty: throwUnsupported,
  has: throwUnsupported,
  // As `Object.keys` and `JSON.stringify` do: they would find nothing.
  ownKeys: throwUnsupported,
};

function throwUnsupported(draft: object, name: string | symbol = 'all'): never {
  const names: string[] = [];
  for (let each = draft; each !== Object.prototype; each = Object.getPrototypeOf(each)) {
    names.push(...Object.getOwnPropertyNames(each).filter((other) => other !== 'constructor'));
  }
  throw new TypeError(`${show(String(name))} cannot be used here; use ${names.join(', ')}`);
}
