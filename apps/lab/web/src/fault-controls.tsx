/** Injecting a fault or a request at the current position, and editing those of the run. */
import type { ScenarioInfo } from '../../src/catalog.ts';
import {
  type Action,
  CLOCKS,
  type ClockSetting,
  type Conditions,
  type DiskSetting,
  describeAction,
  linkName,
} from '../../src/faults.ts';
import { type Call, MAX_SEED, type Plan } from '../../src/link.ts';
import { seconds } from './playback.ts';
import { onSingleClick } from './single-click.ts';

interface BarProps {
  readonly info: ScenarioInfo;
  readonly conditions: Conditions;
  readonly selected: string;
  /** Why no fault can be injected now. */
  readonly obstacle: string | undefined;
  select(node: string): void;
  inject(action: Action): void;
  send(node: string, name: string): void;
}

export function FaultBar(props: BarProps) {
  const { info, conditions, selected: node, obstacle, select, inject, send } = props;
  const { client, diskFaults } = info;
  // Where only some nodes take requests, the buttons still work while another is selected.
  const server = client?.nodes.includes(node) ? node : client?.nodes[0];
  const peers = info.nodes.filter((id) => id !== node);
  const isCut = (peer: string): boolean => conditions.cut.has(linkName(node, peer));
  const isCrashed = conditions.crashed.has(node);
  const isIsolated = peers.every(isCut);
  return (
    <div class="fault-bar">
      <fieldset disabled={obstacle !== undefined} aria-label="Inject a fault or a request">
        <label>
          <b>Node</b>{' '}
          <select
            aria-label="Node"
            value={node}
            onChange={({ currentTarget }) => select(currentTarget.value)}
          >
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
          onClick={onSingleClick(() => inject({ kind: isCrashed ? 'restart' : 'crash', node }))}
        >
          {isCrashed ? 'Restart' : 'Crash'}
        </button>
        <button
          type="button"
          class={isIsolated ? 'good' : 'bad'}
          onClick={onSingleClick(() =>
            inject({ kind: isIsolated ? 'reconnect' : 'isolate', node }),
          )}
        >
          {isIsolated ? 'Reconnect' : 'Cut off'}
        </button>
        {Object.entries(client?.buttons ?? {}).map(([name, text]) => (
          <button
            key={name}
            type="button"
            class="violet"
            title={`Send this request to ${server}`}
            onClick={() => send(server!, name)}
          >
            {text}
          </button>
        ))}
        <span class="peers">
          <span>Cut link to</span>
          {peers.map((peer) => (
            <button
              key={peer}
              type="button"
              aria-label={`Cut link to ${peer}`}
              aria-pressed={isCut(peer)}
              onClick={onSingleClick(() =>
                inject({ kind: isCut(peer) ? 'heal' : 'cut', node, peer }),
              )}
            >
              {peer}
            </button>
          ))}
        </span>
        <label class="setting">
          <span>Clock of {node}</span>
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
        {diskFaults.length > 0 && (
          <label class="setting">
            <span>Disk of {node}</span>
            <select
              value={conditions.disks.get(node) ?? 'healthy'}
              onChange={({ currentTarget }) =>
                inject({ kind: 'disk', node, setting: currentTarget.value as DiskSetting })
              }
            >
              {['healthy', ...diskFaults].map((setting) => (
                <option key={setting} value={setting}>
                  {setting}
                </option>
              ))}
            </select>
          </label>
        )}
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
  setCalls(calls: readonly Call[]): void;
  replay(plan: Plan): void;
  seek(atMs: number): void;
}

interface ItemProps {
  readonly text: string;
  readonly atMs: number;
  readonly isFuture: boolean;
  seek(atMs: number): void;
  remove(): void;
}

function Item({ text, atMs, isFuture, seek, remove }: ItemProps) {
  return (
    <li class={isFuture ? 'future' : ''}>
      <button type="button" onClick={() => seek(atMs)}>
        <time>{seconds(atMs)}</time> {text}
      </button>
      <button type="button" aria-label={`Remove: ${text}`} title="Remove" onClick={remove}>
        ✕
      </button>
    </li>
  );
}

export function FaultList({ plan, isScripted, atMs, edit, setCalls, replay, seek }: ListProps) {
  const { scenario, seed, faults = [], calls = [] } = plan;
  const nextSeed = (seed + 1) % (MAX_SEED + 1);
  return (
    <section class="card">
      <h2>Faults in this run</h2>
      {isScripted && <small>A script injects these until you inject one yourself.</small>}
      <ol class="events faults">
        {faults.map((fault, index) => (
          <Item
            key={index}
            text={describeAction(fault)}
            atMs={fault.atMs}
            isFuture={fault.atMs > atMs}
            seek={seek}
            remove={() => edit({ ...plan, faults: faults.toSpliced(index, 1) })}
          />
        ))}
      </ol>
      {faults.length === 0 && <p class="empty">None. Select a node and break it.</p>}
      {calls.length > 0 && <h2>Your requests</h2>}
      <ol class="events faults">
        {calls.map((call, index) => (
          <Item
            key={index}
            text={`${call.name} at ${call.node}`}
            atMs={call.atMs}
            isFuture={call.atMs > atMs}
            seek={seek}
            remove={() => setCalls(calls.toSpliced(index, 1))}
          />
        ))}
      </ol>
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
              replay({ ...plan, seed: nextSeed, faults: isScripted ? undefined : faults })
            }
          >
            Next seed
          </button>
        </div>
      )}
    </section>
  );
}
