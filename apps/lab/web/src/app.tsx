import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { CATALOG, SCENARIO_IDS } from '../../src/catalog.ts';
import { type Link, LinkError, parseLink } from '../../src/link.ts';
import { Lab } from './lab.tsx';

/** The documentation's home page. Only the site's build sets it: the lab alone has no such page. */
const DOCS_URL: string | undefined = import.meta.env.VITE_DOCS_URL;

let visits = 0;

/** Each visit gets a number, so that following a link starts afresh. */
function visit(url: string): { number: number; link: Link | LinkError } {
  visits += 1;
  try {
    return { number: visits, link: parseLink(new URL(url).hash) };
  } catch (error) {
    if (error instanceof LinkError) return { number: visits, link: error };
    throw error;
  }
}

export function App() {
  const [{ number, link }, setVisit] = useState(() => visit(location.href));
  const nav = useRef<HTMLElement>(null);
  const current = link instanceof LinkError ? undefined : link.plan.scenario;
  // A layout effect runs before the first paint, and so before any link can be clicked.
  useLayoutEffect(() => {
    // The event is queued, so the scenario being left may have replaced `location` by now.
    const follow = ({ newURL }: HashChangeEvent): void => setVisit(visit(newURL));
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  useEffect(() => {
    document.title = `${current ? `${CATALOG[current].title} · ` : ''}Distributed systems lab`;
    // On a phone the list scrolls sideways.
    const left = nav.current?.querySelector<HTMLElement>('[aria-current=page]')?.offsetLeft ?? 0;
    nav.current?.scrollTo({ left: left - 80 });
  }, [current]);
  return (
    <>
      <header>
        <p>
          {DOCS_URL && (
            <a class="back" href={DOCS_URL}>
              <span aria-hidden="true">← </span>Documentation
            </a>
          )}
          <b>Distributed systems lab.</b>{' '}
          <span class="tagline">
            The real <code>@ds</code> packages run here, in your browser, on a simulated network.
            Try to break them.
          </span>
        </p>
        <nav aria-label="Scenarios" ref={nav}>
          {SCENARIO_IDS.map((id) => (
            <a key={id} href={`#scenario=${id}`} aria-current={id === current ? 'page' : undefined}>
              {CATALOG[id].title}
            </a>
          ))}
        </nav>
      </header>
      <main>
        {link instanceof LinkError ? (
          <section class="card" role="alert">
            <h1>This link is malformed</h1>
            <p>{link.message}.</p>
            <p>Check that it was copied whole, or pick a scenario above.</p>
          </section>
        ) : (
          <Lab key={number} link={link} />
        )}
      </main>
    </>
  );
}
