import type { Snapshot } from '../../src/snapshot.ts';
import { TRANSPORT_TITLES } from '../../src/transports.ts';
import { Anomalies, BankCard } from './bank.tsx';
import { ClusterPicture } from './cluster-picture.tsx';
import { type Command, useConnection } from './connection.ts';
import { ResultsTable } from './results-table.tsx';
import { ShardMap } from './shard-map.tsx';
import { Source } from './source.tsx';
import { Timeline } from './timeline.tsx';

export function App() {
  const { snapshot, problem, command } = useConnection();
  return (
    <main>
      <header>
        <h1>What does each replication topology cost when things fail?</h1>
        <p>
          Shoppers add items to shared carts through three real processes. Each topology then faces
          the same faults: <b>kill -9</b>, a <b>network partition</b>, a <b>slow node</b> and a{' '}
          <b>new node</b>. Faults hit the leader, head or server, if there is one. Sharded
          topologies also <b>add and drain a shard</b>, and sharded Raft runs a <b>bank</b> whose
          total must never change. Every figure is measured on this machine.
          {snapshot && (
            <span data-transport={snapshot.transport}>
              {' '}
              The nodes communicate over <b>{TRANSPORT_TITLES[snapshot.transport]}</b>.
            </span>
          )}
        </p>
      </header>
      {problem && <p role="alert">{problem}</p>}
      {snapshot ? <Demo snapshot={snapshot} command={command} /> : <p>Starting…</p>}
    </main>
  );
}

function Demo({ snapshot, command }: { snapshot: Snapshot; command: Command }) {
  const { topologies, current, mode, narration, nodes, sharding, bank } = snapshot;
  const topology = topologies.find(({ name }) => name === current)!;
  const isManual = mode === 'manual';
  return (
    <>
      <ResultsTable snapshot={snapshot} />
      <nav aria-label="Topology">
        <b>Break it yourself:</b>
        {topologies.map(({ name, title }) => (
          <button
            key={name}
            type="button"
            aria-pressed={mode !== 'scripted' && name === current}
            onClick={() => command(`try/${name}`)}
          >
            {title}
          </button>
        ))}
        <button
          type="button"
          class="last"
          disabled={mode === 'scripted'}
          onClick={() => command('compare')}
        >
          {mode === 'scripted' ? 'The comparison is running…' : 'Run the comparison again'}
        </button>
      </nav>
      <div class="columns">
        <div class="stack">
          <section class="card" data-mode={mode} data-topology={current}>
            <h2>
              {topology.title}: <span role="status">{narration}</span>
            </h2>
            <ClusterPicture nodes={nodes} command={isManual ? command : undefined} />
            {isManual && (
              <p class="actions">
                <button type="button" disabled={nodes.length > 3} onClick={() => command('add')}>
                  Add a node
                </button>
                <button type="button" class="primary" onClick={() => command('finish')}>
                  Heal and measure
                </button>
                <small>adds your run to the table</small>
              </p>
            )}
            <Timeline nodes={nodes} faults={snapshot.faults} />
            <small class="glossary">
              <b>Lag:</b> items that another replica has and this one lacks. <b>Hints:</b> writes
              kept for an unreachable replica. <b>Repairs:</b> keys fixed by read repair or
              anti-entropy. <b>Lost:</b> writes that a failover discarded, which this node lists.
            </small>
          </section>
          {bank && <BankCard ledger={bank} />}
        </div>
        <div class="stack">
          {sharding && <ShardMap sharding={sharding} command={isManual ? command : undefined} />}
          <section class="card">
            <h2>How it works</h2>
            <p>{topology.summary}</p>
            <Source name={current} />
          </section>
        </div>
      </div>
      <Anomalies anomalies={snapshot.anomalies} />
    </>
  );
}
