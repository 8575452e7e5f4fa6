// The first setup file of a test process. vitest evaluates it again for each test file.
import { getPriority, setPriority } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { registerTypeScriptHooks } from './typescript-hooks.mjs';

const REGISTERED = Symbol.for('@ds/typescript-hooks');
/** On Linux, such a process gets a third of the share of a normal one. */
const BACKGROUND_NICENESS = 5;

if (!(REGISTERED in globalThis)) {
  Object.defineProperty(globalThis, REGISTERED, { value: true });
  if (process.env.DS_V8_FLAGS) setFlagsFromString(process.env.DS_V8_FLAGS);
  // Raising the priority would need privileges.
  if (process.env.DS_BACKGROUND) setPriority(Math.max(getPriority(), BACKGROUND_NICENESS));
  registerTypeScriptHooks({ isWatching: process.env.VITEST_MODE === 'WATCH' });
}
