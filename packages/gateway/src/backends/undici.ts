/** undici, as it must be loaded to work on Bun and Deno too. */

// Bun replaces the bare name with a module of its own, whose `Pool` and `Client` do nothing.
export { buildConnector, Client, type Dispatcher, Pool } from 'undici/index.js';

/** undici reads these when its first connection compiles the HTTP parser. */
const OPTIONAL_VARIABLES = ['JEST_WORKER_ID', 'UNDICI_NO_WASM_SIMD'];

let isDenied: boolean | undefined;

/**
 * Calls `work`, which is synchronous, with an empty environment if Deno has no permission to read
 * undici's variables. Reading them would throw, and fail every connection.
 */
export function withReadableEnvironment(work: () => void): void {
  isDenied ??= !OPTIONAL_VARIABLES.every(isReadable);
  const { env } = process;
  if (isDenied) process.env = {};
  try {
    work();
  } finally {
    if (isDenied) process.env = env;
  }
}

function isReadable(variable: string): boolean {
  try {
    void process.env[variable];
    return true;
  } catch {
    return false;
  }
}
