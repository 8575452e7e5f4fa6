/**
 * An expected demo failure: a one-line message, optionally with the last output of the failed
 * process. Any other exception is a bug and is printed with its stack.
 */
export class DemoError extends Error {
  override readonly name = 'DemoError';
  /** The last lines that the failed process printed. */
  readonly output: readonly string[];

  constructor(message: string, options: { output?: readonly string[]; cause?: unknown } = {}) {
    super(message, { cause: options.cause });
    this.output = options.output ?? [];
  }
}

/** Converts system errors that the user can fix into a `DemoError`. */
export function explain(error: unknown): DemoError | undefined {
  if (error instanceof DemoError) return error;
  const { code, path, port } = (error ?? {}) as { code?: string; path?: string; port?: number };
  const where = path === undefined ? '' : ` (${path})`;
  switch (code) {
    case 'ENOSPC':
      return new DemoError(
        `The disk is full${where}: free some space, or choose another directory with --data DIR.`,
      );
    case 'EADDRINUSE':
      return new DemoError(
        `Port ${port} is in use: choose another with --port, or omit it to use a free port.`,
      );
    case 'EACCES':
    case 'EPERM':
    case 'EROFS':
      return new DemoError(
        `The directory is not writable${where}: choose another with --data DIR.`,
      );
    default:
      return undefined;
  }
}
