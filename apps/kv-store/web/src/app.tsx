/** The dashboard: cluster summary, nodes, import progress, charts and events. */
import { useCallback, useEffect, useState } from 'preact/hooks';
import { leaderOf } from '../../src/demo/quorum.ts';
import { type DemoState, type Load, MAX_NODES } from '../../src/demo/state.ts';
import { ClusterPicture } from './cluster-picture.tsx';
import { CommandButton } from './command-button.tsx';
import { command, type Send, useSupervisor } from './connection.ts';
import { EventList } from './event-list.tsx';
import { Headline } from './headline.tsx';
import { ImportStrip } from './import-strip.tsx';
import { LatencyChart } from './latency-chart.tsx';
import { NodeCard } from './node-card.tsx';
import { ThroughputChart } from './throughput-chart.tsx';

export function App() {
  const { state, connected } = useSupervisor();
  const [trouble, setTrouble] = useState<string>();
  const send: Send = useCallback(async (path) => {
    setTrouble(undefined);
    try {
      await command(path);
    } catch (error) {
      setTrouble(error instanceof Error ? error.message : String(error));
    }
  }, []);
  // A failed command says nothing about a demo that has come back since.
  useEffect(() => {
    if (connected) setTrouble(undefined);
  }, [connected]);
  if (state === undefined) return <p class="connecting">Connecting to the demo …</p>;
  return (
    <>
      {!connected && (
        <p class="banner" role="alert">
          The demo is not responding. This page reconnects automatically.
        </p>
      )}
      {connected && trouble !== undefined && (
        <p class="banner" role="alert">
          {trouble}
        </p>
      )}
      <TopBar state={state} send={send} />
      <main class={connected ? '' : 'faded'}>
        <Headline state={state} />
        <section class="cluster" aria-label="Nodes">
          <ClusterPicture nodes={state.nodes} />
          <div class="cards">
            {state.nodes.map((node) => (
              <NodeCard key={node.id} node={node} demo={state} send={send} />
            ))}
          </div>
          <p class="terms">
            Each election starts a higher <b>term</b>. A jump does not mean many elections: a
            process skips up to 1,000 numbers at random when it first stands for leader. Two leaders
            are then unlikely to share a term, even if a node was restored from an old backup and
            votes twice.
          </p>
        </section>
        <ImportStrip progress={state.import} phase={state.phase} nodes={state.nodes} />
        <section class="charts">
          <ThroughputChart state={state} />
          <LatencyChart state={state} />
          <EventList events={state.events} />
        </section>
      </main>
      <footer>
        Each node is a process with its own disk directory. A write commits once a majority has
        synced it. Cities by GeoNames, CC BY 4.0.
      </footer>
    </>
  );
}

const LOADS: readonly Load[] = ['off', 'light', 'heavy'];

function TopBar({ state, send }: { state: DemoState; send: Send }) {
  const { nodes, phase } = state;
  const isStarting = phase === 'starting';
  const canAdd = nodes.length < MAX_NODES && !nodes.some(({ change }) => change);
  return (
    <header class="top">
      <span class="name">
        <img src="./icon.svg" alt="" width="22" height="22" />
        kv-store
      </span>
      <div class="controls">
        <fieldset class="segments">
          <legend>Client load</legend>
          {LOADS.map((load) => (
            <label key={load}>
              <input
                type="radio"
                name="load"
                checked={state.load === load}
                onChange={() => send(`load/${load}`)}
              />
              <span>{load}</span>
            </label>
          ))}
        </fieldset>
        <CommandButton path="nodes" text="Add node" send={send} disabled={isStarting || !canAdd} />
        <CommandButton
          path="kill-leader"
          text="Kill leader"
          kind="danger strong"
          send={send}
          disabled={isStarting || leaderOf(nodes) === undefined}
        />
      </div>
    </header>
  );
}
