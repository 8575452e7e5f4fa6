/** The nodes at one instant, with their links and the messages in flight. */
import type { ScenarioInfo } from '../../src/catalog.ts';
import { type Action, CLOCKS, type Conditions, linkName } from '../../src/faults.ts';
import type { Countdown, Message, NodeView, Recording } from '../../src/recording.ts';
import { onSingleClick } from './single-click.ts';
import { useSize } from './size.ts';

type Point = readonly [x: number, y: number];

/** By the number of nodes: their places, clockwise from the top, in a unit square. */
// biome-ignore format: one layout per line
const LAYOUTS: Readonly<Record<number, readonly Point[]>> = {
  3: [[0.5, 0], [1, 1], [0, 1]],
  4: [[0.5, 0], [1, 0.5], [0.5, 1], [0, 0.5]],
  5: [[0.5, 0], [1, 0.42], [0.88, 1], [0.12, 1], [0, 0.42]],
};
/** Messages in opposite directions pass each other at twice this distance. */
const LANE_PX = 9;
/** Between close cards a message starts inside its sender, so that it visibly moves. */
const MAX_EDGE = 0.36;

interface Props {
  readonly info: ScenarioInfo;
  readonly recording: Recording | undefined;
  readonly atMs: number;
  readonly conditions: Conditions;
  readonly selected: string;
  readonly inspected: Message | undefined;
  select(node: string): void;
  inspect(message: Message): void;
  inject(action: Action): void;
}

/** A bar that empties as the timer runs. */
function Timer({ timer: { dueMs, maxMs }, atMs }: { timer: Countdown; atMs: number }) {
  const leftMs = Math.max(0, Math.round(dueMs - atMs));
  return (
    <span class="timer" title={`The election timer expires in ${leftMs} ms`}>
      <span class="left" style={{ width: `${100 * Math.min(1, leftMs / maxMs)}%` }} />
    </span>
  );
}

export function Cluster(props: Props) {
  const { info, recording, atMs, conditions, selected, inspected, select, inspect, inject } = props;
  const [element, width, height] = useSize<HTMLDivElement>();
  const { nodes } = info;
  const isNarrow = width < 560;
  const [cardWidth, cardHeight] = isNarrow ? [116, 68] : [190, 84];
  const spread = Math.min(width, nodes.length === 3 ? 680 : 820) - cardWidth;
  const sharesOf = (id: string): Point => LAYOUTS[nodes.length]![nodes.indexOf(id)]!;
  const placeOf = (id: string): Point => {
    const [x, y] = sharesOf(id);
    return [width / 2 + (x - 0.5) * spread, cardHeight / 2 + y * (height - cardHeight)];
  };

  /** A message travels from the edge of one card to the other's. A lost one stops halfway. */
  const positionOf = ({ from, to, sentMs, dueMs, isLost }: Message): Point => {
    const [[x, y], [toX, toY]] = [placeOf(from), placeOf(to)];
    const [dx, dy] = [toX - x, toY - y];
    const edge = Math.min(
      (cardWidth / 2 + 8) / Math.abs(dx),
      (cardHeight / 2 + 8) / Math.abs(dy),
      MAX_EDGE,
    );
    const flown = Math.min((atMs - sentMs) / (dueMs - sentMs), isLost ? 0.5 : 1);
    const share = edge + flown * (1 - 2 * edge);
    const aside = LANE_PX / Math.hypot(dx, dy);
    return [x + dx * share - dy * aside, y + dy * share + dx * aside];
  };
  const inFlight = recording?.messages.filter(
    ({ sentMs, dueMs }) => sentMs <= atMs && atMs <= dueMs,
  );
  const links = nodes.flatMap((node, index) =>
    nodes.slice(index + 1).map((peer) => ({ node, peer })),
  );

  return (
    <div class={`cluster ${isNarrow ? 'narrow' : ''}`} ref={element}>
      <svg aria-hidden="true">
        {links.map(({ node, peer }) => {
          const [[x1, y1], [x2, y2]] = [placeOf(node), placeOf(peer)];
          const isCut = conditions.cut.has(linkName(node, peer));
          const toggle = onSingleClick(() => inject({ kind: isCut ? 'heal' : 'cut', node, peer }));
          return (
            // biome-ignore lint/a11y/noStaticElementInteractions: the fault bar has the same buttons
            <g key={linkName(node, peer)} class={isCut ? 'link cut' : 'link'} onClick={toggle}>
              <title>{`${isCut ? 'Restore' : 'Cut'} the link ${node}–${peer}`}</title>
              <line x1={x1} y1={y1} x2={x2} y2={y2} class="target" />
              <line x1={x1} y1={y1} x2={x2} y2={y2} />
            </g>
          );
        })}
      </svg>
      {nodes.map((id) => {
        const [x] = placeOf(id);
        const [, down] = sharesOf(id);
        const view: NodeView | undefined = recording?.views[id]?.findLast(
          (each) => each.atMs <= atMs,
        );
        const isCrashed = conditions.crashed.has(id);
        const clock = conditions.clocks.get(id);
        const disk = conditions.disks.get(id);
        const box = {
          left: `${x}px`,
          // A card whose contents wrap grows towards the middle, and so covers no caption or control.
          top: `${100 * down}%`,
          transform: `translate(-50%, ${-100 * down}%)`,
          width: `${cardWidth}px`,
          minHeight: `${cardHeight}px`,
        };
        return (
          <button
            key={id}
            type="button"
            class={`node ${isCrashed ? 'bad crashed' : (view?.tone ?? 'quiet')}`}
            data-node={id}
            style={box}
            aria-pressed={id === selected}
            onClick={() => select(id)}
          >
            <span class="name">
              <b>{id}</b> <span>{isCrashed ? 'crashed' : (view?.role ?? 'starting')}</span>
            </span>
            <small>{view?.detail}</small>
            <span class="cells">
              {view?.cells?.map(({ text, tone, isTentative }, index) => (
                <i key={index} class={`${tone} ${isTentative ? 'tentative' : ''}`}>
                  {text}
                </i>
              ))}
            </span>
            {view?.timer && !isCrashed && <Timer timer={view.timer} atMs={atMs} />}
            <span class="badges">
              {clock && (
                <span class="badge">
                  {id}: clock {CLOCKS[clock].label}
                </span>
              )}
              {disk && (
                <span class="badge">
                  {id}: disk {disk}
                </span>
              )}
            </span>
          </button>
        );
      })}
      <div>
        {inFlight?.map((message) => {
          const { text, tone, from, to, isLost, sentMs, dueMs } = message;
          const [x, y] = positionOf(message);
          const hasFailed = isLost && atMs >= (sentMs + dueMs) / 2;
          return (
            <button
              key={recording!.messages.indexOf(message)}
              type="button"
              aria-label={`Read "${text}" from ${from} to ${to}`}
              aria-pressed={message === inspected}
              // A message may move away before the pointer is released.
              onPointerDown={() => inspect(message)}
              onClick={() => inspect(message)}
              class={`message ${tone} ${hasFailed ? 'lost' : ''}`}
              style={{ left: `${x}px`, top: `${y}px` }}
            >
              {tone !== 'quiet' && `${hasFailed ? '✕ ' : ''}${text}`}
            </button>
          );
        })}
      </div>
    </div>
  );
}
