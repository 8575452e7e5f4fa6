import { describe, expect, it } from 'vitest';
import { Cache } from '../../src/index.ts';

describe('a frozen value', () => {
  it('cannot be mutated by a caller', async () => {
    const cache = new Cache<string, unknown>({ maxEntries: 10, freeze: true });
    const user = (await cache.fetch('a', () => ({ roles: ['reader'] }))) as { roles: string[] };
    expect(() => user.roles.push('admin')).toThrow(TypeError);
    expect(cache.get('a')).toEqual({ roles: ['reader'] });
  });

  it('is frozen through all plain data, including cycles', () => {
    const cache = new Cache<string, unknown>({ maxEntries: 10, freeze: true });
    class Counter {
      count = 0;
    }
    const user = { counter: new Counter(), sizes: new Float64Array(2), self: {} };
    user.self = user;
    cache.set('a', user);
    user.counter.count += 1;
    expect(() => Object.assign(user, { sizes: 1 })).toThrow(TypeError);
    expect(cache.get('a')).toBe(user);
  });
});
