/** From the figures of many rounds to one row per measure and peer. Pure. */
import type { Bench, Measure, RoundReport, Row, Target } from './bench.ts';

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  const [low, high] = [sorted[middle - 1], sorted[middle]];
  if (high === undefined) throw new RangeError('no values');
  return sorted.length % 2 === 1 || low === undefined ? high : (low + high) / 2;
}

/** Compares the medians over all rounds; a contender that lacks a measure has no row for it. */
export function compare(bench: Bench, reports: ReadonlyMap<string, readonly RoundReport[]>): Row[] {
  return bench.measures.flatMap((measure) =>
    bench.peers.flatMap((program) => {
      const ours = figuresOf(measure, reports.get(bench.ours));
      const peer = figuresOf(measure, reports.get(program));
      const [report] = reports.get(program) ?? [];
      if (ours.length === 0 || peer.length === 0 || !report) return [];
      const isAimedAt = measure.against === undefined || measure.against === program;
      return [row(measure, ours, peer, report.name, isAimedAt)];
    }),
  );
}

function figuresOf({ name }: Measure, reports: readonly RoundReport[] = []): number[] {
  return reports.flatMap(({ figures }) => figures[name] ?? []);
}

function row(
  measure: Measure,
  ourRounds: readonly number[],
  peerRounds: readonly number[],
  peerName: string,
  isAimedAt: boolean,
): Row {
  const { name, unit, better } = measure;
  const target = isAimedAt ? (measure.target ?? null) : null;
  const ratioOf = (ours: number, peer: number): number =>
    better === 'higher' ? ours / peer : peer / ours;
  const [ours, peer] = [median(ourRounds), median(peerRounds)];
  const ratio = ratioOf(ours, peer);
  const ratios = ourRounds.map((figure, round) => ratioOf(figure, peerRounds[round] ?? peer));
  const spread = [Math.min(...ratios), Math.max(...ratios)] as const;
  const met = target && isMet(target, { ours, ratio });
  return { name, unit, ours, peer, peerName, ratio, spread, target, met };
}

export function isMet(target: Target, figures: { ours: number; ratio: number }): boolean {
  const [of, relation, bound] = target.split(' ') as ['ours' | 'ratio', '>=' | '<=', string];
  return relation === '>=' ? figures[of] >= Number(bound) : figures[of] <= Number(bound);
}
