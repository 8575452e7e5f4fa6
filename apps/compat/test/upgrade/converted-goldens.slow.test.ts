/** Stores that 0.4.0 has written, with the intents of dead coordinators. */
import { test } from 'vitest';
import { CONVERTED_STORE_FORMATS } from '../formats/cluster-stores.ts';
import { checkGolden, GOLDENS } from '../stored/golden-files.ts';

test.for(CONVERTED_STORE_FORMATS)('$name of 0.4.0 is whole after its conversion', (format) =>
  checkGolden(format, GOLDENS.get('0.4.0')!, undefined),
);
