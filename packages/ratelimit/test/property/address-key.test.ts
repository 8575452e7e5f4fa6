import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { addressKey } from '../../src/http.ts';

it('an IPv4 client has one key, however its address is written', async () => {
  await fc.assert(
    fc.property(fc.ipV4(), (address) => {
      const forms = ['', '::ffff:', '::FFFF:', '0:0:0:0:0:ffff:'].map((start) => start + address);
      expect(new Set([...forms, `${address}:80`].map(addressKey))).toEqual(new Set([address]));
    }),
  );
});

it.each(['1.2.3.004', '1.2.3.256', '1.2.3', '1.2.3.4.', '1.2.3.4.5'])(
  'the unusual mapped address %s has the same key in both cases of letters',
  (rest) => {
    expect(addressKey(`::ffff:${rest}`)).toBe(addressKey(`::FFFF:${rest}`));
  },
);
