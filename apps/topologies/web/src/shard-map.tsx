/** The shard map as a row of hash slots, and each shard's replicas and load. */
import { useState } from 'preact/hooks';
import type { ShardingSnapshot, ShardSnapshot } from '../../src/snapshot.ts';
import type { Command } from './connection.ts';

interface Props {
  readonly sharding: ShardingSnapshot;
  /** Undefined while the buttons are hidden. */
  readonly command: Command | undefined;
}

export function ShardMap({ sharding, command }: Props) {
  const { map, shards, isChanging } = sharding;
  const [selected, select] = useState(0);
  const total = shards.reduce((sum, { requestsPerSecond }) => sum + requestsPerSecond, 0);
  const active = shards.filter(({ state }) => state === 'active');
  const button = (label: string, path: string, isAllowed: boolean) => (
    <button type="button" disabled={isChanging || !isAllowed} onClick={() => command?.(path)}>
      {label}
    </button>
  );
  const buttons = ({ id, state }: ShardSnapshot) => (
    <td>
      {state === 'spare'
        ? button(`Add ${id}`, `add-shard/${id}`, true)
        : button(`Drain ${id}`, `drain/${id}`, state === 'draining' || active.length > 1)}{' '}
      {button(
        `Move slot ${selected} to ${id}`,
        `move/${selected}/${id}`,
        state === 'active' && map.owners[selected]!.some((owner) => owner !== id),
      )}
    </td>
  );
  return (
    <section class="card shards">
      <h2>Shard map, epoch {map.epoch}</h2>
      <small>
        Each cart hashes to one of {map.owners.length} slots. An arrow marks a slot that is being
        moved. {command && 'Select a slot to move it.'}
      </small>
      <div class="slots">
        {map.owners.map((owners, slot) => {
          const to = map.moving.find((move) => move.slot === slot)?.to;
          return (
            <button
              key={slot}
              type="button"
              data-slot={slot}
              aria-label={`Slot ${slot}`}
              aria-current={command !== undefined && slot === selected}
              onClick={() => select(slot)}
            >
              <small>{slot}</small>
              {[...new Set(owners)].map((id) => (
                <span key={id} data-owner={id}>
                  {id}
                </span>
              ))}
              <b data-owner={to}>{to && `→${to}`}</b>
            </button>
          );
        })}
      </div>
      <table>
        <thead>
          <tr>
            <th>Shard</th>
            <th>Replicas (★ leads)</th>
            <th>Requests/s</th>
            {command && <td />}
          </tr>
        </thead>
        <tbody>
          {shards.map((shard) => (
            <tr key={shard.id} data-shard={shard.id} data-owner={shard.id}>
              <th>
                <i /> {shard.id} <span class="pending">{shard.state}</span>
              </th>
              <td>
                {shard.replicas.map(({ node, leads }) => node + (leads ? '★' : '')).join(' ')}
              </td>
              <td class="load">
                <i style={{ width: `${(70 * shard.requestsPerSecond) / Math.max(total, 1)}%` }} />{' '}
                {shard.requestsPerSecond}
              </td>
              {command && buttons(shard)}
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
