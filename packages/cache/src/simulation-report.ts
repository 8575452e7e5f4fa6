/** Hit rate as a function of capacity, as a text table and as an SVG plot. */
import { countHits, SIMULATED_POLICIES, type SimulatedPolicy } from './simulate.ts';

export interface Curve {
  readonly policy: SimulatedPolicy;
  readonly points: readonly { readonly capacity: number; readonly rate: number }[];
}

/** Simulates every policy at 1/4, 1/2, 1, 2 and 4 times the capacity. */
export function curves(
  requests: readonly string[],
  capacity: number,
  progress: (policy: string) => void = () => {},
): Curve[] {
  const capacities = new Set(
    [1 / 4, 1 / 2, 1, 2, 4].map((x) => Math.max(1, Math.round(x * capacity))),
  );
  return SIMULATED_POLICIES.map((policy) => {
    progress(policy);
    const points = [...capacities].map((each) => ({
      capacity: each,
      rate: countHits(policy, each, requests) / requests.length,
    }));
    return { policy, points };
  });
}

export function report(requests: readonly string[], rates: readonly Curve[]): string {
  const [first] = rates;
  const cells = [
    ['hits, %', ...first!.points.map(({ capacity }) => capacity.toLocaleString('en'))],
    ...rates.map(({ policy, points }) => [
      policy,
      ...points.map(({ rate }) => (100 * rate).toFixed(2)),
    ]),
  ];
  const keys = new Set(requests).size;
  const lines = cells.map(([name = '', ...row]) => {
    return name.padEnd(10) + row.map((cell) => cell.padStart(11)).join('');
  });
  const [count, distinct] = [requests.length, keys].map((each) => each.toLocaleString('en'));
  const about = `${count} requests for ${distinct} keys`;
  return [about, '', ...lines].join('\n');
}

const WIDTH = 720;
const HEIGHT = 420;
const EDGE = { left: 50, right: 110, top: 20, bottom: 40 };
const COLOURS = ['#888', '#d22', '#27c', '#2a2', '#a5c', '#e80', '#099', '#a63', '#bbb'];

/** Plots hit rate against capacity, with a logarithmic x axis. */
export function picture(rates: readonly Curve[]): string {
  const [first] = rates;
  const count = first!.points.length;
  const x = (index: number): number =>
    EDGE.left + (index * (WIDTH - EDGE.left - EDGE.right)) / Math.max(1, count - 1);
  const y = (rate: number): number =>
    HEIGHT - EDGE.bottom - rate * (HEIGHT - EDGE.top - EDGE.bottom);

  const grid = [0, 0.25, 0.5, 0.75, 1].map(
    (rate) =>
      `<path d="M${EDGE.left} ${y(rate)}H${WIDTH - EDGE.right}" stroke="#ddd"/>` +
      `<text x="${EDGE.left - 6}" y="${y(rate) + 4}" text-anchor="end">${100 * rate}%</text>`,
  );
  const marks = first!.points.map(
    ({ capacity }, index) =>
      `<text x="${x(index)}" y="${HEIGHT - 18}" text-anchor="middle">${capacity}</text>`,
  );

  const labels = spread(rates.map(({ points }) => y(points.at(-1)!.rate)));
  const lines = rates.map(({ policy, points }, index) => {
    const path = points
      .map(({ rate }, at) => `${at === 0 ? 'M' : 'L'}${x(at)} ${y(rate)}`)
      .join('');
    const colour = COLOURS[index % COLOURS.length];
    return (
      `<path d="${path}" fill="none" stroke="${colour}" stroke-width="2"/>` +
      `<text x="${WIDTH - EDGE.right + 8}" y="${labels[index]! + 4}" fill="${colour}">` +
      `${policy}</text>`
    );
  });

  const size = `viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" height="${HEIGHT}"`;
  const style = 'font-family="sans-serif" font-size="12" fill="#444"';
  return `<svg xmlns="http://www.w3.org/2000/svg" ${size} ${style}>
<rect width="100%" height="100%" fill="#fff"/>
${[...grid, ...marks, ...lines].join('\n')}
</svg>
`;
}

/** Moves overlapping labels apart, preserving their order. */
function spread(places: readonly number[]): number[] {
  const order = places.map((place, index) => ({ place, index })).sort((a, b) => a.place - b.place);
  const result: number[] = [];
  let lowest = Number.NEGATIVE_INFINITY;
  for (const { place, index } of order) {
    lowest = Math.max(place, lowest + 14);
    result[index] = lowest;
  }
  return result;
}
