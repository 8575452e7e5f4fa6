/** The nodes as cards, and the links between them with their message rates. */
import type { NodeSnapshot } from '../../src/snapshot.ts';
import type { Command } from './connection.ts';

/** Centres in percent, by the number of nodes. */
const TRIANGLE = [
  [50, 22],
  [17, 78],
  [83, 78],
] as const;
const SQUARE = [
  [17, 22],
  [17, 78],
  [83, 78],
  [83, 22],
] as const;

interface Props {
  readonly nodes: readonly NodeSnapshot[];
  /** Undefined while the buttons are hidden. */
  readonly command: Command | undefined;
}

export function ClusterPicture({ nodes, command }: Props) {
  const places = nodes.length > TRIANGLE.length ? SQUARE : TRIANGLE;
  const placed = nodes.map((node, index) => ({ node, x: places[index]![0], y: places[index]![1] }));
  const links = placed.flatMap((a, index) => placed.slice(index + 1).map((b) => ({ a, b })));
  return (
    <div class="picture">
      <svg role="img" aria-label="Messages between the nodes">
        {links.map(({ a, b }) => (
          <Link key={a.node.id + b.node.id} a={a} b={b} />
        ))}
      </svg>
      {placed.map(({ node, x, y }) => (
        <div
          key={node.id}
          class={`node ${condition(node).replace(' ', '-')}`}
          data-node={node.id}
          style={{ left: `${x}%`, top: `${y}%` }}
        >
          <NodeFacts node={node} />
          {command && <FaultButtons node={node} command={command} />}
        </div>
      ))}
    </div>
  );
}

function condition({ state, isIsolated, isSlow }: NodeSnapshot): string {
  if (state !== 'up') return state;
  if (isIsolated) return 'cut off';
  return isSlow ? 'slow' : 'up';
}

type Placed = { readonly node: NodeSnapshot; readonly x: number; readonly y: number };

function Link({ a, b }: { a: Placed; b: Placed }) {
  const ends = [a.node, b.node];
  const rate =
    (a.node.messagesPerSecond[b.node.id] ?? 0) + (b.node.messagesPerSecond[a.node.id] ?? 0);
  let kind = rate > 0 ? 'busy' : 'idle';
  if (ends.some(({ isSlow }) => isSlow)) kind = 'busy slow';
  if (ends.some(({ isIsolated }) => isIsolated)) kind = 'cut';
  if (ends.some(({ state }) => state !== 'up')) kind = 'down';
  // The labels of the two diagonals would overlap at the centre.
  const share = a.y !== b.y && Math.abs(a.x - b.x) > 50 ? 0.39 : 0.5;
  return (
    <g class={kind}>
      <line x1={`${a.x}%`} y1={`${a.y}%`} x2={`${b.x}%`} y2={`${b.y}%`} />
      <text x={`${a.x + share * (b.x - a.x)}%`} y={`${a.y + share * (b.y - a.y)}%`}>
        {kind === 'cut' ? '✗ partition' : kind !== 'down' && `${rate} messages/s`}
      </text>
    </g>
  );
}

function NodeFacts({ node }: { node: NodeSnapshot }) {
  const { id, role, lag, counters, suspected } = node;
  const counts = Object.entries(counters).map(([name, count]) => `${name} ${count}`);
  const data = role === 'client' ? 'holds no data' : `lag ${lag}`;
  return (
    <>
      <div>
        <b>{id}</b> {role} <span class="condition">{condition(node)}</span>
      </div>
      <small>{[data, ...counts].join(' · ')}</small>
      <small>
        {node.state === 'up' &&
          (suspected.length > 0 ? `gossip suspects ${suspected.join(', ')}` : 'gossip: all alive')}
      </small>
    </>
  );
}

function FaultButtons({ node, command }: { node: NodeSnapshot; command: Command }) {
  const { id, state, isIsolated, isSlow } = node;
  const buttons: [label: string, path: string][] = [
    state === 'dead' ? ['Restart', `restart/${id}`] : ['Kill', `kill/${id}`],
    isIsolated ? ['Reconnect', 'heal'] : ['Cut off', `isolate/${id}`],
    isSlow ? ['Speed up', 'recover'] : ['Slow', `slow/${id}`],
  ];
  return (
    <div class="faults">
      {buttons.map(([label, path]) => (
        <button
          key={label}
          type="button"
          aria-label={`${label} ${id}`}
          onClick={() => command(path)}
        >
          {label}
        </button>
      ))}
    </div>
  );
}
