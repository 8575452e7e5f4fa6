/** The page: callers, request outcomes per route, and backends. */
import { useRef, useState } from 'preact/hooks';
import type { CallerView, Picture, ProcessView } from '../../src/demo/state.ts';
import { useDots } from './dots.ts';
import { tell, usePictures } from './pictures.ts';
import { RouteCard } from './route-card.tsx';

const ROUTES = ['/prices', '/search', '/orders'];

type Do = (command: string) => void;

export function App() {
  const { pictures, isConnected } = usePictures();
  const [trouble, setTrouble] = useState('');
  const canvas = useRef<HTMLCanvasElement>(null);
  const now = pictures.at(-1);
  useDots(canvas, now);
  const order: Do = (command) => {
    setTrouble('');
    tell(command).catch((error: Error) => setTrouble(error.message));
  };
  if (!now) return <p class="waiting">The shop opens …</p>;
  return (
    <>
      <Headline now={now} order={order} />
      {!isConnected && <p role="alert">Disconnected from the demo. Reconnecting.</p>}
      {trouble !== '' && <p role="alert">{trouble}</p>}
      <main>
        <canvas ref={canvas} role="img" aria-label="Requests in flight" />
        <ul class="callers" aria-label="Callers">
          {now.callers.map((caller) => (
            <Caller key={caller.name} caller={caller} />
          ))}
        </ul>
        <section class="routes" aria-label="Routes">
          {ROUTES.map((route) => (
            <RouteCard key={route} route={route} pictures={pictures} />
          ))}
        </section>
        <ul class="processes" aria-label="Services">
          {now.processes.map((process) => (
            <Process key={process.id} process={process} order={order} />
          ))}
        </ul>
      </main>
      <footer>A dot is five requests. Click on a process to kill it.</footer>
    </>
  );
}

function Headline({ now, order }: { now: Picture; order: Do }) {
  const isAbused = now.callers.some(({ isGood, asked }) => !isGood && asked > 0);
  return (
    <header>
      <h1>{headlineOf(now, isAbused)}</h1>
      <dl>
        <dt>Good callers' p99 latency</dt>
        <dd>{now.goodP99Ms === null ? '–' : Math.round(now.goodP99Ms)} ms</dd>
      </dl>
      <button type="button" onClick={() => order(isAbused ? 'hush/abusive' : 'call/abusive')}>
        {isAbused ? 'Stop the abusers' : 'Start the abusers'}
      </button>
    </header>
  );
}

function headlineOf({ processes, flows }: Picture, isAbused: boolean): string {
  const dead = processes.filter(({ isUp }) => !isUp).map(({ id }) => id);
  const isBroken = flows.some(({ outcome, perSecond }) => outcome === 'broken' && perSecond >= 1);
  if (dead.length > 0) {
    const names = new Intl.ListFormat('en').format(dead);
    const who = `${names} ${dead.length === 1 ? 'is' : 'are'} dead`;
    return isBroken ? `${who}: requests for that service fail fast` : `${who}, and no call fails`;
  }
  return isAbused ? 'Every caller is held to its plan' : 'Only good callers are active';
}

/** The ring shows the share of the caller's requests that were served. */
function Caller({ caller: { name, isGood, asked, served } }: { caller: CallerView }) {
  const share = asked === 0 ? 0 : served / asked;
  return (
    <li class={isGood ? 'good' : 'abusive'} data-caller={name}>
      <svg viewBox="0 0 40 40" aria-hidden="true">
        <circle cx="20" cy="20" r="17" />
        <circle cx="20" cy="20" r="17" pathLength="1" stroke-dasharray={`${share} 1`} />
        <text x="20" y="25">
          {name[0]!.toUpperCase()}
        </text>
      </svg>
      <b>{name}</b>
      <span>
        {asked === 0 ? 'is idle' : `gets ${Math.round(served)} of ${Math.round(asked)}/s`}
      </span>
    </li>
  );
}

function Process({ process: { id, isUp, isCalled }, order }: { process: ProcessView; order: Do }) {
  const state = isUp ? (isCalled ? 'up' : 'starting') : 'dead';
  return (
    <li>
      <button
        type="button"
        class={state}
        data-process={id}
        aria-label={`${isUp ? 'Kill' : 'Start'} ${id}`}
        onClick={() => order(`${isUp ? 'kill' : 'start'}/${id}`)}
      >
        {id}
        <small>{isUp ? (isCalled ? '' : 'starting up') : 'dead: start it'}</small>
      </button>
    </li>
  );
}
