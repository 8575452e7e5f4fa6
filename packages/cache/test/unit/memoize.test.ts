import { describe, expect, it } from 'vitest';
import { memoize } from '../../src/index.ts';

describe('a memoized function', () => {
  it('rejects keys that are never equal', async () => {
    const sum = memoize((a: number, b: number) => a + b, { maxEntries: 5, key: (a, b) => [a, b] });
    await expect(sum(1, 2)).rejects.toThrow('return a string');
    const same = memoize((a: number) => a, { maxEntries: 5, key: (a) => ({ a }) });
    await expect(same(1)).rejects.toThrow('return a string');
    const user = { id: 7 };
    const known = memoize((a: { user: object }) => a.user, { maxEntries: 5, key: (a) => a.user });
    expect([await known({ user }), known.cache.get(user)]).toEqual([user, user]);
  });

  it('rejects an undefined key instead of sharing a result', async () => {
    const key = (request: { id: string }): unknown => (request as { ID?: string }).ID;
    const profile = memoize(({ id }: { id: string }) => id, { maxEntries: 5, key });
    await expect(profile({ id: 'ann' })).rejects.toThrow('the result of key()');
    let calls = 0;
    const settings = memoize((more?: number) => (calls += more ?? 1), { maxEntries: 5 });
    expect([await settings(), await settings(), await settings(5)]).toEqual([1, 1, 6]);
  });

  it('passes its receiver to the function and to key', async () => {
    class Shop {
      currency = 'EUR';
      async label(amount: number): Promise<string> {
        return `${amount} ${this.currency}`;
      }
    }
    Shop.prototype.label = memoize(Shop.prototype.label, {
      maxEntries: 5,
      key(this: Shop, amount) {
        return this.currency + amount;
      },
    });
    const swiss = Object.assign(new Shop(), { currency: 'CHF' });
    expect([await new Shop().label(5), await swiss.label(5)]).toEqual(['5 EUR', '5 CHF']);
  });

  it('refuses a method that uses its receiver without key, and no other', async () => {
    const shop = {
      currency: 'EUR',
      label: memoize(
        function (this: { currency: string }, amount: number) {
          return `${amount} ${this.currency}`;
        },
        { maxEntries: 5 },
      ),
      twice: memoize((amount: number) => 2 * amount, { maxEntries: 5 }),
    };
    await expect(shop.label(5)).rejects.toThrow('pass the option `key`');
    expect(await shop.twice(5)).toBe(10);
  });

  it('runs once for equal calls', async () => {
    let calls = 0;
    const twice = memoize((n: number) => (calls += 1) && n * 2, { maxEntries: 10 });
    expect([await twice(2), await twice(2), await twice(3), calls]).toEqual([4, 4, 6, 2]);
    const area = memoize((a: number, b: number) => a * b, {
      maxEntries: 9,
      key: (a, b) => `${a}x${b}`,
    });
    expect(await area(2, 3)).toBe(6);
    const wrong = memoize((a: object) => a, { maxEntries: 9 });
    await expect(async () => wrong({})).rejects.toThrow('`key`');
  });
});
