/** A bar per bucket: up for a mean delay, down for a mean early arrival. */
import type { SearchAnswers } from '../../src/search-model.ts';

const [MAX_WIDTH, HEIGHT, LEFT, TOP, BOTTOM] = [800, 200, 60, 10, 24];

function add(
  parent: Element,
  tag: string,
  attributes: Record<string, number | string>,
  text = '',
): Element {
  const node = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) node.setAttribute(name, `${value}`);
  node.textContent = text;
  return parent.appendChild(node);
}

const timeOf = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace('T', ' ');

export function drawDelays({ buckets, everyMs }: SearchAnswers['/search/delays']): Element {
  // A wider drawing would be scaled down, and its labels with it.
  const width = Math.min(MAX_WIDTH, document.body.clientWidth);
  const svg = add(document.createElement('div'), 'svg', {
    viewBox: `0 0 ${width} ${HEIGHT}`,
    role: 'img',
    'aria-label': 'Mean delay over time',
  });
  const [from, to] = [buckets[0]!.start, buckets.at(-1)!.start + everyMs];
  const high = Math.ceil(buckets.reduce((most, { mean }) => Math.max(most, mean), 10));
  const low = Math.floor(buckets.reduce((least, { mean }) => Math.min(least, mean), 0));
  const x = (time: number): number => LEFT + ((width - LEFT) * (time - from)) / (to - from);
  const y = (minutes: number): number =>
    TOP + ((HEIGHT - TOP - BOTTOM) * (high - minutes)) / (high - low);
  for (const { start, count, mean } of buckets) {
    const bar = add(svg, 'rect', {
      class: mean > 0 ? 'late' : 'early',
      x: x(start),
      y: y(Math.max(mean, 0)),
      width: 0.85 * (x(start + everyMs) - x(start)),
      height: Math.max(Math.abs(y(mean) - y(0)), 0.5),
    });
    add(bar, 'title', {}, `${timeOf(start)}: ${count} flights, ${mean.toFixed(1)} min`);
  }
  for (const minutes of y(low) - y(0) > 14 ? [high, 0, low] : [high, 0]) {
    add(svg, 'text', { x: LEFT - 6, y: y(minutes) + 4, 'text-anchor': 'end' }, `${minutes} min`);
  }
  add(svg, 'text', { x: LEFT, y: HEIGHT - 4 }, timeOf(from));
  add(svg, 'text', { x: width, y: HEIGHT - 4, 'text-anchor': 'end' }, timeOf(to));
  return svg;
}
