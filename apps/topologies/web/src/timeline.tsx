/** The outcome of recent writes through each node, below the faults that caused it. */
import { type ClusterSnapshot, TIMELINE_MS } from '../../src/snapshot.ts';

const LABELS = {
  kill: 'dead',
  partition: 'cut off',
  slow: 'slow',
  add: 'joins',
  drain: 'drains',
  move: 'imports',
} as const;

export function Timeline({ nodes, faults }: ClusterSnapshot) {
  const percent = (ms: number): string => `${(100 * ms) / TIMELINE_MS}%`;
  return (
    <div class="timeline">
      <small>
        Writes through each node in the last {TIMELINE_MS / 1_000} seconds: <i class="ok" />{' '}
        acknowledged <i class="failed" /> failed
      </small>
      <div class="lane">
        <b />
        <div>
          {faults.map(({ kind, node, fromMs, toMs }, index) => (
            <span key={index} style={{ right: percent(toMs), width: percent(fromMs - toMs) }}>
              {node} {LABELS[kind]}
            </span>
          ))}
        </div>
      </div>
      {nodes.map(({ id, timeline }) => (
        <div key={id} class="lane" data-lane={id}>
          <b>{id}</b>
          <div>
            {timeline.map(({ ok, failed }, index) => (
              <i key={index} class={failed > 0 ? 'failed' : ok > 0 ? 'ok' : ''} />
            ))}
          </div>
        </div>
      ))}
    </div>
  );
}
