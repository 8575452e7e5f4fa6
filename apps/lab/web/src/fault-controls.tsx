/** Injecting a fault at the current position, and editing the faults of the run. */
import type { ScenarioInfo } from '../../src/catalog.ts';
import {
  type Action,
  CLOCKS,
  type ClockSetting,
  type Conditions,
  describeAction,
  linkName,
} from '../../src/faults.ts';
import { MAX_SEED, type Plan } from '../../src/link.ts';
import { seconds } from './playback.ts';

interface BarProps {
  readonly info: ScenarioInfo;
  readonly conditions: Conditions;
  readonly selected: string;
  /** Why no fault can be injected now. */
  readonly obstacle: string | undefined;
  select(node: string): void;
  inject(action: Action): void;
}

export function FaultBar({ info, conditions, selected: node, obstacle, select, inject }: BarProps) {
  const peers = info.nodes.filter((id) => id !== node);
  const isCut = (peer: string): boolean => conditions.cut.has(linkName(node, peer));
  const isCrashed = conditions.crashed.has(node);
  const isIsolated = peers.every(isCut);
  return (
    <div class="fault-bar">
      <fieldset disabled={obstacle !== undefined} aria-label="Inject a fault">
        <label>
          <b>Break</b>{' '}
          <select value={node} onChange={({ currentTarget }) => select(currentTarget.value)}>
            {info.nodes.map((id) => (
              <option key={id} value={id}>
                {id}
              </option>
            ))}
          </select>
        </label>
        <button
          type="button"
          class={isCrashed ? 'good' : 'bad'}
          onClick={() => inject({ kind: isCrashed ? 'restart' : 'crash', node })}
        >
          {isCrashed ? 'Restart' : 'Crash'}
        </button>
        <button
          type="button"
          class={isIsolated ? 'good' : 'bad'}
          onClick={() => inject({ kind: isIsolated ? 'reconnect' : 'isolate', node })}
        >
          {isIsolated ? 'Reconnect' : 'Cut off'}
        </button>
        <span class="peers">
          Cut link to
          {peers.map((peer) => (
            <button
              key={peer}
              type="button"
              aria-label={`Cut link to ${peer}`}
              aria-pressed={isCut(peer)}
              onClick={() => inject({ kind: isCut(peer) ? 'heal' : 'cut', node, peer })}
            >
              {peer}
            </button>
          ))}
        </span>
        <label>
          Clock{' '}
          <select
            value={conditions.clocks.get(node) ?? 'correct'}
            onChange={({ currentTarget }) =>
              inject({ kind: 'clock', node, setting: currentTarget.value as ClockSetting })
            }
          >
            {Object.entries(CLOCKS).map(([setting, { label }]) => (
              <option key={setting} value={setting}>
                {label}
              </option>
            ))}
          </select>
        </label>
      </fieldset>
      <small>
        {obstacle ?? (
          <>
            <b>Try this:</b> {info.challenge}
          </>
        )}
      </small>
    </div>
  );
}

interface ListProps {
  readonly plan: Plan;
  readonly isScripted: boolean;
  readonly atMs: number;
  edit(plan: Plan): void;
  replay(plan: Plan): void;
  seek(atMs: number): void;
}

export function FaultList({ plan, isScripted, atMs, edit, replay, seek }: ListProps) {
  const { scenario, seed, faults = [] } = plan;
  const nextSeed = (seed + 1) % (MAX_SEED + 1);
  return (
    <section class="card">
      <h2>Faults in this run</h2>
      {isScripted && <small>A script injects these until you inject one yourself.</small>}
      <ol class="events faults">
        {faults.map((fault, index) => (
          <li key={index} class={fault.atMs > atMs ? 'future' : ''}>
            <button type="button" onClick={() => seek(fault.atMs)}>
              <time>{seconds(fault.atMs)}</time> {describeAction(fault)}
            </button>
            <button
              type="button"
              aria-label={`Remove: ${describeAction(fault)}`}
              title="Remove"
              onClick={() => edit({ ...plan, faults: faults.toSpliced(index, 1) })}
            >
              ✕
            </button>
          </li>
        ))}
      </ol>
      {faults.length === 0 && <p class="empty">None. Select a node and break it.</p>}
      {scenario !== 'planted-bug' && (
        <div class="actions">
          <button type="button" onClick={() => replay({ scenario, seed, faults: [] })}>
            No faults
          </button>
          <button type="button" onClick={() => replay({ scenario, seed })}>
            Replay script
          </button>
          <button
            type="button"
            title="Other latencies, timeouts and requests"
            onClick={() =>
              replay({ scenario, seed: nextSeed, faults: isScripted ? undefined : faults })
            }
          >
            Next seed
          </button>
        </div>
      )}
    </section>
  );
}
