// Soaks for a time instead of a number of seeds.
//
// A soak cannot just be aborted when the time is up: some run their scenarios one after another, or
// end with kills of real processes. So it is repeated whole, in rounds of consecutive seeds, and each
// round is sized to fill the remaining time at the pace so far.

/**
 * @typedef {{ firstSeed: number, seeds: number, signal: AbortSignal }} SoakOptions
 * @typedef {{ seeds: number, failed: { seed: number, message: string }[],
 *   simulatedMs?: number, coverage?: Record<string, number> }} SoakResult
 */

/** A round has at most this many times the seeds before it, since a few predict the pace badly. */
const MAX_GROWTH = 4;

/** As in `soak` of `@ds/sim`, a counter such as `maxTerm` or `chain.maxLag` is no sum. */
const MAXIMUM = /(^|\.)max[A-Z]/;

/**
 * @param {number} durationMs
 * @param {SoakOptions} options `seeds` is the minimum, which runs however long it takes
 * @param {(options: SoakOptions) => Promise<SoakResult>} runRound
 * @param {() => number} nowMs
 * @returns {Promise<SoakResult>}
 */
export async function soakFor(durationMs, options, runRound, nowMs = () => performance.now()) {
  const startMs = nowMs();
  let total = sumOf([]);
  let { seeds } = options;
  while (seeds > 0 && !options.signal.aborted) {
    const firstSeed = options.firstSeed + total.seeds;
    total = sumOf([total, await runRound({ ...options, firstSeed, seeds })]);

    const elapsedMs = nowMs() - startMs;
    const growth = Math.min(MAX_GROWTH, (durationMs - elapsedMs) / elapsedMs);
    seeds = Math.ceil(total.seeds * growth);
  }
  return total;
}

/**
 * The result of one soak over the seeds of all these.
 * @param {SoakResult[]} results
 * @returns {Required<SoakResult>}
 */
export function sumOf(results) {
  const total = { seeds: 0, simulatedMs: 0, failed: [], coverage: {} };
  for (const { seeds, simulatedMs = 0, failed, coverage = {} } of results) {
    total.seeds += seeds;
    total.simulatedMs += simulatedMs;
    total.failed = total.failed.concat(failed);
    for (const [name, count] of Object.entries(coverage)) {
      const before = total.coverage[name] ?? 0;
      total.coverage[name] = MAXIMUM.test(name) ? Math.max(before, count) : before + count;
    }
  }
  return total;
}
