// The first setup file of a test process. vitest evaluates it again for each test file.
import { register } from 'node:module';
import { setFlagsFromString } from 'node:v8';

const REGISTERED = Symbol.for('@ds/typescript-hooks');

if (!(REGISTERED in globalThis)) {
  Object.defineProperty(globalThis, REGISTERED, { value: true });
  if (process.env.DS_V8_FLAGS) setFlagsFromString(process.env.DS_V8_FLAGS);
  const isWatching = process.env.VITEST_MODE === 'WATCH';
  register('./typescript-hooks.mjs', import.meta.url, { data: { isWatching } });
}
