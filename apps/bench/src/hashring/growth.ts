/**
 * `npm run bench -- hashring --growth` charts the lookup cost for 10 to 10,000 nodes, into the
 * package's docs.
 */
import { writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { fileURLToPath } from 'node:url';
import type { RoundReport, RunContext } from '../bench.ts';
import { runProgram } from '../rounds.ts';
import { drawPanels } from '../storage-lsm/growth-plot.ts';

const SIZES = [10, 100, 1_000, 10_000];
const RING = 'a. look-up, HashRing';
/** The lines, the program of each, and its figure. */
const LINES = [
  { name: 'HashRing', program: 'ours', figure: RING },
  { name: 'Maglev', program: 'ours', figure: 'b. look-up, Maglev' },
  { name: 'hashring of npm', program: 'hashring', figure: RING },
] as const;
const PLOT = fileURLToPath(import.meta.url).replace(
  /apps[/\\]bench[/\\].*$/,
  'packages/hashring/docs/growth.svg',
);

export async function growth({ folder, progress }: RunContext): Promise<object> {
  const points: { readonly nodes: number; readonly program: string; report: RoundReport }[] = [];
  for (const nodes of SIZES) {
    for (const program of new Set(LINES.map((line) => line.program))) {
      progress(`${nodes.toLocaleString('en-US')} nodes: ${program}`);
      const given = [`--nodes=${nodes}`, '--only=look-ups'];
      const output = await runProgram([process.execPath, `${folder}/${program}.js`, ...given]);
      const report = JSON.parse(output.trimEnd().split('\n').at(-1) ?? '') as RoundReport;
      points.push({ nodes, program, report });
    }
  }
  const series = LINES.map(({ name, program, figure }) => ({
    name,
    points: points
      .filter((point) => point.program === program)
      .map(({ nodes, report }) => ({ x: nodes, y: report.figures[figure] ?? Number.NaN })),
  }));
  const date = new Date().toISOString();
  const machine = `${cpus()[0]?.model.trim()}, Node ${process.version}`;
  const panels = [
    { title: 'a look-up, CPU ns', series },
    { title: 'the same without npm, CPU ns', series: series.slice(0, 2) },
  ];
  const title = 'How the cost of a look-up grows with the number of nodes';
  writeFileSync(PLOT, drawPanels(panels, `${machine}, ${date.slice(0, 10)}`, title));
  return { package: 'hashring', date, machine, plot: PLOT, series };
}
