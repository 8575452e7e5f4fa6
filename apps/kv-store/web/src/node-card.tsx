/** One node: its role, its log positions relative to the longest log, and its controls. */
import { type DemoState, MIN_NODES, type NodeView } from '../../src/demo/state.ts';
import { CommandButton } from './command-button.tsx';
import type { Send } from './connection.ts';
import { count, counted } from './format.ts';

interface NodeCardProps {
  readonly node: NodeView;
  readonly demo: Pick<DemoState, 'nodes' | 'phase'>;
  readonly send: Send;
}

export function NodeCard({ node, demo: { nodes, phase }, send }: NodeCardProps) {
  const { id, state, status, change, httpUrl, pid } = node;
  const longest = Math.max(1, ...nodes.map((other) => other.status?.lastIndex ?? 0));
  const role = state === 'running' ? (change?.kind ?? status?.role ?? 'starting') : state;
  // Removing a node that is still joining cancels its addition.
  const mayChange = change?.kind === 'joining' || !nodes.some((other) => other.change);
  const action = (verb: string, text: string, isPossible: boolean, kind?: string) => (
    <CommandButton
      path={`nodes/${id}/${verb}`}
      text={text}
      label={`${text} ${id}`}
      kind={kind}
      disabled={phase === 'starting' || !isPossible}
      send={send}
    />
  );
  return (
    <article class={`card ${role.replace(' ', '-')}`} data-node={id} aria-label={`Node ${id}`}>
      <header>
        <h2>{id}</h2>
        <span class="role">{state === 'cut off' ? cutOff(status?.role) : role}</span>
        <span class="term">
          {status === undefined || status.term === 0 ? '' : `term ${status.term}`}
        </span>
      </header>
      <dl class="positions">
        <Position name="log" at={status?.lastIndex} from={status?.firstIndex} of={longest} />
        <Position name="committed" at={status?.commitIndex} of={longest} />
        <Position name="applied" at={status?.appliedIndex} of={longest} />
      </dl>
      <p class="facts">
        {status?.counters !== undefined && change?.kind !== 'joining' && (
          <span>
            {counted(status.counters.writes, 'write')}, {counted(status.counters.reads, 'read')}{' '}
            served
          </span>
        )}
        {fact(node, longest) ?? `pid ${pid ?? '–'} · ${httpUrl.replace('http://', '')}`}
      </p>
      <div class="actions">
        {state === 'killed' || state === 'stopped'
          ? action('restart', 'Restart', true, 'primary')
          : action('kill', 'Kill', true, 'danger')}
        {state === 'cut off'
          ? action('rejoin', 'Rejoin', true, 'primary')
          : action('cut', 'Cut off', state === 'running')}
        {action('remove', 'Remove', mayChange && nodes.length > MIN_NODES)}
      </div>
    </article>
  );
}

interface PositionProps {
  readonly name: string;
  readonly at: number | undefined;
  readonly from?: number | undefined;
  readonly of: number;
}

/** A bar from the first retained entry to the last, scaled to the longest log. */
function Position({ name, at = 0, from = 0, of }: PositionProps) {
  const left = (Math.min(from, at) / of) * 100;
  const width = Math.max(0, (at / of) * 100 - left);
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        <span class="bar" aria-hidden="true">
          <i style={{ marginLeft: `${left}%`, width: `${width}%` }} />
        </span>
        <span class="number">{count(at)}</span>
      </dd>
    </div>
  );
}

/** A status line that replaces the pid and address, if there is one. */
function fact({ state, status, change, pid }: NodeView, longest: number): string | undefined {
  if (state === 'silent') return `pid ${pid} does not answer`;
  if (change?.kind === 'leaving') return 'being removed';
  if (state === 'killed' || state === 'stopped') return behind(status?.lastIndex, longest);
  return change?.kind === 'joining' ? joining(status?.appliedIndex ?? 0, longest) : undefined;
}

/** A joining node becomes a voter only after it has caught up. */
function joining(applied: number, longest: number): string {
  if (applied === 0) return 'empty, waiting for the data';
  return `${count(longest - applied)} entries to go until it votes`;
}

function behind(last: number | undefined, longest: number): string {
  const entries = longest - (last ?? 0);
  return entries === 0 ? 'down, missing nothing yet' : `down, ${count(entries)} entries behind`;
}

/** A partitioned leader learns of its successor only after it reconnects. */
function cutOff(role: string | undefined): string {
  return role === 'leader' ? 'cut off, stale leader' : 'cut off';
}
