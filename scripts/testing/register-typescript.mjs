// The first setup file of a test process. vitest evaluates it again for each test file.
import { register } from 'node:module';

const REGISTERED = Symbol.for('@ds/typescript-hooks');

if (!(REGISTERED in globalThis)) {
  Object.defineProperty(globalThis, REGISTERED, { value: true });
  const isWatching = process.env.VITEST_MODE === 'WATCH';
  register('./typescript-hooks.mjs', import.meta.url, { data: { isWatching } });
}
