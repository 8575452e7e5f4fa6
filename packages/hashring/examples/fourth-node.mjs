// Shows which keys move when a fourth node joins three, for three placements. Writes
// docs/fourth-node.svg and prints the same picture as text. Run `node examples/fourth-node.mjs`
// after building the package.
import { writeFileSync } from 'node:fs';
import { HashRing, Modulo, nextView, Slots } from '@ds/hashring';

const COLUMNS = 24;
const ROWS = 16;
const CELL = 11;
const PANEL = COLUMNS * CELL + 24;
const COLOURS = ['#3d5a80', '#b4436c', '#d98e04', '#0b6e4f'];
const MEMBERS = { epoch: 1, nodes: ['a', 'b', 'c'] };

/** Each key's owner after the fourth node has joined, and whether the key moved. */
function keysAfter(before) {
  const after = nextView(before, { epoch: 2, nodes: ['a', 'b', 'c', 'd'] });
  return Array.from({ length: COLUMNS * ROWS }, (_, i) => {
    const { node } = after.ownerOf(`user:${i}`);
    return { node, moved: before.ownerOf(`user:${i}`).node !== node };
  });
}

function percentMoved(keys) {
  return Math.round((100 * keys.filter(({ moved }) => moved).length) / keys.length);
}

/** One square a key, in the colour of its node; pale when it has not moved. */
function panel(title, before) {
  const keys = keysAfter(before);
  const squares = keys.map(({ node, moved }, i) => {
    const [x, y] = [(i % COLUMNS) * CELL, 30 + Math.floor(i / COLUMNS) * CELL];
    const colour = COLOURS['abcd'.indexOf(node)];
    return `<path d="M${x} ${y}h9v9h-9z" fill="${colour}"${moved ? '' : ' opacity=".16"'}/>`;
  });
  const words = `${title}: ${percentMoved(keys)}% of the keys move`;
  const heading = `<text y="18" font-size="14">${words}</text>`;
  return heading + squares.join('');
}

/** One letter a key, that of its node; a dot when it has not moved. Half as many rows. */
function lettersOf(title, before) {
  const keys = keysAfter(before);
  const letters = keys.map(({ node, moved }) => (moved ? node : '·')).join('');
  const rows = Array.from({ length: ROWS / 2 }, (_, row) =>
    letters.slice(row * COLUMNS, (row + 1) * COLUMNS),
  );
  return [`${title}: ${percentMoved(keys)}% move`.padEnd(COLUMNS), ...rows];
}

const placements = Object.entries({
  Modulo: new Modulo(MEMBERS),
  HashRing: new HashRing(MEMBERS),
  Slots: new Slots(MEMBERS),
});
const panels = placements.map(([title, before], i) => {
  return `<g transform="translate(${12 + i * PANEL} 0)">${panel(title, before)}</g>`;
});
const legend = [...'abcd'].map((node, i) => {
  const x = 12 + i * 74;
  const text = i === 3 ? `${node}, which joins` : node;
  const square = `<path d="M${x} 218h9v9h-9z" fill="${COLOURS[i]}"/>`;
  return `${square}<text x="${x + 14}" y="227">${text}</text>`;
});
const svg = [
  `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${3 * PANEL} 238" `,
  'font-family="system-ui, sans-serif" font-size="12" fill="#222">',
  '<title>What moves when a fourth node joins</title>',
  '<rect width="100%" height="100%" fill="#fff"/>',
  ...panels,
  ...legend,
  `<text x="${PANEL + 12}" y="227" fill="#666">`,
  'Bright squares are keys that moved; pale ones stay where they are.</text>',
  '</svg>\n',
].join('\n');
writeFileSync(new URL('../docs/fourth-node.svg', import.meta.url), svg);

const columns = placements.map(([title, before]) => lettersOf(title, before));
console.log(
  columns[0]
    .map((_, row) =>
      columns
        .map((lines) => lines[row])
        .join('   ')
        .trimEnd(),
    )
    .join('\n'),
);
