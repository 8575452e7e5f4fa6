/** Judges whether the finished calls of a workload die young. */

/** The first three are per call. */
export interface Figures {
  /** What scavenges have moved to the old generation. */
  readonly promotedBytes: number;
  /** What a full collection could not free, such as stored records. Its promotion is no waste. */
  readonly keptBytes: number;
  readonly cpuUs: number;
  readonly peakMiB: number;
}

const MAX_WASTED_BYTES = 60;

/** Whether a call promotes over `maxWastedBytes` more than it keeps. */
export function promotesTooMuch(
  { promotedBytes, keptBytes }: Figures,
  maxWastedBytes: number = MAX_WASTED_BYTES,
): boolean {
  return promotedBytes - keptBytes > maxWastedBytes;
}

export const TABLE_HEAD: string =
  '| Per call | Promoted bytes | Kept bytes | CPU µs | Peak MiB | |\n|---|--:|--:|--:|--:|---|';

export function tableRow(name: string, figures: Figures, hasFailed: boolean): string {
  const { promotedBytes, keptBytes, cpuUs, peakMiB } = figures;
  const bytes = [promotedBytes, keptBytes].map(Math.round);
  const cells = [
    name,
    ...bytes,
    cpuUs.toFixed(1),
    Math.round(peakMiB),
    hasFailed ? 'too much' : '',
  ];
  return `| ${cells.join(' | ')} |`;
}
