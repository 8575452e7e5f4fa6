/** Throughput and latency over an interval, as measured by the callers. */
import type { CallerReport } from './state.ts';

export class Measurement {
  readonly #elapsedMs = new Map<string, number>();
  readonly #answered = new Map<string, number>();
  readonly #servedMs = new Map<string, number[]>();

  add(reports: Readonly<Record<string, CallerReport>>): void {
    for (const [caller, { elapsedMs, answered, servedMs }] of Object.entries(reports)) {
      this.#elapsedMs.set(caller, (this.#elapsedMs.get(caller) ?? 0) + elapsedMs);
      this.#answered.set(caller, (this.#answered.get(caller) ?? 0) + answered);
      this.#servedMs.set(caller, [...(this.#servedMs.get(caller) ?? []), ...servedMs]);
    }
  }

  /** The load that the caller has achieved, including the requests that were rejected. */
  sentPerSecond(caller: string): number {
    return this.#perSecond(caller, this.#answered.get(caller));
  }

  servedPerSecond(caller: string): number {
    return this.#perSecond(caller, this.#servedMs.get(caller)?.length);
  }

  /** The 99th percentile latency across these callers. */
  p99Ms(callers: readonly string[]): number {
    return p99(callers.flatMap((caller) => this.#servedMs.get(caller) ?? [])) ?? Infinity;
  }

  /** Returns 0 for a caller that sent no reports. */
  #perSecond(caller: string, count = 0): number {
    return (1_000 * count) / (this.#elapsedMs.get(caller) ?? Infinity);
  }
}

export function p99(values: readonly number[]): number | undefined {
  const sorted = values.toSorted((a, b) => a - b);
  return sorted[Math.ceil(0.99 * sorted.length) - 1];
}
