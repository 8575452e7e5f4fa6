/** No client can impersonate another. */

import { checkProperty } from '@ds/internal/check-property';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { mayUseName } from '../../src/authentication/client-handshake.ts';

// A small alphabet, so that one identity is often a prefix of another.
const letters = fc.constantFrom('a', 'b', 'é');
const identity = fc.string({ unit: letters, minLength: 1, maxLength: 3 });
const name = fc.string({ unit: fc.oneof(letters, fc.constant('/')), minLength: 1, maxLength: 6 });

/** Whether two identities can claim one name, or an identity cannot claim its own. */
async function confuses(decide: typeof mayUseName): Promise<boolean> {
  return (
    await checkProperty(
      fc.property(identity, identity, name, (one, other, borne) => {
        const own = decide(one, one) && decide(`${one}/${borne}`, one);
        return own && (one === other || !(decide(borne, one) && decide(borne, other)));
      }),
      { numRuns: 3_000 },
    )
  ).failed;
}

describe('the name of a client', () => {
  it('can be claimed by only one identity, and each identity can claim its own', async () => {
    expect(await confuses(mayUseName)).toBe(false);
  });

  it('can be stolen under a naive check (planted)', async () => {
    const beginsWith: typeof mayUseName = (borne, id) => borne.startsWith(id);
    const anywhere: typeof mayUseName = (borne, id) => borne.split('/').includes(id);
    const onlyItself: typeof mayUseName = (borne, id) => borne === id;
    for (const planted of [beginsWith, anywhere, onlyItself]) {
      expect(await confuses(planted)).toBe(true);
    }
  });
});
