/** A space-time diagram of the recent past: one line per node, and one arrow per message. */
import { meanLatencyMs, type ScenarioInfo } from '../../src/catalog.ts';
import type { Message, Recording } from '../../src/recording.ts';
import { useSize } from './size.ts';

const [LEFT, RIGHT, TOP, ROW, BOTTOM] = [72, 44, 16, 44, 30];
/** The horizontal length of an average message. */
const FLIGHT_PX = 36;
const LABEL_HEIGHT = 11;
const CHARACTER_PX = 6;

interface Props {
  readonly info: ScenarioInfo;
  readonly recording: Recording;
  readonly atMs: number;
  inspect(message: Message): void;
}

export function SpaceTime({ info, recording, atMs, inspect }: Props) {
  const { nodes, repairMs } = info;
  const [element, width] = useSize<HTMLDivElement>();
  const msPerPx = meanLatencyMs(info) / FLIGHT_PX;
  const fromMs = Math.max(0, atMs - (width - LEFT - RIGHT) * msPerPx);
  const x = (ms: number): number => LEFT + (ms - fromMs) / msPerPx;
  const y = (id: string): number => TOP + nodes.indexOf(id) * ROW;
  const height = y(nodes.at(-1)!) + BOTTOM;
  const isShown = (ms: number): boolean => fromMs <= ms && ms <= atMs;

  const labels: { x: number; y: number; right: number }[] = [];
  const arrows = recording.messages
    .filter(({ sentMs, dueMs }) => dueMs >= fromMs && sentMs <= atMs)
    .map((message) => {
      const { from, to, sentMs, dueMs, text, tone, isLost } = message;
      const flown = Math.min((atMs - sentMs) / (dueMs - sentMs), isLost ? 0.6 : 1);
      const [x1, y1] = [x(sentMs), y(from)];
      const [x2, y2] = [x1 + flown * (x(dueMs) - x1), y1 + flown * (y(to) - y1)];
      const label = {
        x: x1 + 8,
        y: y1 + (y(to) > y1 ? 15 : -7),
        right: x1 + 8 + text.length * CHARACTER_PX,
      };
      const isLabelled =
        tone !== 'quiet' &&
        labels.every(
          (other) =>
            Math.abs(other.y - label.y) >= LABEL_HEIGHT ||
            other.right < label.x ||
            label.right < other.x,
        );
      if (isLabelled) labels.push(label);
      return (
        // biome-ignore lint/a11y/noStaticElementInteractions: each message is a button in the cluster
        <g
          key={`${from} ${to} ${sentMs} ${dueMs} ${text}`}
          class={tone}
          onClick={() => inspect(message)}
        >
          <line x1={x1} y1={y1} x2={x2} y2={y2} class="target" />
          <line x1={x1} y1={y1} x2={x2} y2={y2} />
          {isLost && flown === 0.6 ? (
            <path class="bad" d={`M${x2 - 3} ${y2 - 3}l6 6m0 -6l-6 6`} />
          ) : (
            <circle cx={x2} cy={y2} r={2.5} />
          )}
          {isLabelled && (
            <text x={label.x} y={label.y}>
              {text}
            </text>
          )}
        </g>
      );
    });

  const { faults } = recording.plan;
  const outages = faults.flatMap(({ kind, node, atMs: crashMs }, index) => {
    if (kind !== 'crash' || crashMs > atMs) return [];
    const restart = faults
      .slice(index)
      .find((each) => each.kind === 'restart' && each.node === node);
    return [{ node, x1: x(crashMs), x2: x(Math.min(atMs, restart?.atMs ?? repairMs)) }];
  });
  const tickMs = msPerPx > 2 ? 1_000 : 200;
  const firstTick = Math.ceil(fromMs / tickMs);
  const ticks = Array.from(
    { length: Math.floor(atMs / tickMs) - firstTick + 1 },
    (_, index) => (firstTick + index) * tickMs,
  );

  return (
    <section class="card">
      <h2>Messages over time</h2>
      <small>
        Time runs to the right. A message ends in a dot, or in a cross if it is lost. Click one to
        read it.
      </small>
      <div ref={element}>
        <svg
          class="space-time"
          width={width}
          height={height}
          role="img"
          aria-label="A space-time diagram of the latest messages"
        >
          {nodes.map((id) => (
            <line key={id} class="lifeline" x1={LEFT} x2={width} y1={y(id)} y2={y(id)} />
          ))}
          {outages.map(({ node, x1, x2 }, index) => (
            <line key={index} class="outage" x1={x1} x2={x2} y1={y(node)} y2={y(node)} />
          ))}
          {ticks.map((ms) => (
            <text key={ms} class="quiet" x={x(ms)} y={height - 4}>{`${ms / 1_000} s`}</text>
          ))}
          {arrows}
          {recording.notes.map(
            ({ node, atMs, kind, tone, text }, index) =>
              node !== undefined &&
              kind !== 'request' &&
              isShown(atMs) && (
                <path
                  key={index}
                  class={`mark ${tone}`}
                  d={`M${x(atMs)} ${y(node) - 6}l6 6l-6 6l-6 -6z`}
                >
                  <title>{text}</title>
                </path>
              ),
          )}
          <rect width={LEFT} height={height} />
          {nodes.map((id) => (
            <text key={id} class="name" x={LEFT - 8} y={y(id) + 4}>
              {id}
            </text>
          ))}
        </svg>
      </div>
    </section>
  );
}
