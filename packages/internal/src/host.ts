/** What the host offers, where hosts differ. Nothing here throws. */

interface Host {
  readonly process?: { getBuiltinModule?(name: string): unknown };
}

/**
 * Looks up one of Node's modules at run time, so that browser bundles do not import it. Returns
 * `undefined` on a host without it.
 *
 * A stub that throws counts as missing: the sandbox of Next.js middleware has one for every
 * function of `process`.
 */
export function builtinModule<Module>(name: `node:${string}`): Module | undefined {
  try {
    return (globalThis as Host).process?.getBuiltinModule?.(name) as Module | undefined;
  } catch {
    return undefined;
  }
}

/** Whether this is workerd, which drops the timers and promises of a request when that ends. */
export function isWorkerd(): boolean {
  return 'WebSocketPair' in globalThis;
}
