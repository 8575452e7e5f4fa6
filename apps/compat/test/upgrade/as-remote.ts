import { isPlainObject } from '@ds/internal';

/**
 * Gives the previous release one of our ports, such as a journal, as a process of its own would reach it.
 * That release passes absent options as `undefined`, which a port refuses, and which no message can carry.
 */
export function asRemote<Port extends object>(port: Port): Port {
  return new Proxy(port, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]) => Reflect.apply(member, target, args.map(withoutUndefined));
    },
  });
}

function withoutUndefined(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutUndefined);
  if (!isPlainObject(value)) return value;
  const fields = Object.entries(value).filter(([, field]) => field !== undefined);
  return Object.fromEntries(fields.map(([name, field]) => [name, withoutUndefined(field)]));
}
