/** Runs abstract-level's complete test suite on every engine. */
import { describe, expect, it } from 'vitest';
// @boundaries-ignore the size of a tier is decided once, at the root
import { IS_EXTENDED } from '../../../../scripts/testing/extended.ts';
import { ENGINES } from '../engines.ts';
import { runSuite } from '../tape-suite.ts';

/** An engine on files also stands for the same engine in memory. */
const engines = Object.entries(ENGINES).filter(([name]) => IS_EXTENDED || !/in memory/.test(name));

describe.each(engines)('on %s', (name, { open, assertions: atLeast }) => {
  it('every rule of abstract-level holds', { timeout: 900_000 }, async () => {
    const engine = open();
    try {
      const { tests, assertions, failures, leftOut } = await runSuite(engine);
      console.log(`abstract-level/test on ${name}: ${assertions} assertions in ${tests} tests`);
      expect(failures).toEqual([]);
      expect(leftOut).toEqual([]);
      expect(assertions).toBeGreaterThanOrEqual(atLeast);
    } finally {
      engine.dispose();
    }
  });
});
