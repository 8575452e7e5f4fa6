/** Stores that 0.4.0 has written, with the intents of dead coordinators. */
import { join } from 'node:path';
import { test } from 'vitest';
import { CONVERTED_STORE_FORMATS } from '../formats/cluster-stores.ts';
import { checkGolden, GOLDEN } from '../stored/golden-files.ts';

test.for(CONVERTED_STORE_FORMATS)('$name of 0.4.0 is whole after its conversion', (format) =>
  checkGolden(format, join(GOLDEN, '0.4.0', format.name), undefined),
);
