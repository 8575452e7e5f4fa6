/**
 * Asks the operating system for optional information, such as the host name, without failing if
 * that is not allowed.
 *
 * Deno and Node's permission model may forbid such a query. Deno would also prompt the user at the
 * terminal, so under Deno a query is made only if it is permitted already.
 */

/** A permission descriptor of Deno. */
export type Permission =
  | { readonly name: 'sys'; readonly kind: 'hostname' | 'osUptime' | 'statfs' | 'systemMemoryInfo' }
  | { readonly name: 'read'; readonly path: string }
  | { readonly name: 'run' };

export interface DenoFile {
  /** Absent in older releases. */
  tryLockSync?(isExclusive: boolean): boolean;
  close(): void;
}

interface Deno {
  readonly permissions: { querySync(permission: Permission): { readonly state: string } };
  openSync(path: string, options: { read: boolean; write: boolean }): DenoFile;
}

export const READ_PROC: Permission = { name: 'read', path: '/proc' };
export const STATFS: Permission = { name: 'sys', kind: 'statfs' };
export const RUN: Permission = { name: 'run' };

/** The global of Deno, or `undefined` on other runtimes. */
export function deno(): Deno | undefined {
  return (globalThis as { Deno?: Deno }).Deno;
}

/** Whether Deno would neither refuse nor ask the user. Always true on other runtimes. */
export function isPermitted(permission: Permission): boolean {
  return (deno()?.permissions.querySync(permission).state ?? 'granted') === 'granted';
}

/** Runs a query of the host, and returns `null` if it is unsupported, fails or is not permitted. */
export function askHost<T>(permission: Permission, ask: () => T): T | null {
  try {
    return isPermitted(permission) ? ask() : null;
  } catch {
    return null;
  }
}
