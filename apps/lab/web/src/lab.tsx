/** One scenario. A change of the plan runs it again from the start, and the position is kept. */
import { useEffect, useState } from 'preact/hooks';
import type { Hunt } from '../../src/bug-search.ts';
import { CATALOG } from '../../src/catalog.ts';
import { type Action, conditionsAt } from '../../src/faults.ts';
import { type Call, formatLink, type Link, MAX_FAULTS, type Plan } from '../../src/link.ts';
import type { Message } from '../../src/recording.ts';
import { BugCard } from './bug-card.tsx';
import { Cluster } from './cluster.tsx';
import { Controls } from './controls.tsx';
import { FaultBar, FaultList } from './fault-controls.tsx';
import { Inspector } from './inspector.tsx';
import { Caption, Log, ShrunkTrace } from './narration.tsx';
import { usePlayback } from './playback.ts';
import { useSimulation } from './simulation.ts';
import { SpaceTime } from './space-time.tsx';
import { Verdict } from './verdict.tsx';

/** Browsers limit how often the address may change. */
const ADDRESS_DELAY_MS = 200;

const LEAD_IN_MS = 400;
/** A run with this few requests is short enough to list whole. */
const MAX_SHRUNK_REQUESTS = 8;

/** Where playback begins. Little happens in a shrunk run before its first fault. */
function openingOf({ scenario, faults, requests }: Plan): number {
  const firstFaultMs = requests && faults?.[0]?.atMs;
  return Math.max(CATALOG[scenario].startMs, (firstFaultMs ?? 0) - LEAD_IN_MS);
}

export function Lab({ link }: { link: Link }) {
  const [plan, setPlan] = useState<Plan>(link.plan);
  const info = CATALOG[plan.scenario];
  const [selected, setSelected] = useState(info.nodes[0]!);
  const [hunt, setHunt] = useState<Hunt>();
  const [inspected, setInspected] = useState<Message>();
  const { outcome, progress, problem } = useSimulation(plan);
  const isPlanted = plan.scenario === 'planted-bug';
  const isSearching = isPlanted && plan.faults === undefined && progress !== undefined;
  const recording = isSearching ? undefined : outcome?.recording;
  const playback = usePlayback(recording, progress === undefined, info, link.atMs);
  const { atMs, isPlaying } = playback;
  // A script or a search has chosen the faults of the recording.
  const played = plan.faults === undefined && recording ? recording.plan : plan;
  const faults = played.faults ?? [];
  const calls = plan.calls ?? [];
  const isScripted = plan.faults === undefined && !isPlanted;
  const isShrunk = played.requests !== undefined && played.requests.length <= MAX_SHRUNK_REQUESTS;
  const Events = isShrunk ? ShrunkTrace : Log;
  const conditions = conditionsAt(info, faults, atMs);

  useEffect(() => {
    if (outcome?.hunt === undefined) return;
    setHunt(outcome.hunt);
    if (link.atMs === undefined) playback.playFrom(openingOf(outcome.hunt.shrunk));
  }, [outcome]);

  // The message belongs to one recording.
  useEffect(() => setInspected(undefined), [recording]);

  const position = isPlaying ? undefined : Math.floor(atMs);
  const address = formatLink({ plan: isScripted ? plan : played, atMs: position });
  useEffect(() => {
    const timer = setTimeout(() => history.replaceState(null, '', address), ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [address]);

  const obstacle =
    atMs >= info.repairMs
      ? 'The run is over. Go back in time to inject a fault.'
      : Math.max(faults.length, calls.length) >= MAX_FAULTS
        ? `A run has at most ${MAX_FAULTS} faults, and as many requests of yours.`
        : undefined;
  const inject = (action: Action): void => {
    if (obstacle !== undefined || recording === undefined) return;
    // The visitor takes over, so the rest of the script is dropped.
    const kept = isScripted ? faults.filter((fault) => fault.atMs <= atMs) : faults;
    const added = [...kept, { ...action, atMs: Math.floor(atMs) }];
    setPlan({ ...played, calls: plan.calls, faults: added.sort((a, b) => a.atMs - b.atMs) });
  };
  /** Unlike a fault, a request leaves the script in charge. */
  const setCalls = (next: readonly Call[]): void => {
    const sorted = next.toSorted((a, b) => a.atMs - b.atMs);
    setPlan({ ...(isScripted ? plan : played), calls: sorted.length > 0 ? sorted : undefined });
  };
  const send = (node: string, name: string): void => {
    if (recording !== undefined) setCalls([...calls, { atMs: Math.floor(atMs), name, node }]);
  };
  const inspect = (message: Message): void => {
    playback.pause();
    setInspected(message);
  };
  const replay = (next: Plan): void => {
    setPlan(next);
    playback.playFrom(openingOf(next));
  };

  return (
    <>
      <h1>{info.question}</h1>
      <p class="summary">{info.summary}</p>
      <div class="columns" aria-busy={progress !== undefined}>
        <section class="card theatre" aria-label="The cluster">
          {problem === undefined ? (
            <Caption
              recording={recording}
              atMs={atMs}
              isPlaying={isPlaying}
              progress={recording ? undefined : progress}
            />
          ) : (
            <p class="caption bad" role="alert">
              The simulator failed: {problem}. Reload the page to try again.
            </p>
          )}
          <Cluster
            info={info}
            recording={recording}
            atMs={atMs}
            conditions={conditions}
            selected={selected}
            inspected={inspected}
            inspect={inspect}
            inject={inject}
            select={setSelected}
          />
          <small class="legend">
            {info.legend} Grey dots are routine messages. Click any message to read it.
          </small>
          <Controls playback={playback} recording={recording} />
          <FaultBar
            info={info}
            conditions={conditions}
            selected={selected}
            obstacle={obstacle}
            inject={inject}
            send={send}
            select={setSelected}
          />
        </section>
        <div class="stack">
          {inspected && <Inspector message={inspected} close={() => setInspected(undefined)} />}
          {isPlanted && (
            <BugCard hunt={hunt} isSearching={isSearching} replay={replay} plan={played} />
          )}
          <Verdict recording={recording} info={info} atMs={atMs} isStale={progress !== undefined} />
          <Events recording={recording} atMs={atMs} seek={playback.seek} />
          <FaultList
            isScripted={isScripted}
            atMs={atMs}
            replay={replay}
            setCalls={setCalls}
            plan={played}
            edit={setPlan}
            seek={playback.seek}
          />
        </div>
        <div class="stack wide">
          {recording && (
            <SpaceTime info={info} recording={recording} atMs={atMs} inspect={inspect} />
          )}
        </div>
      </div>
    </>
  );
}
