/** The measuring loops that the workloads share. */

/** The CPU time of all threads of this process since `start`. */
export function cpuUsSince(start: NodeJS.CpuUsage): number {
  const { user, system } = process.cpuUsage(start);
  return user + system;
}

/** The CPU time of one call of `work`. */
export function cpuMs(work: () => void): number {
  const start = process.cpuUsage();
  work();
  return cpuUsSince(start) / 1_000;
}

/** Calls `work` for about `durationMs` of CPU time, at least once; returns that of one call. */
export async function meanCpuMs(durationMs: number, work: () => unknown): Promise<number> {
  const start = process.cpuUsage();
  for (let calls = 1; ; calls += 1) {
    const result = work();
    if (result instanceof Promise) await result;
    const ms = cpuUsSince(start) / 1_000;
    if (ms >= durationMs) return ms / calls;
  }
}

/** Operations per second of closed-loop callers: each begins an operation when its last has ended. */
export async function perSecond(
  callers: number,
  durationMs: number,
  operation: (caller: number) => unknown,
): Promise<number> {
  const startMs = performance.now();
  let done = 0;
  const loop = async (caller: number): Promise<void> => {
    while (performance.now() - startMs < durationMs) {
      await operation(caller);
      done += 1;
    }
  };
  await Promise.all(Array.from({ length: callers }, (_, caller) => loop(caller)));
  return (done * 1_000) / (performance.now() - startMs);
}
